using System.Runtime.Serialization;
using Akka.Actor;
using Akka.Dispatch.SysMsg;
using Akka.Remote.Serialization;
using Akka.Serialization;

namespace Dynamo.Protocol;

/// <summary>
/// Takes the place of Akka.NET's serializer of common messages. A <see cref="Kill"/> from outside would end any actor: <c>untrusted-mode</c> lets it pass in Akka.NET.
/// </summary>
internal sealed class GuardedMiscSerializer(ExtendedActorSystem system) : SerializerWithStringManifest(system)
{
    private readonly MiscMessageSerializer _akka = new(system);

    public override int Identifier => _akka.Identifier;

    public override string Manifest(object o) => _akka.Manifest(o);

    public override byte[] ToBinary(object obj) => _akka.ToBinary(obj);

    public override object FromBinary(byte[] bytes, string manifest) =>
        _akka.FromBinary(bytes, manifest) is var message and not (Kill or IPossiblyHarmful) ? message : throw new SerializationException($"'{manifest}' is refused: it would stop an actor");
}

/// <summary>Takes the place of Akka.NET's serializer of system messages. From outside only those pass that watch an actor; the others would stop, suspend or restart it.</summary>
internal sealed class GuardedSystemSerializer(ExtendedActorSystem system) : Serializer(system)
{
    private readonly SystemMessageSerializer _akka = new(system);

    public override int Identifier => _akka.Identifier;

    public override bool IncludeManifest => _akka.IncludeManifest;

    public override byte[] ToBinary(object obj) => _akka.ToBinary(obj);

    public override object FromBinary(byte[] bytes, Type type) =>
        _akka.FromBinary(bytes, type) is var message and (Watch or Unwatch or DeathWatchNotification) ? message : throw new SerializationException($"{type} is refused: it would control an actor");
}
