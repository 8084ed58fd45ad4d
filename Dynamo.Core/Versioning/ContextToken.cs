using System.Buffers.Binary;
using System.Buffers.Text;
using System.Collections.Immutable;
using Dynamo.Core.Ring;
using Dynamo.Core.Wire;

namespace Dynamo.Core.Versioning;

/// <summary>A client sent a context that this cluster did not issue for this key.</summary>
internal sealed class BadContextException(string message) : Exception(message);

/// <summary>
/// Seals a <see cref="CausalContext"/> into the opaque bytes a client carries from get to put, and opens them again: a form byte, the
/// context, and 8 bytes of a keyed hash over both and the key under the cluster's secret. A forged or truncated context,
/// or one of another key or cluster, is refused, so that it cannot replace writes that its bearer never saw.
/// </summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class ContextToken(ReadOnlySpan<byte> clusterSecret)
{
    private const byte Form = 3;

    private const int TagBytes = 8;

    private readonly SipSeal _seal = new(clusterSecret);

    public byte[] Seal(CausalContext context, StorageKey key) => Seal(context, key, []);

    internal byte[] Seal(CausalContext context, StorageKey key, ImmutableArray<UpdateLog.Entry> unsettled)
    {
        // A round that changes nothing must keep the key's ETag.
        context = context.WithoutBallots();
        var token = Begin();
        VersionCodec.Write(token, context, UnsettledUpdates.Encode(context, unsettled));
        return End(token, key).ToArray();
    }

    /// <returns>Valid until this thread's next use of a <see cref="VersionCodec.Scratch"/>.</returns>
    internal ReadOnlySpan<byte> Seal(in PlainRecord record, StorageKey key)
    {
        var token = Begin();
        record.WriteClock(token);
        return End(token, key);
    }

    /// <exception cref="BadContextException">The bytes are not a context that <see cref="Seal(CausalContext, StorageKey)"/> made for this key and secret.</exception>
    public CausalContext Open(ReadOnlyMemory<byte> token, StorageKey key) => Open(token, key, out _);

    internal CausalContext Open(ReadOnlyMemory<byte> token, StorageKey key, out ImmutableArray<UpdateLog.Entry> unsettled)
    {
        unsettled = [];
        if (token.IsEmpty) return CausalContext.Empty;
        if (token.Length <= TagBytes) throw new BadContextException($"a context of {token.Length} bytes is truncated");
        var bytes = token.Span;
        var body = bytes[..^TagBytes];
        Span<byte> tag = stackalloc byte[TagBytes];
        CheckForm(body);
        _seal.Write(body, key, tag);
        // One comparison, whose time tells nothing of the bytes.
        if (BinaryPrimitives.ReadUInt64LittleEndian(tag) != BinaryPrimitives.ReadUInt64LittleEndian(bytes[^TagBytes..]))
            throw new BadContextException("the context was not issued for this key by this cluster, or was altered");
        return Read(token[..body.Length], out unsettled);
    }

    /// <summary>What a client reads in a context that a node has just given it: without the secret it cannot check the seal.</summary>
    /// <exception cref="BadContextException">The bytes are not a context.</exception>
    public static CausalContext Peek(ReadOnlyMemory<byte> token) =>
        token.Length <= TagBytes ? CausalContext.Empty : Read(token[..^TagBytes], out _);

    private static ByteWriter Begin()
    {
        var token = VersionCodec.Scratch();
        token.Byte(Form);
        return token;
    }

    private ReadOnlySpan<byte> End(ByteWriter token, StorageKey key)
    {
        Span<byte> tag = stackalloc byte[TagBytes];
        _seal.Write(token.Written, key, tag);
        token.Append(tag);
        return token.Written;
    }

    private static void CheckForm(ReadOnlySpan<byte> body)
    {
        if (body[0] != Form) throw new BadContextException($"the context has unsupported format {body[0]}: get the key again");
    }

    private static CausalContext Read(ReadOnlyMemory<byte> body, out ImmutableArray<UpdateLog.Entry> unsettled)
    {
        CheckForm(body.Span);
        var reader = new ByteReader(body[1..]);
        try
        {
            var context = VersionCodec.ReadContext(ref reader, out unsettled);
            reader.End();
            return context;
        }
        catch (MalformedBytesException e)
        {
            throw new BadContextException($"the context is damaged: {e.Message}");
        }
    }

    /// <summary>The printable form (base64url, no padding).</summary>
    public static string ToText(ReadOnlySpan<byte> token) => Base64Url.EncodeToString(token);

    /// <exception cref="BadContextException">The text is not base64url.</exception>
    public static byte[] FromText(string text) =>
        Base64Url.IsValid(text) ? Base64Url.DecodeFromChars(text) : throw new BadContextException("the context is not base64url text");
}
