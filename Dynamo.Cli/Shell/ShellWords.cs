using System.Text;
using Dynamo.Cli.Shared;

namespace Dynamo.Cli.Shell;

/// <summary>
/// Splits a line of the shell into words, as bash does but for one thing: a quote within a word is a character like any other, so that <c>{"a":1}</c> and
/// <c>don't</c> arrive as typed. A quote counts at the start of a word, after <c>=</c>, and after another quoted part.
/// After a leading <c>{</c> or <c>[</c>, JSON strings are copied as typed, with their spaces and escapes.
/// </summary>
internal static class ShellWords
{
    /// <exception cref="UsageException">A quote is not closed.</exception>
    public static string[] Of(string line)
    {
        var (words, word, isWord, mayQuote) = (new List<string>(), new StringBuilder(), false, true);
        var isJson = false;
        for (var i = 0; i < line.Length; i++)
        {
            var c = line[i];
            if (char.IsWhiteSpace(c))
            {
                if (isWord) words.Add(word.ToString());
                word.Clear();
                (isWord, mayQuote, isJson) = (false, true, false);
                continue;
            }
            isWord = true;
            isJson |= mayQuote && c is '{' or '[';
            if (isJson && c == '"' && EndOfJsonString(line, i) is { } end)
            {
                word.Append(line, i, end + 1 - i);
                i = end;
                continue;
            }
            if (c is '"' or '\'' && mayQuote)
            {
                i = Quoted(line, i, word);
                continue;
            }
            // Other backslashes stay: C:\data is a path.
            var isEscaped = c == '\\' && i + 1 < line.Length && line[i + 1] is ' ' or '"' or '\'';
            if (isEscaped) c = line[++i];
            word.Append(c);
            // After an escaped quote one may begin as before it: 'it'\''s'.
            mayQuote = isEscaped ? mayQuote : c == '=' && !isJson;
        }
        if (isWord) words.Add(word.ToString());
        return [.. words];
    }

    /// <summary>Writes a text as one word without quotes.</summary>
    public static string Escape(string text) =>
        string.Concat(text.Select(c => c is ' ' or '"' or '\'' ? $"\\{c}" : $"{c}"));

    /// <summary>The place after the last space that no backslash escapes.</summary>
    public static int StartOfLast(string line) =>
        line.Replace("\\ ", "__", StringComparison.Ordinal).LastIndexOf(' ') + 1;

    private static int? EndOfJsonString(string line, int start)
    {
        for (var i = start + 1; i < line.Length; i += line[i] == '\\' ? 2 : 1)
            if (line[i] == '"') return i;
        return null;
    }

    /// <returns>The place of the closing quote.</returns>
    private static int Quoted(string line, int start, StringBuilder word)
    {
        for (var i = start + 1; i < line.Length; i++)
        {
            if (line[i] == line[start]) return i;
            if (line[start] == '"' && line[i] == '\\' && i + 1 < line.Length && line[i + 1] is '"' or '\\') i++;
            word.Append(line[i]);
        }
        throw new UsageException($"the quote {line[start]} at character {start + 1} is not closed");
    }
}
