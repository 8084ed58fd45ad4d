using System.Text;

namespace Dynamo.Cli.Bulk;

/// <summary>
/// Hides the characters that an escape makes text from the CSV parser, which knows escapes or quotes but not both. It
/// passes each on as the escape and a letter.
/// </summary>
internal sealed class EscapedText(TextReader inner, char escape, char delimiter) : TextReader
{
    private const int BufferChars = 4096;
    private const string Letters = "eqdrn";

    // The parser must not find its delimiter among the letters.
    private readonly string _letters = Letters.Contains(delimiter) ? Letters.ToUpperInvariant() : Letters;
    private readonly string _hidden = new([escape, '"', delimiter, '\r', '\n']);
    private readonly char[] _input = new char[BufferChars];
    private readonly StringBuilder _output = new();
    private bool _isAfterEscape;

    /// <summary>Brings the hidden characters back into a text that was read.</summary>
    public string Restore(string text)
    {
        if (!text.Contains(escape)) return text;
        var restored = new StringBuilder(text.Length);
        for (var at = 0; at < text.Length; at++)
            restored.Append(text[at] == escape ? _hidden[_letters.IndexOf(text[++at])] : text[at]);
        return restored.ToString();
    }

    public override int Read(char[] buffer, int index, int count) => Read(buffer.AsSpan(index, count));

    public override int Read(Span<char> buffer)
    {
        while (_output.Length == 0)
        {
            if (!TryFill()) return 0;
        }
        var count = Math.Min(buffer.Length, _output.Length);
        _output.CopyTo(0, buffer, count);
        _output.Remove(0, count);
        return count;
    }

    /// <returns>False: the text has ended.</returns>
    private bool TryFill()
    {
        var count = inner.Read(_input);
        foreach (var next in _input.AsSpan(0, count)) Take(next);
        if (count > 0) return true;
        if (_isAfterEscape) Hide(escape);
        _isAfterEscape = false;
        return _output.Length > 0;
    }

    private void Take(char next)
    {
        var isEscaped = _isAfterEscape;
        _isAfterEscape = !isEscaped && next == escape;
        if (_isAfterEscape) return;
        if (isEscaped && _hidden.Contains(next))
        {
            Hide(next);
            return;
        }
        // Before any other character the escape is text itself, as in C:\temp.
        if (isEscaped) Hide(escape);
        _output.Append(next);
    }

    private void Hide(char character) => _output.Append(escape).Append(_letters[_hidden.IndexOf(character)]);
}
