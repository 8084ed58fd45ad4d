using System.Text;

namespace Dynamo.Cli.Output;

/// <summary>Keeps stored control characters from acting on a terminal, by printing them as <c>\x1b</c>.</summary>
internal static class TerminalText
{
    /// <summary>A name or message that must stay on one line, wherever it is printed.</summary>
    public static string Line(string text) => Escape(text, keepsLayout: false);

    /// <summary>A value for standard output. Pipes and files get it unchanged.</summary>
    public static string Value(string text) => Console.IsOutputRedirected ? text : Escape(text, keepsLayout: true);

    /// <inheritdoc cref="Value(string)"/>
    public static string Value(ReadOnlyMemory<byte> utf8) => Value(Encoding.UTF8.GetString(utf8.Span));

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
