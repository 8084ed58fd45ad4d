using System.Buffers;
using System.IO.Compression;
using System.IO.Pipelines;
using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using Dynamo.Core.Backup;
using Dynamo.Core.Wire;

namespace Dynamo.Backup.Format;

/// <summary>Reads what <see cref="PartWriter"/> wrote.</summary>
internal static class PartReader
{
    // Far more than any value or record may have: a damaged length must not fill the memory.
    private const long MaxItemBytes = 64 << 20;

    /// <summary>The reason why the file is not the part with this hash; null: it is.</summary>
    public static async Task<string?> WhyNotAsync(Stream file, string hash, CancellationToken cancellation)
    {
        try
        {
            await using var content = Open(file);
            var found = Convert.ToHexStringLower(await SHA256.HashDataAsync(content, cancellation));
            return found == hash ? null : "checksum mismatch";
        }
        catch (Exception e) when (e is InvalidDataException or InvalidOperationException or MalformedBytesException)
        {
            return e.Message;
        }
    }

    /// <exception cref="MalformedBytesException">The file is damaged.</exception>
    public static IAsyncEnumerable<BackupItem> ItemsAsync(Stream file) => RecordsAsync(file).SelectMany(record => record.Items());

    /// <summary>Each key once, with all its slices.</summary>
    /// <param name="hash">Verified after the last record, if given.</param>
    /// <exception cref="MalformedBytesException">The file is damaged.</exception>
    public static async IAsyncEnumerable<PartRecord> RecordsAsync(
        Stream file, string? hash = null, [EnumeratorCancellation] CancellationToken cancellation = default)
    {
        using var found = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        var pipe = PipeReader.Create(Open(file), new StreamPipeReaderOptions(bufferSize: 64 << 10));
        var slices = new List<PartRecord>();
        try
        {
            while (true)
            {
                var read = await ReadAsync(pipe, cancellation);
                var left = read.Buffer;
                while (TryTake(ref left) is { } item)
                {
                    if (slices is [var first, ..] && first.Key != item.Key) yield return Join(slices);
                    slices.Add(item);
                }
                foreach (var taken in read.Buffer.Slice(0, left.Start)) found.AppendData(taken.Span);
                if (read.IsCompleted && !left.IsEmpty) throw new MalformedBytesException("the part is truncated");
                if (read.IsCompleted) break;
                pipe.AdvanceTo(left.Start, left.End);
            }
            if (hash is not null && Convert.ToHexStringLower(found.GetHashAndReset()) != hash)
                throw new MalformedBytesException("checksum mismatch");
            if (slices.Count > 0) yield return Join(slices);
        }
        finally
        {
            await pipe.CompleteAsync();
        }
    }

    /// <summary>Empties the list.</summary>
    private static PartRecord Join(List<PartRecord> slices)
    {
        var record = slices[0];
        if (slices.Count > 1)
        {
            var content = new ByteWriter(slices.Sum(slice => slice.Content.Length));
            foreach (var slice in slices) content.Append(slice.Content.Span);
            record = record with { Content = content.ToArray() };
        }
        slices.Clear();
        return record;
    }

    private static async ValueTask<ReadResult> ReadAsync(PipeReader pipe, CancellationToken cancellation)
    {
        try
        {
            return await pipe.ReadAsync(cancellation);
        }
        catch (Exception e) when (e is InvalidDataException or InvalidOperationException)
        {
            throw new MalformedBytesException(e.Message);
        }
    }

    private static Stream Open(Stream file) => file.ReadByte() switch
    {
        PartWriter.Plain => file,
        PartWriter.Brotli => new BrotliStream(file, CompressionMode.Decompress),
        -1 => throw new MalformedBytesException("it is empty"),
        var form => throw new MalformedBytesException($"unknown format {form}"),
    };

    /// <returns>The next item; null: it is not all there yet.</returns>
    private static PartRecord? TryTake(ref ReadOnlySequence<byte> from)
    {
        var reader = new SequenceReader<byte>(from);
        var length = 0L;
        for (var shift = 0; ; shift += 7)
        {
            if (!reader.TryRead(out var next)) return null;
            length |= (long)(next & 0x7f) << shift;
            if (length > MaxItemBytes || shift > 28) throw new MalformedBytesException($"invalid record length (max {MaxItemBytes} bytes)");
            if (next < 0x80) break;
        }
        if (reader.Remaining < length) return null;
        var item = from.Slice(0, reader.Consumed + length).ToArray();
        from = from.Slice(item.Length);
        return PartRecord.Of(item);
    }
}
