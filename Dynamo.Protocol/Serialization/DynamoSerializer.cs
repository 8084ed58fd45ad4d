using System.Runtime.Serialization;
using Akka.Actor;
using Akka.Serialization;
using Dynamo.Core.Wire;
using Dynamo.Remoting;

namespace Dynamo.Protocol;

/// <summary>The serializer of all the product's messages, by the table in <see cref="CodecRegistry"/>. Incoming bytes name no type and are not trusted.</summary>
internal sealed class DynamoSerializer(ExtendedActorSystem system) : SerializerWithStringManifest(system), IDirectSerializer
{
    /// <summary>Part of the wire contract: never changed.</summary>
    public const int SerializerId = 4607;

    // Serialization runs on the sending thread; each thread keeps the buffer it grew.
    [ThreadStatic]
    private static ByteWriter? t_writer;

    public override int Identifier => SerializerId;

    public override string Manifest(object o) => FormOf(o).Manifest;

    public override byte[] ToBinary(object obj) => Write(obj, leavesApart: false).ToArray();

    public override object FromBinary(byte[] bytes, string manifest) => Read(bytes, manifest);

    public DirectBytes Write(object message)
    {
        var written = Write(message, leavesApart: true);
        return new DirectBytes(written, t_writer!.Apart);
    }

    public object Read(ReadOnlyMemory<byte> bytes, string manifest) => Read(new ByteReader(bytes), manifest);

    public object ReadLent(ReadOnlySpan<byte> lent, string manifest) => Read(ByteReader.OfLent(lent), manifest);

    private static object Read(ByteReader from, string manifest)
    {
        if (!CodecRegistry.ByManifest.TryGetValue(manifest, out var form)) throw new SerializationException($"no message of the wire protocol has the manifest '{manifest}'");
        try
        {
            var message = form.Read(ref from);
            from.End();
            return message;
        }
        catch (MalformedBytesException e)
        {
            throw new SerializationException($"a message with the manifest '{manifest}' is malformed: {e.Message}", e);
        }
    }

    private static ReadOnlySpan<byte> Write(object message, bool leavesApart)
    {
        var to = t_writer ??= new ByteWriter(4096);
        to.Clear();
        to.LeavesApart = leavesApart;
        FormOf(message).Write(to, message);
        return to.Written;
    }

    private static Form FormOf(object message) =>
        CodecRegistry.ByType.TryGetValue(
            message is StoreRequest { Stamp: not null } ? typeof(StoreRequest) : message.GetType(), out var form) ? form
            : throw new ArgumentException($"{message.GetType()} is not a message of the wire protocol", nameof(message));
}
