using System.Text;

namespace Dynamo.Layout.Tests;

/// <summary>Makes docs/reference/configuration.md of a node's defaults: a table for each section, a row for each group of settings that share a comment.</summary>
internal static class ConfigurationPage
{
    private const string Head = """
        # Settings

        This page has every setting for which AkkaDynamo has a default. It is generated from
        [reference.conf](../../hocon/reference.conf), [wire.conf](../../hocon/wire.conf) and
        [client.conf](../../hocon/client.conf). All other settings under `akka` have Akka.NET's defaults, such as those that
        [turn TLS on](../operate/security.md#turning-it-on). Leave the settings that name a class as they are.

        Override a setting in the node's own file ([example](../../hocon/node.conf)). Unknown keys under `dynamo` are rejected.
        `dynamo-host --config FILE --check` validates a file without starting the node, and warns of lines that
        have no effect. Add `--print` for the effective settings, with secrets hidden.

        The file is [HOCON](https://github.com/lightbend/config/blob/main/HOCON.md). `${X}` reads a setting or else an
        environment variable; `${?X}` keeps the earlier value if there is neither. Only files can be included, and a
        missing one is an error even without `required()`. Whitespace at both ends of a string is dropped.

        Durations: `500ms`, `2s`, `1m`. Sizes: `1KiB`, `1.5MiB`, or plain bytes. Booleans: `on`, `true`, `yes` and their
        opposites.

        """;

    /// <param name="files">The lines of each file of defaults.</param>
    public static string Of(IEnumerable<IEnumerable<string>> files)
    {
        var page = new StringBuilder(Head);
        foreach (var section in files.SelectMany(EntriesOf).GroupBy(entry => entry.Section))
        {
            page.AppendLine().AppendLine($"## `{section.Key}`");
            foreach (var introduction in section.Where(entry => entry.Settings.Length == 0))
                page.AppendLine().AppendLine(introduction.Text);
            page.AppendLine().AppendLine("| Setting | Meaning |").AppendLine("|---|---|");
            foreach (var row in section.Where(entry => entry.Settings.Length > 0)) page.AppendLine(RowOf(row));
        }
        return page.ToString().ReplaceLineEndings("\n");
    }

    private static string RowOf(Entry row)
    {
        if (row.Text.Length == 0) throw new InvalidDataException($"{row.Section}: add a comment to {row.Settings[0]}");
        return $"| {string.Join("<br>", row.Settings.Select(setting => $"`{setting}`"))} | {row.Text} |";
    }

    private static List<Entry> EntriesOf(IEnumerable<string> file)
    {
        var entries = new List<Entry>();
        var path = new Stack<string>();
        var comment = new List<string>();
        var settings = new List<string>();
        foreach (var line in file.SkipWhile(l => l.Length == 0 || l.StartsWith('#')).Select(l => l.Trim()))
        {
            var isComment = line.StartsWith('#');
            if (!isComment && line.Contains(" = ", StringComparison.Ordinal))
            {
                settings.Add(line);
                continue;
            }
            if (settings.Count > 0) EndEntry();
            if (isComment) comment.Add(line[1..].Trim());
            else if (line == "}") path.Pop();
            else if (line.EndsWith('{')) Open(line[..^1].Trim());
        }
        return entries;

        void Open(string section)
        {
            path.Push(section);
            if (comment.Count > 0) EndEntry();
        }

        void EndEntry()
        {
            var text = string.Join(' ', comment).Replace("|", "\\|", StringComparison.Ordinal);
            entries.Add(new(string.Join('.', path.Reverse()), [.. settings], text));
            comment.Clear();
            settings.Clear();
        }
    }

    /// <summary>A comment and the settings below it. Without settings, the comment introduces its section.</summary>
    private sealed record Entry(string Section, string[] Settings, string Text);
}
