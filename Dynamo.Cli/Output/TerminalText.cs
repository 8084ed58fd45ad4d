using System.Buffers;
using System.Text;

namespace Dynamo.Cli.Output;

/// <summary>Keeps stored control characters from acting on a terminal, by printing them as <c>\x1b</c>.</summary>
internal static class TerminalText
{
    // Unicode's Bidi_Control. These reorder the rest of a line.
    private static readonly SearchValues<char> BidiControls =
        SearchValues.Create("\u061c\u200e\u200f\u202a\u202b\u202c\u202d\u202e\u2066\u2067\u2068\u2069");

    /// <summary>A name or message that must stay on one line, wherever it is printed.</summary>
    public static string Line(string text) => EscapeBidi(Escape(text, keepsLayout: false));

    /// <summary>A field of a line on standard output. Pipes and files get its bidirectional controls unchanged.</summary>
    public static string Field(string text) => Console.IsOutputRedirected ? Escape(text, keepsLayout: false) : Line(text);

    /// <summary>A value for standard output. Pipes and files get it unchanged.</summary>
    public static string Value(string text) => Console.IsOutputRedirected ? text : EscapeBidi(Escape(text, keepsLayout: true));

    /// <inheritdoc cref="Value(string)"/>
    public static string Value(ReadOnlyMemory<byte> utf8) => Value(Encoding.UTF8.GetString(utf8.Span));

    /// <summary>Uses the notation of JSON, so a JSON text keeps its meaning.</summary>
    public static string EscapeBidi(string text) => !text.AsSpan().ContainsAny(BidiControls) ? text
        : string.Concat(text.Select(c => BidiControls.Contains(c) ? $"\\u{(int)c:x4}" : $"{c}"));

    /// <param name="keepsLayout">Leaves tabs and line ends alone. A lone CR could overwrite text.</param>
    public static string Escape(string text, bool keepsLayout)
    {
        var escaped = new StringBuilder(text.Length);
        for (var i = 0; i < text.Length; i++)
        {
            var isLayout = keepsLayout && text.AsSpan(i) is ['\t' or '\n', ..] or ['\r', '\n', ..];
            if (char.IsControl(text[i]) && !isLayout) escaped.Append($"\\x{(int)text[i]:x2}");
            else escaped.Append(text[i]);
        }
        return escaped.ToString();
    }
}
