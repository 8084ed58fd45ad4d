using System.Runtime.Serialization;
using Akka.Actor;
using Akka.Configuration;
using Akka.Serialization;

namespace Dynamo.Protocol;

/// <summary>
/// Takes the place of Akka.NET's JSON serializer, which makes objects of whatever type the received bytes name: whoever reaches the port could run code by it. All
/// messages of the product have <see cref="DynamoSerializer"/>.
/// </summary>
internal sealed class RefusingSerializer : Serializer
{
    /// <param name="settings">Of the serializer that it replaces: Akka.NET passes them on.</param>
    public RefusingSerializer(ExtendedActorSystem system, Config settings)
        : base(system) => _ = settings;

    /// <summary>That of the serializer that it replaces.</summary>
    public override int Identifier => 1;

    public override bool IncludeManifest => false;

    public override byte[] ToBinary(object obj) => throw new SerializationException($"{obj.GetType()} is not a message of the wire protocol");

    public override object FromBinary(byte[] bytes, Type type) => throw new SerializationException("JSON is refused: it could instantiate arbitrary types");
}
