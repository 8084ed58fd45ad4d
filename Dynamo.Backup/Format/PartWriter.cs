using System.IO.Compression;
using System.Security.Cryptography;
using Dynamo.Core.Backup;
using Dynamo.Core.Ring;
using Dynamo.Core.Versioning;
using Dynamo.Core.Wire;

namespace Dynamo.Backup.Format;

/// <summary>Writes a part into a file: a byte for its form, then its items, compressed if the first of them get smaller by it.</summary>
/// <param name="live">Gets each record that is added as a set or in a page; null: none counts them.</param>
internal sealed class PartWriter(string file, LiveCount? live = null) : IDisposable
{
    public const byte Plain = 1;
    public const byte Brotli = 2;
    private const int BufferBytes = 256 << 10;
    private const double WorthIt = 0.9;
    private readonly FileStream _file = PrivateFile.Create(file);
    private readonly IncrementalHash _hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
    private readonly ByteWriter _buffer = new(BufferBytes);
    private readonly ByteWriter _scratch = new();
    private Stream? _content;

    public long Records { get; private set; }

    public long Bytes { get; private set; }

    /// <summary>Adds a record, whatever its size.</summary>
    public void Add(StorageKey key, VersionSet set)
    {
        foreach (var slice in SetSlices.Of(set, BackupItem.SliceBytes)) new BackupItem(key, slice).Write(_buffer, _scratch);
        Records++;
        live?.Add(new BackupItem(key, set));
        if (_buffer.Length >= BufferBytes) Flush();
    }

    /// <summary>Adds items as a node sent them.</summary>
    public void Add(BackupPage page)
    {
        Add(page.Content.Span, page.Records);
        if (live is null) return;
        foreach (var item in page.Items()) live.Add(item);
    }

    public void Add(PartRecord record) => Add(record.Content.Span, records: 1);

    /// <summary>Completes the file.</summary>
    /// <returns>The hash of the content.</returns>
    public string Complete()
    {
        Flush();
        if (_content != _file) _content!.Dispose();
        return Convert.ToHexStringLower(_hash.GetHashAndReset());
    }

    public void Dispose()
    {
        _file.Dispose();
        _hash.Dispose();
    }

    private void Add(ReadOnlySpan<byte> items, int records)
    {
        _buffer.Append(items);
        Records += records;
        if (_buffer.Length >= BufferBytes) Flush();
    }

    private void Flush()
    {
        _content ??= Begin();
        _hash.AppendData(_buffer.Written);
        _content.Write(_buffer.Written);
        Bytes += _buffer.Length;
        _buffer.Clear();
    }

    private Stream Begin()
    {
        var sample = _buffer.Written[..Math.Min(_buffer.Length, BufferBytes)];
        var isSmaller = BrotliEncoder.TryCompress(sample, new byte[(int)(sample.Length * WorthIt)], out _, quality: 1, window: 22);
        _file.WriteByte(isSmaller ? Brotli : Plain);
        return isSmaller ? new BrotliStream(_file, CompressionLevel.Fastest, leaveOpen: true) : _file;
    }
}
