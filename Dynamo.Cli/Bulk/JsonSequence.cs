using System.Text;
using System.Text.Json;
using Dynamo.Cli.Input;

namespace Dynamo.Cli.Bulk;

/// <summary>Streams JSON whose records are not lines, and holds only one record at a time.</summary>
internal sealed class JsonSequence(TextInput input, IRecordFinder finder, bool allowsManyRoots)
{
    private const int MinRead = 16 << 10;
    private byte[] _buffer = new byte[4 * MinRead];
    private int _parsed;
    private int _filled;
    private bool _isAtEnd;

    // The open record's offset in the buffer and its depth; null between records.
    private (int Start, int Depth)? _record;

    private JsonReaderState _state =
        new(new JsonReaderOptions { MaxDepth = JsonValues.MaxDepth, AllowMultipleValues = allowsManyRoots });

    /// <returns>The text of each record, as written.</returns>
    /// <exception cref="InvalidDataException">A syntax error, after which record boundaries are unknown.</exception>
    public IEnumerable<string> Read()
    {
        using var utf8 = input.OpenUtf8();
        while (true)
        {
            while (NextInBuffer() is { } record) yield return record;
            if (_isAtEnd) yield break;
            Fill(utf8);
        }
    }

    private string? NextInBuffer()
    {
        var reader = new Utf8JsonReader(_buffer.AsSpan(_parsed.._filled), _isAtEnd, _state);
        try
        {
            while (reader.Read())
            {
                if (_record is null)
                {
                    input.BeginRecord();
                    if (finder.StartsRecord(ref reader)) _record = (_parsed + (int)reader.TokenStartIndex, reader.CurrentDepth);
                }
                if (_record is not var (start, depth) || reader.CurrentDepth > depth) continue;
                if (reader.TokenType is JsonTokenType.StartObject or JsonTokenType.StartArray) continue;
                _record = null;
                input.BeginRecord();
                return Encoding.UTF8.GetString(_buffer.AsSpan(start..(_parsed + (int)reader.BytesConsumed)));
            }
            return null;
        }
        // An escaped lone surrogate in a field name is an InvalidOperationException.
        catch (Exception e) when (e is JsonException or InvalidOperationException)
        {
            var line = e is JsonException { LineNumber: { } number } ? $"line {number + 1}: " : "";
            throw new InvalidDataException(line + JsonValues.Describe(e), e);
        }
        finally
        {
            (_parsed, _state) = (_parsed + (int)reader.BytesConsumed, reader.CurrentState);
        }
    }

    private void Fill(Stream utf8)
    {
        var keepFrom = _record?.Start ?? _parsed;
        var (kept, unparsed) = (_filled - keepFrom, _filled - _parsed);
        var target = kept + MinRead > _buffer.Length ? new byte[2 * _buffer.Length] : _buffer;
        if (keepFrom > 0 || target != _buffer) _buffer.AsSpan(keepFrom, kept).CopyTo(target);
        (_buffer, _parsed, _filled) = (target, _parsed - keepFrom, kept);
        if (_record is { } open) _record = open with { Start = 0 };
        // The parser restarts an incomplete token, so a long one is read in growing steps.
        var wanted = unparsed < MinRead ? 1 : Math.Min(unparsed / 4, _buffer.Length - _filled);
        var read = utf8.ReadAtLeast(_buffer.AsSpan(_filled), wanted, throwOnEndOfStream: false);
        _filled += read;
        _isAtEnd = read < wanted;
    }
}
