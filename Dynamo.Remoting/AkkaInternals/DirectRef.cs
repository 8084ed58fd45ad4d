using System.Text;
using Akka.Actor;
using Akka.Remote;

namespace Dynamo.Remoting;

/// <summary>
/// A remote actor ref that writes messages of an <see cref="IDirectSerializer"/> straight to the connection, in
/// Akka.Remote's format. That saves two actor hops and four copies. It falls back to Akka.Remote for other messages,
/// before the association is up, and under backpressure.
/// </summary>
internal sealed class DirectRef(DirectRefProvider provider, Address local, ActorPath path, byte[]? encodedPath = null)
    : RemoteActorRef(provider.Transport, local, path, ActorRefs.Nobody, Props.None, Deploy.None)
{
    private const int MaxStackBytes = 512;
    private readonly byte[] _path = encodedPath ?? Encoding.UTF8.GetBytes(path.ToSerializationFormat());
    private IDirectConnection? _connection;

    // Consecutive messages usually have the same sender. Only its path is kept: the sender of an ask holds the response.
    private CachedSender? _lastSender;

    /// <summary>Null: there is no association with the actor's system.</summary>
    public IDirectConnection? Connection =>
        _connection is { IsOpen: true } open ? open : _connection = provider.ConnectionTo(Path.Address);

    /// <param name="encoded">The child's whole path, as a frame has it.</param>
    public DirectRef Child(string name, ReadOnlySpan<byte> encoded) =>
        new(provider, LocalAddressToUse, new ChildActorPath(Path, name, ActorCell.UndefinedUid), encoded.ToArray());

    protected override void TellInternal(object message, IActorRef sender)
    {
        if (!TrySend(message, sender)) base.TellInternal(message, sender);
    }

    private bool TrySend(object message, IActorRef? sender)
    {
        if (message is null || Connection is not { } connection
            || provider.Transport.System.Serialization.FindSerializerFor(message) is not IDirectSerializer serializer) return false;
        message = connection.Gate?.Redact(message) ?? message;
        string manifest;
        DirectBytes content;
        try
        {
            manifest = serializer.Manifest(message);
            content = serializer.Write(message);
        }
        catch (Exception)
        {
            // Akka.Remote will fail to write it as well, and log that.
            return false;
        }
        var from = sender is null or Nobody ? [] : Encode(sender.Path);
        Span<byte> name = stackalloc byte[Encoding.UTF8.GetMaxByteCount(manifest.Length)];
        name = name[..Encoding.UTF8.GetBytes(manifest, name)];
        var most = MessageFrame.MostAround(_path, from, name);
        var around = most <= MaxStackBytes ? stackalloc byte[MaxStackBytes] : new byte[most];
        var (before, after) = MessageFrame.WriteAround(_path, from, serializer.Identifier, name, content.Length, around);
        return connection.TryWrite(new OutgoingFrame(around[..before], content, around.Slice(before, after)));
    }

    private byte[] Encode(ActorPath sender)
    {
        if (_lastSender is { } last && ReferenceEquals(last.Path, sender)) return last.Encoded;
        var isRemote = !string.IsNullOrEmpty(sender.Address.Host);
        var text = isRemote ? sender.ToSerializationFormat() : sender.ToSerializationFormatWithAddress(LocalAddressToUse);
        var known = _lastSender = new CachedSender(sender, Encoding.UTF8.GetBytes(text));
        return known.Encoded;
    }

    private sealed record CachedSender(ActorPath Path, byte[] Encoded);
}
