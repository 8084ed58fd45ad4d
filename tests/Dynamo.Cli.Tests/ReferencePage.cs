using System.CommandLine;
using System.Globalization;

namespace Dynamo.Cli.Tests;

/// <summary>Renders a command tree as docs/reference/cli.md.</summary>
internal static class ReferencePage
{
    // An option that this many commands define identically is described once, at the top.
    private const int MinCommonUses = 4;

    private const string Head = """
        # CLI reference

        Generated from the commands' `--help` ([how](../../CONTRIBUTING.md#documentation)). For `dynamo-host`, see
        [operations](../operate/operations.md#starting-a-cluster).

        With `--json`, a failed request's line on standard error is an object with its [code](../use/client.md#errors).

        | Exit status | Meaning |
        |---|---|
        | 0 | Success |
        | 1 | Key not found, or a verification failed |
        | 2 | Usage error, or bad lines in an import |
        | 3 | The cluster could not complete the request |
        | 4 | The condition of a conditional write failed |
        | 5 | The cursor of `watch` has expired |

        At a terminal, control characters in values are printed as `\x1b`; pipes and files get them unchanged. `list`
        prints binary keys as `0x…`, for `get --hex`. For keys of any kind, use `list --hex` or `--json`.

        `--sort` makes a key an [item](../use/queries.md), and `--sort-type` encodes a number or a time as the client's helpers do.
        A time without a zone is in UTC.

        ```sh
        dynamo put ann --sort 17 --sort-type number '3 apples'
        dynamo query ann --sort-type number --descending --limit 20
        dynamo list --items
        ```

        `watch` follows a bucket's [change feed](../use/feed.md), and `--json` prints the [lines of the HTTP
        stream](../use/http.md#change-feed). With a cursor file, each run continues where the last one ended, and repeats the
        page that a crash interrupted. The cursor is saved once a page is written, so lines that a pipe's reader has not
        handled yet are lost if that reader crashes. Such a reader should save the cursors of `--json` itself, and pass
        the last one to `--from`. Once connected, `watch` retries through an outage of any length, also with
        `--until-caught-up`.

        ```sh
        dynamo admin bucket shop --feed 24h
        dynamo watch --bucket shop --cursor-file shop.cursor --until-caught-up >> changes.tsv
        ```
        """;

    public static string Of(RootCommand root)
    {
        var commands = Descendants(root, "dynamo").ToArray();
        var common = commands.SelectMany(c => Options(c.Command)).CountBy(Row)
            .Where(row => row.Value >= MinCommonUses).Select(row => row.Key).Order(StringComparer.Ordinal).ToArray();
        string[] blocks =
        [
            Head, "## dynamo", Escape(root.Description),
            string.Join(" · ", root.Subcommands.Where(c => !c.Hidden).Select(c => $"[{c.Name}](#dynamo-{c.Name})")),
            "### Common options", Table(common),
            .. commands.SelectMany(c => Section(c.Command, c.Path, common)),
        ];
        return string.Join("\n\n", blocks).ReplaceLineEndings("\n") + "\n";
    }

    private static IEnumerable<(Command Command, string Path)> Descendants(Command parent, string path) =>
        parent.Subcommands.Where(c => !c.Hidden)
            .SelectMany(c => Descendants(c, $"{path} {c.Name}").Prepend((c, $"{path} {c.Name}")));

    private static IEnumerable<Option> Options(Command command) => command.Options.Where(o => !o.Hidden);

    private static IEnumerable<string> Section(Command command, string path, string[] common)
    {
        yield return $"{new string('#', path.Split(' ').Length)} {path}";
        yield return Escape(command.Description);
        if (command.Arguments.Count > 0) yield return $"`{path} {string.Join(' ', command.Arguments.Select(Usage))}`";

        var isCommon = Options(command).ToLookup(o => common.Contains(Row(o)));
        string[] rows = [.. command.Arguments.Select(Row), .. isCommon[false].Select(Row)];
        if (rows.Length > 0) yield return Table(rows);
        if (isCommon.Contains(true))
            yield return $"[Common options](#common-options): `{string.Join(' ', isCommon[true].Select(o => o.Name))}`";
    }

    private static string Table(string[] rows) => "| Parameter | Meaning |\n|---|---|\n" + string.Join('\n', rows);

    private static string Usage(Argument argument)
    {
        var name = argument.Name.ToUpperInvariant() + (argument.Arity.MaximumNumberOfValues > 1 ? "…" : "");
        return argument.Arity.MinimumNumberOfValues == 0 || argument.HasDefaultValue ? $"[{name}]" : name;
    }

    private static string Row(Argument argument) =>
        Row(argument.Name.ToUpperInvariant(), argument, argument.HasDefaultValue ? argument.GetDefaultValue() : null);

    private static string Row(Option option)
    {
        if (option.ValueType == typeof(bool)) return Row(option.Name, option, null);
        var value = option.Arity.MinimumNumberOfValues == 0 ? "[VALUE]" : "VALUE";
        return Row($"{option.Name} {value}", option, option.HasDefaultValue ? option.GetDefaultValue() : null);
    }

    private static string Row(string syntax, Symbol symbol, object? defaultValue)
    {
        var shown = Convert.ToString(defaultValue, CultureInfo.InvariantCulture);
        return $"| `{syntax}` | {Escape(symbol.Description)}{(shown is null or "" ? "" : $" Default: `{shown}`.")} |";
    }

    private static string Escape(string? text) =>
        (text ?? "").Replace("|", "\\|", StringComparison.Ordinal).Replace("<", "\\<", StringComparison.Ordinal);
}
