using System.Globalization;
using System.Text;

namespace Dynamo.Hosting.Hocon;

/// <summary>A cursor over HOCON text that reads whitespace, comments, strings and paths.</summary>
internal sealed class HoconTokens(string file, string text)
{
    private const string Reserved = "$\"{}[]:=,#`^?!@*&\\";
    private const string TripleQuote = "\"\"\"";

    public int Position { get; set; }

    public Origin Here => new(file, text, Position);

    public bool IsAtEnd => Position >= text.Length;

    public char Next => IsAtEnd ? '\0' : text[Position];

    /// <summary>The next character, for an error message.</summary>
    public string Found => IsAtEnd ? "the end of the text" : char.IsWhiteSpace(Next) ? "a blank" : $"'{Next}'";

    public bool IsString => Next == '"' || IsUnquoted;

    private bool IsSpace => Next != '\n' && (char.IsWhiteSpace(Next) || Next == '\uFEFF');

    private bool IsUnquoted =>
        !IsAtEnd && !IsSpace && Next != '\n' && !Reserved.Contains(Next) && !IsNext("//") && !IsNext("+=");

    public bool IsNext(string word) => text.AsSpan(Position).StartsWith(word, StringComparison.Ordinal);

    public bool TryTake(string word)
    {
        if (!IsNext(word)) return false;
        Position += word.Length;
        return true;
    }

    /// <summary>Skips whitespace, comments and line ends.</summary>
    /// <returns>True if a line ended.</returns>
    public bool SkipBlanks()
    {
        for (var isNewLine = false; ; isNewLine = true)
        {
            ReadSpaces();
            if (Next == '#' || IsNext("//")) ReadWhile(() => Next != '\n');
            if (!TryTake("\n")) return isNewLine;
        }
    }

    public string ReadSpaces() => ReadWhile(() => IsSpace);

    public string ReadString() =>
        IsNext(TripleQuote) ? ReadTripleQuoted() : Next == '"' ? ReadQuoted() : ReadWhile(() => IsUnquoted);

    public string[] ReadPath()
    {
        var keys = new List<string>();
        do
        {
            if (!IsString || Next == '.') throw Here.Error($"expected a key, found {Found}");
            var key = new StringBuilder();
            for (var space = ""; IsString && Next != '.'; space = ReadSpaces())
                key.Append(space).Append(Next == '"' ? ReadString() : ReadWhile(() => IsUnquoted && Next != '.'));
            keys.Add(key.ToString());
        }
        while (TryTake("."));
        return [.. keys];
    }

    private string ReadWhile(Func<bool> matches)
    {
        var start = Position;
        while (!IsAtEnd && matches()) Position++;
        return text[start..Position];
    }

    // Quotes beyond the closing three belong to the string.
    private string ReadTripleQuoted()
    {
        var start = Position + TripleQuote.Length;
        var end = text.IndexOf(TripleQuote, start, StringComparison.Ordinal);
        Position = end >= 0 ? end : throw Here.Error($"unterminated {TripleQuote} string");
        ReadWhile(() => Next == '"');
        return text[start..(Position - TripleQuote.Length)];
    }

    private string ReadQuoted()
    {
        var (start, value) = (Here, new StringBuilder());
        for (Position++; !TryTake("\"");)
        {
            if (IsAtEnd || Next == '\n') throw start.Error("unterminated string");
            value.Append(Next == '\\' ? ReadEscape() : text[Position++]);
        }
        return value.ToString();
    }

    private char ReadEscape()
    {
        var start = Here;
        if (TryTake("\\u"))
        {
            var digits = ReadWhile(() => char.IsAsciiHexDigit(Next) && Position < start.Position + 6);
            return digits.Length == 4 ? (char)int.Parse(digits, NumberStyles.HexNumber, CultureInfo.InvariantCulture)
                : throw start.Error("expected four hexadecimal digits after \\u");
        }
        Position++;
        var index = "\"\\/bfnrt".IndexOf(Next);
        if (index < 0) throw start.Error($"invalid escape '\\{Next}': write a backslash as '\\\\', or use '/' in paths");
        Position++;
        return "\"\\/\b\f\n\r\t"[index];
    }
}
