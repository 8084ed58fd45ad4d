using System.Buffers;
using System.IO.Compression;
using Dynamo.Core.Wire;

namespace Dynamo.Protocol;

/// <summary>A message within another: its manifest, its length, and its bytes compressed by Brotli.</summary>
internal static class PackedMessage
{
    /// <summary>The refusal by which a newer node recognises an older one. Never changed.</summary>
    public const string Unknown = "a packed message is unknown or too large";

    private const int MaxBytes = 16 << 20;
    private const int Quality = 0;
    private const int WindowBits = 20;

    [ThreadStatic]
    private static ByteWriter? t_writer;

    public static byte[] Pack(IWireMessage message)
    {
        var (form, to) = (CodecRegistry.ByType[message.GetType()], t_writer ??= new ByteWriter(4096));
        to.Clear();
        form.Write(to, message);
        var (length, buffer) = (to.Length, ArrayPool<byte>.Shared.Rent(BrotliEncoder.GetMaxCompressedLength(to.Length)));
        if (!BrotliEncoder.TryCompress(to.Written, buffer, out var written, Quality, WindowBits))
            throw new InvalidOperationException($"a message of {length} bytes could not be compressed");
        to.Clear();
        to.Text(form.Manifest);
        to.Count(length);
        byte[] packed = [.. to.Written, .. buffer.AsSpan(0, written)];
        ArrayPool<byte>.Shared.Return(buffer);
        return packed;
    }

    /// <exception cref="MalformedBytesException">The bytes are no packed message.</exception>
    public static IWireMessage Unpack(ReadOnlyMemory<byte> packed)
    {
        var header = new ByteReader(packed);
        if (!CodecRegistry.ByManifest.TryGetValue(header.Text(), out var form)
            || header.Int() is not (var length and <= MaxBytes))
            throw new MalformedBytesException(Unknown);
        var buffer = ArrayPool<byte>.Shared.Rent(length + 1);
        if (!BrotliDecoder.TryDecompress(header.Rest, buffer, out var written) || written != length)
            throw new MalformedBytesException("a packed message does not decompress");
        var from = ByteReader.OfLent(buffer.AsSpan(0, length));
        var message = (IWireMessage)form.Read(ref from);
        from.End();
        ArrayPool<byte>.Shared.Return(buffer);
        return message;
    }
}
