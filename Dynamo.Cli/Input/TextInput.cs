using System.Text;
using Dynamo.Core.Wire;

namespace Dynamo.Cli.Input;

/// <summary>A text file or pipe, plain or compressed. Its reads throw <see cref="DecoderFallbackException"/> for invalid text.</summary>
internal sealed class TextInput : IDisposable
{
    private readonly PeekStream _raw;
    private readonly PeekStream _plain;
    private readonly long _length;
    private long _recordStart;

    /// <param name="named">The encoding of input without a byte order mark. Default: UTF-8.</param>
    public TextInput(Stream source, Encoding? named = null)
    {
        _length = source.CanSeek ? source.Length : 0;
        _raw = new PeekStream(source);
        _plain = Compression.OfContent(_raw.Peek(Compression.MagicBytes)) is { } format
            ? new CompressedInput(_raw, format) : _raw;
        Encoding = StrictText.EncodingOf(_plain.Peek(4), named);
        if (_plain.Peek(4).StartsWith(Encoding.Preamble)) _plain.ReadExactly(new byte[Encoding.Preamble.Length]);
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

    /// <summary>Decodes the first bytes without consuming them. Call it before using <see cref="Reader"/>.</summary>
    public string Head(int bytes)
    {
        var chars = new char[Encoding.GetMaxCharCount(bytes)];
        return new string(chars, 0, Encoding.GetDecoder().GetChars(_plain.Peek(bytes), chars, flush: false));
    }

    /// <summary>Whether the text has that many bytes. Call it before using <see cref="Reader"/>.</summary>
    public bool HasAtLeast(int bytes) => _plain.Peek(bytes).Length >= bytes;

    /// <summary>Restarts the count towards the record size limit, which bounds the memory of a parser.</summary>
    public void BeginRecord() => _recordStart = _plain.Position;

    /// <summary>Reads a line as one record.</summary>
    public string? ReadLine()
    {
        BeginRecord();
        return Reader.ReadLine();
    }

    /// <summary>The text as UTF-8, for a parser that reads bytes. Use it instead of <see cref="Reader"/>.</summary>
    public Stream OpenUtf8() => Encoding.CreateTranscodingStream(_plain, Encoding, Encoding.UTF8, leaveOpen: true);

    public void Dispose() => Reader.Dispose();
}
