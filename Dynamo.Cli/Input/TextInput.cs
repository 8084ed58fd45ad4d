using System.IO.Compression;
using System.Text;
using Dynamo.Cli.Shared;

namespace Dynamo.Cli.Input;

/// <summary>A text file or pipe: plain or gzip, in UTF-8, UTF-16 or UTF-32, with or without a BOM.</summary>
internal sealed class TextInput : IDisposable
{
    /// <summary>Replaces undecodable bytes. A noncharacter, because U+FFFD occurs in real data.</summary>
    public const char Undecodable = '\uFFFF';

    private readonly PeekStream _raw;
    private readonly PeekStream _plain;
    private readonly long _length;
    private long _recordStart;

    /// <param name="assumed">The encoding of input that is not recognizably Unicode. Default: UTF-8.</param>
    public TextInput(Stream source, Encoding? assumed = null)
    {
        _length = source.CanSeek ? source.Length : 0;
        _raw = new PeekStream(source);
        _plain = _raw.Peek(2) is [0x1F, 0x8B] ? new PeekStream(new GZipStream(_raw, CompressionMode.Decompress)) : _raw;
        Encoding = (Encoding)(Detect(_plain.Peek(4)) ?? assumed ?? Encoding.UTF8).Clone();
        Encoding.DecoderFallback = new DecoderReplacementFallback($"{Undecodable}");
        Reader = new StreamReader(_plain, Encoding, detectEncodingFromByteOrderMarks: false, 64 << 10);
        _plain.BeforeRead = () =>
        {
            if (IsPastLimit)
                throw new InvalidDataException($"a record exceeds {MaxRecordMiB} MiB: is a quote or line end missing?");
        };
    }

    /// <summary>By default the largest value, 8 MiB, fits even if JSON escapes every byte.</summary>
    public int MaxRecordMiB { get; set; } = 64;

    /// <summary>The current record is longer than <see cref="MaxRecordMiB"/>, so reads fail.</summary>
    public bool IsPastLimit => _plain.Position - _recordStart > MaxRecordMiB << 20;

    public Encoding Encoding { get; }

    public TextReader Reader { get; }

    /// <summary>The fraction read so far; null for a pipe.</summary>
    public double? Progress => _length > 0 ? (double)_raw.Position / _length : null;

    /// <exception cref="UsageException">The name is unknown.</exception>
    public static Encoding EncodingNamed(string name)
    {
        try
        {
            return CodePagesEncodingProvider.Instance.GetEncoding(name) ?? Encoding.GetEncoding(name);
        }
        catch (Exception e) when (e is ArgumentException or NotSupportedException)
        {
            throw new UsageException($"unknown encoding '{name}': expected a name such as windows-1252 or shift_jis");
        }
    }

    /// <summary>Decodes the first bytes without consuming them. Call it before using <see cref="Reader"/>.</summary>
    public string Head(int bytes) => Encoding.GetString(_plain.Peek(bytes)).TrimStart('\uFEFF');

    /// <summary>Whether the text has that many bytes. Call it before using <see cref="Reader"/>.</summary>
    public bool HasAtLeast(int bytes) => _plain.Peek(bytes).Length >= bytes;

    /// <summary>Restarts the count towards the record size limit, which bounds the memory of a parser.</summary>
    public void BeginRecord() => _recordStart = _plain.Position;

    /// <summary>Reads a line as one record. Concatenated files may have a BOM on any line.</summary>
    public string? ReadLine()
    {
        BeginRecord();
        return Reader.ReadLine()?.TrimStart('\uFEFF');
    }

    /// <summary>The text as UTF-8, for a parser that reads bytes. Use it instead of <see cref="Reader"/>.</summary>
    public Stream OpenUtf8() => Encoding.CreateTranscodingStream(_plain, Encoding, Encoding.UTF8, leaveOpen: true);

    public void Dispose() => Reader.Dispose();

    private static Encoding? Detect(ReadOnlySpan<byte> start) => start switch
    {
        [0xEF, 0xBB, 0xBF, ..] => Encoding.UTF8,
        [0xFF, 0xFE, 0, 0] => Encoding.UTF32,
        [0, 0, 0xFE, 0xFF] => new UTF32Encoding(bigEndian: true, byteOrderMark: true),
        [0xFF, 0xFE, ..] or [> 0, 0, > 0, 0] => Encoding.Unicode,
        [0xFE, 0xFF, ..] or [0, > 0, 0, > 0] => Encoding.BigEndianUnicode,
        [0x50, 0x4B, 3, 4] or [0xD0, 0xCF, 0x11, 0xE0] =>
            throw new InvalidDataException("this is a workbook or ZIP archive: save it as CSV, or unpack it"),
        [0x28, 0xB5, 0x2F, 0xFD] or [0xFD, 0x37, 0x7A, 0x58] or [0x42, 0x5A, 0x68, 0x39] =>
            throw new InvalidDataException("this is compressed with zstd, xz or bzip2: only gzip is read directly"),
        _ => null,
    };
}
