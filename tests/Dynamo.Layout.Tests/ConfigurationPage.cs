using System.Text;

namespace Dynamo.Layout.Tests;

/// <summary>Makes docs/reference/configuration.md of hocon/reference.conf: a table for each section, a row for each group of settings that share a comment.</summary>
internal static class ConfigurationPage
{
    private const string Head = """
        # Settings

        Every node setting and its default, generated from [reference.conf](../../hocon/reference.conf). Override them in
        the node's own file ([example](../../hocon/node.conf)). Unknown keys under `dynamo` are rejected.
        `dynamo-host --config FILE --check` validates a file without starting the node, and warns of lines that
        have no effect. Add `--print` for the effective settings, with secrets hidden.

        The file is [HOCON](https://github.com/lightbend/config/blob/main/HOCON.md). `${X}` reads a setting or else an
        environment variable; `${?X}` keeps the earlier value if there is neither. Only files can be included, and a
        missing one is an error even without `required()`. Whitespace at both ends of a string is dropped.

        Durations: `500ms`, `2s`, `1m`. Sizes: `1KiB`, `1.5MiB`, or plain bytes. Booleans: `on`, `true`, `yes` and their
        opposites.

        """;

    /// <param name="reference">The lines of reference.conf.</param>
    public static string Of(IEnumerable<string> reference)
    {
        var page = new StringBuilder(Head);
        var path = new Stack<string>();
        var (comment, settings, shown, headed) = (new List<string>(), new List<string>(), "", "");
        foreach (var line in reference.SkipWhile(l => l.Length == 0 || l.StartsWith('#')).Select(l => l.Trim()).Append(""))
        {
            if (settings.Count > 0 && !line.Contains(" = ", StringComparison.Ordinal)) Row();
            if (line.StartsWith('#')) comment.Add(line[1..].Trim());
            else if (line.EndsWith('{')) Open(line[..^1].Trim());
            else if (line == "}") path.Pop();
            else if (line.Length > 0) settings.Add(line);
        }
        return page.ToString().ReplaceLineEndings("\n");

        void Open(string name)
        {
            path.Push(name);
            if (comment.Count == 0) return;
            Section();
            page.AppendLine().AppendLine(Text());
            shown = "";
        }

        void Row()
        {
            if (shown != Section()) page.AppendLine().AppendLine("| Setting | Meaning |").AppendLine("|---|---|");
            shown = string.Join('.', path.Reverse());
            page.AppendLine($"| {string.Join("<br>", settings.Select(s => $"`{s}`"))} | {Text()} |");
            settings.Clear();
        }

        // A heading, unless it is the latest one. Settings that follow a subsection repeat their section's heading.
        string Section()
        {
            var section = string.Join('.', path.Reverse());
            if (section != headed) page.AppendLine().AppendLine($"## `{section}`");
            return headed = section;
        }

        string Text()
        {
            var text = string.Join(' ', comment);
            comment.Clear();
            return text.Replace("|", "\\|", StringComparison.Ordinal);
        }
    }
}
