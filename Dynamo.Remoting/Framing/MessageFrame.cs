using System.Buffers.Binary;

namespace Dynamo.Remoting;

/// <summary>The parts of a frame in which Akka.Remote sends one usual message, and nothing beside it.</summary>
internal readonly ref struct MessageFrame
{
    // WireFormats.proto, as in Envelope.cs: a tag is a field's number and the kind of its value. All numbers here are below 16, so a tag is one byte.
    private const int Varint = 0, Fixed64 = 1, Length = 2;
    private const byte ProtocolPayload = (1 << 3) | Length, Inner = (2 << 3) | Length;
    private const byte RecipientTag = (1 << 3) | Length, MessageTag = (2 << 3) | Length, SenderTag = (4 << 3) | Length, SequenceTag = (5 << 3) | Fixed64;
    private const byte ActorPath = (1 << 3) | Length, ContentTag = (1 << 3) | Length, SerializerTag = (2 << 3) | Varint, ManifestTag = (3 << 3) | Length;

    private const int MostNumberBytes = 5;

    // Messages with a number are acknowledged, and sent again.
    private const ulong NoSequence = ulong.MaxValue;

    private MessageFrame(ReadOnlySpan<byte> recipient, ReadOnlySpan<byte> sender, ulong serializer, ReadOnlySpan<byte> manifest, ReadOnlySpan<byte> content)
    {
        Recipient = recipient;
        Sender = sender;
        Serializer = serializer;
        Manifest = manifest;
        Content = content;
    }

    /// <summary>The path of an actor, with its address, in UTF-8.</summary>
    public ReadOnlySpan<byte> Recipient { get; }

    /// <summary>As <see cref="Recipient"/>; empty: nobody waits for an answer.</summary>
    public ReadOnlySpan<byte> Sender { get; }

    public ulong Serializer { get; }

    /// <summary>In UTF-8.</summary>
    public ReadOnlySpan<byte> Manifest { get; }

    public ReadOnlySpan<byte> Content { get; }

    /// <returns>False: the frame is a handshake, a heartbeat, an acknowledgement or a system message, or it is malformed.</returns>
    public static bool TryRead(ReadOnlySpan<byte> frame, out MessageFrame read)
    {
        read = default;
        if (!TryOnly(frame, ProtocolPayload, out var payload) || !TryOnly(payload, Inner, out var envelope)) return false;
        ReadOnlySpan<byte> recipient = default, sender = default, message = default;
        while (!envelope.IsEmpty)
        {
            var tag = envelope[0];
            envelope = envelope[1..];
            if (tag == SequenceTag)
            {
                if (envelope.Length < sizeof(ulong) || BinaryPrimitives.ReadUInt64LittleEndian(envelope) != NoSequence) return false;
                envelope = envelope[sizeof(ulong)..];
                continue;
            }
            if (!TryBytes(ref envelope, out var value)) return false;
            switch (tag)
            {
                case RecipientTag when recipient.IsEmpty && TryOnly(value, ActorPath, out recipient): break;
                case SenderTag when sender.IsEmpty && TryOnly(value, ActorPath, out sender): break;
                case MessageTag when message.IsEmpty: message = value; break;
                default: return false;
            }
        }
        return !recipient.IsEmpty && TryMessage(message, recipient, sender, out read);
    }

    /// <summary>A whole frame. The parameters are as the properties.</summary>
    public static byte[] Write(ReadOnlySpan<byte> recipient, ReadOnlySpan<byte> sender, int serializer, ReadOnlySpan<byte> manifest, ReadOnlySpan<byte> content)
    {
        Span<byte> around = new byte[MostAround(recipient, sender, manifest)];
        var (before, after) = WriteAround(recipient, sender, serializer, manifest, content.Length, around);
        return [.. around[..before], .. content, .. around.Slice(before, after)];
    }

    /// <summary>Writes what stands in a frame before and after a message's content. The parameters are as the properties.</summary>
    /// <param name="content">Bytes of the content.</param>
    /// <param name="to">At least <see cref="MostAround"/> long.</param>
    /// <returns>The bytes before the content, which begin <paramref name="to"/>, and those after it, which follow them.</returns>
    public static (int Before, int After) WriteAround(
        ReadOnlySpan<byte> recipient, ReadOnlySpan<byte> sender, int serializer, ReadOnlySpan<byte> manifest, int content, Span<byte> to)
    {
        var message = Field(content) + 1 + NumberBytes(serializer) + Field(manifest.Length);
        var envelope = Field(Field(recipient.Length)) + Field(message) + (sender.IsEmpty ? 0 : Field(Field(sender.Length))) + 1 + sizeof(ulong);
        var rest = to;
        Tag(ref rest, ProtocolPayload, Field(envelope));
        Tag(ref rest, Inner, envelope);
        Path(ref rest, RecipientTag, recipient);
        Tag(ref rest, MessageTag, message);
        Tag(ref rest, ContentTag, content);
        var before = to.Length - rest.Length;

        rest[0] = SerializerTag;
        rest = rest[1..];
        Number(ref rest, serializer);
        Tag(ref rest, ManifestTag, manifest.Length);
        Bytes(ref rest, manifest);
        if (!sender.IsEmpty) Path(ref rest, SenderTag, sender);
        rest[0] = SequenceTag;
        BinaryPrimitives.WriteUInt64LittleEndian(rest[1..], NoSequence);
        return (before, to.Length - rest.Length + 1 + sizeof(ulong) - before);
    }

    /// <param name="after">The bytes that <see cref="WriteAround"/> wrote after the content.</param>
    public static ReadOnlySpan<byte> ManifestIn(ReadOnlySpan<byte> after)
    {
        // The serializer's tag and number, and the manifest's tag.
        after = after[(after[1..].IndexOfAnyInRange((byte)0, (byte)0x7F) + 3)..];
        return TryBytes(ref after, out var manifest) ? manifest : [];
    }

    /// <summary>The most that <see cref="WriteAround"/> writes for these paths and this manifest.</summary>
    public static int MostAround(ReadOnlySpan<byte> recipient, ReadOnlySpan<byte> sender, ReadOnlySpan<byte> manifest) =>
        recipient.Length + sender.Length + manifest.Length + (12 * (1 + MostNumberBytes));

    // The length of a field with so many bytes of content.
    private static int Field(int content) => 1 + NumberBytes(content) + content;

    private static int NumberBytes(int number)
    {
        var bytes = 1;
        for (var rest = (uint)number; rest >= 0x80; rest >>= 7) bytes++;
        return bytes;
    }

    private static void Tag(ref Span<byte> to, byte tag, int length)
    {
        to[0] = tag;
        to = to[1..];
        Number(ref to, length);
    }

    private static void Path(ref Span<byte> to, byte tag, ReadOnlySpan<byte> path)
    {
        Tag(ref to, tag, Field(path.Length));
        Tag(ref to, ActorPath, path.Length);
        Bytes(ref to, path);
    }

    private static void Bytes(ref Span<byte> to, ReadOnlySpan<byte> bytes)
    {
        bytes.CopyTo(to);
        to = to[bytes.Length..];
    }

    private static void Number(ref Span<byte> to, int number)
    {
        var at = 0;
        var rest = (uint)number;
        for (; rest >= 0x80; rest >>= 7) to[at++] = (byte)(rest | 0x80);
        to[at++] = (byte)rest;
        to = to[at..];
    }

    private static bool TryMessage(ReadOnlySpan<byte> message, ReadOnlySpan<byte> recipient, ReadOnlySpan<byte> sender, out MessageFrame read)
    {
        read = default;
        ReadOnlySpan<byte> content = default, manifest = default;
        var serializer = 0UL;
        while (!message.IsEmpty)
        {
            var tag = message[0];
            message = message[1..];
            if (tag == SerializerTag)
            {
                if (!TryNumber(ref message, out serializer)) return false;
                continue;
            }
            if (!TryBytes(ref message, out var value)) return false;
            switch (tag)
            {
                case ContentTag when content.IsEmpty: content = value; break;
                case ManifestTag when manifest.IsEmpty: manifest = value; break;
                default: return false;
            }
        }
        read = new MessageFrame(recipient, sender, serializer, manifest, content);
        return true;
    }

    // The value of a message's only field.
    private static bool TryOnly(ReadOnlySpan<byte> message, byte tag, out ReadOnlySpan<byte> value)
    {
        value = default;
        if (message.IsEmpty || message[0] != tag) return false;
        message = message[1..];
        return TryBytes(ref message, out value) && message.IsEmpty;
    }

    private static bool TryBytes(scoped ref ReadOnlySpan<byte> from, out ReadOnlySpan<byte> bytes)
    {
        bytes = default;
        if (!TryNumber(ref from, out var length) || length > (ulong)from.Length) return false;
        bytes = from[..(int)length];
        from = from[(int)length..];
        return true;
    }

    private static bool TryNumber(scoped ref ReadOnlySpan<byte> from, out ulong number)
    {
        number = 0;
        for (var i = 0; i < from.Length && i < MostNumberBytes; i++)
        {
            number |= (ulong)(from[i] & 0x7f) << (7 * i);
            if (from[i] >= 0x80) continue;
            from = from[(i + 1)..];
            return true;
        }
        return false;
    }
}
