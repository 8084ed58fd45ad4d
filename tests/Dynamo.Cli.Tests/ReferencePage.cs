using System.CommandLine;
using System.Globalization;

namespace Dynamo.Cli.Tests;

/// <summary>Renders a command tree as docs/reference/cli.md.</summary>
internal static class ReferencePage
{
    // A parameter that this many commands define identically is described once, at the top.
    private const int MinCommonUses = 4;

    private const string Head = """
        # CLI reference

        Generated from the commands' `--help` ([how](../../CONTRIBUTING.md#documentation)). For `dynamo-host`, see
        [operations](../operate/deployment.md#starting-a-cluster).

        With `--json`, a failed request's line on standard error is an object with its [code](errors.md).

        | Exit status | Meaning |
        |---|---|
        | 0 | Success |
        | 1 | Key not found, or a verification failed |
        | 2 | The command or the request was refused, or an import had bad lines |
        | 3 | The cluster could not complete the request, or a backup is missing, damaged or unfit for the restore |
        | 4 | The condition of a conditional write failed |
        | 5 | The cursor of `watch` has expired |

        On Ctrl-C or SIGTERM, a command cleans up for at most 30 seconds and then dies of the signal. A shell reports that as
        130 or 143, and Ctrl-C also ends the script around the command. In an interactive `dynamo shell`, Ctrl-C ends only the
        current command, with status 3 if it is unfinished.

        At a terminal, control characters in values are printed as `\x1b`; pipes and files get them unchanged. `list`
        prints binary keys as `0x…`, for `get --hex`. For keys of any kind, use `list --hex` or `--json`.

        To process a [change feed](../use/feed.md#follow-a-feed), use `watch --cursor-file FILE --exec COMMAND`: a pipe
        would lose lines if its reader crashed. Once connected, `watch` retries through an outage of any length, also with
        `--until-caught-up`.
        """;

    // Options that commands take together are listed by the name of their group.
    private static readonly (string Name, string[] Options)[] Groups =
    [
        ("connection", ["--contact", "--dir", "--hostname", "--timeout", "--json"]),
        ("key", ["--bucket", "--hex", "--sort", "--sort-type"]),
        ("quorum", ["--n", "--r", "--w", "--pr", "--pw", "--dw"]),
    ];

    // The subcommands of "dynamo admin", in the order of the page.
    private static readonly (string Name, string Commands)[] AdminTopics =
    [
        ("Inspection", "status ping ready ring transfers hints verify top"),
        ("Buckets", "bucket buckets drop-bucket index drop-index"),
        ("Members", "init join leave replace force-remove split plan commit clear"),
        ("Maintenance", "can-stop drain compact rate"),
        ("Recovery", "backup restore undo salvage old-records accept-losses"),
        ("Links", "link sync unlink force-unlink"),
        ("Access", "grant revoke grants"),
    ];

    public static string Of(RootCommand root)
    {
        var commands = Descendants(root, "dynamo").ToArray();
        var common = commands.SelectMany(c => Rows(c.Command)).CountBy(row => row)
            .Where(row => row.Value >= MinCommonUses).Select(row => row.Key).Order(StringComparer.Ordinal).ToArray();
        string[] blocks =
        [
            Head, "## dynamo", Escape(root.Description),
            string.Join(" · ", root.Subcommands.Where(c => !c.Hidden).Select(c => $"[{c.Name}](#dynamo-{c.Name})")),
            "### Common options", Table(common),
            string.Join('\n', Groups.Select(g => $"- The *{g.Name}* options are `{string.Join(' ', g.Options)}`.")),
            .. commands.SelectMany(c => Section(c.Command, c.Path, common)),
        ];
        return string.Join("\n\n", blocks).ReplaceLineEndings("\n") + "\n";
    }

    private static IEnumerable<(Command Command, string Path)> Descendants(Command parent, string path) =>
        parent.Subcommands.Where(c => !c.Hidden).OrderBy(c => parent.Name == "admin" ? AdminPosition(c) : 0)
            .SelectMany(c => Descendants(c, $"{path} {c.Name}").Prepend((c, $"{path} {c.Name}")));

    private static int AdminPosition(Command command)
    {
        var position = AdminTopics.SelectMany(topic => topic.Commands.Split(' ')).ToList().IndexOf(command.Name);
        return position >= 0 ? position : throw new InvalidOperationException($"add {command.Name} to {nameof(AdminTopics)}");
    }

    private static string AdminContents() => string.Join('\n', AdminTopics.Select(topic =>
        $"- {topic.Name}: {string.Join(", ", topic.Commands.Split(' ').Select(name => $"[{name}](#dynamo-admin-{name})"))}"));

    private static IEnumerable<Option> Options(Command command) => command.Options.Where(o => !o.Hidden);

    private static IEnumerable<string> Rows(Command command) => command.Arguments.Select(Row).Concat(Options(command).Select(Row));

    /// <summary>The common options of a command, or those that all its subcommands take.</summary>
    private static IEnumerable<string> CommonOptions(Command command, string[] common) => command.Subcommands.Count == 0
        ? Options(command).Where(o => common.Contains(Row(o))).Select(o => o.Name)
        : command.Subcommands.Where(c => !c.Hidden).Select(c => CommonOptions(c, common)).Aggregate((a, b) => a.Intersect(b));

    private static IEnumerable<string> Section(Command command, string path, string[] common)
    {
        yield return $"{new string('#', path.Split(' ').Length)} {path}";
        yield return Escape(command.Description);
        if (path == "dynamo admin") yield return AdminContents();
        if (command.Arguments.Count > 0) yield return $"`{path} {string.Join(' ', command.Arguments.Select(Usage))}`";

        string[] rows = [.. Rows(command).Except(common)];
        if (rows.Length > 0) yield return Table(rows);

        var inherited = CommonOptions(command.Parents.OfType<Command>().Single(), common);
        string[] names = [.. CommonOptions(command, common).Except(inherited)];
        if (names.Length == 0) yield break;
        var groups = Groups.Where(g => g.Options.All(names.Contains)).ToArray();
        var listed = groups.Select(g => g.Name).Concat(names.Except(groups.SelectMany(g => g.Options)).Select(name => $"`{name}`"));
        var scope = command.Subcommands.Count > 0 ? " of all subcommands" : "";
        yield return $"[Common options](#common-options){scope}: {string.Join(", ", listed)}";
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
        var description = Escape(symbol.Description);
        var needsDefault = shown is not (null or "") && !description.Contains($"default {shown}.", StringComparison.Ordinal);
        return $"| `{syntax}` | {description}{(needsDefault ? $" Default: `{shown}`." : "")} |";
    }

    private static string Escape(string? text) =>
        (text ?? "").Replace("|", "\\|", StringComparison.Ordinal).Replace("<", "\\<", StringComparison.Ordinal);
}
