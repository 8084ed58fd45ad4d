using System.CommandLine;
using System.Text;
using System.Text.Json;
using Dynamo.Cli.Options;
using Dynamo.Cli.Output;
using Dynamo.Cli.Shared;
using Dynamo.Cli.Shell;
using Dynamo.Client;
using Dynamo.Client.Filters;
using Dynamo.Client.Syntax;

namespace Dynamo.Cli.Commands;

/// <summary>`dynamo query`.</summary>
internal sealed class QueryCommand
{
    private readonly KeyOptions _key = new(isPlainRead: true, isCollection: true);
    private readonly RangeOptions _range;
    private readonly FilterOptions _filter = new();

    private readonly SortTypeOption _type = new(
        "How bounds are written and sort keys printed: text (default), hex, number or time. Others print as 0x and hex. "
        + "For tuples, repeat this option and each bound once per part.");

    private readonly Option<bool> _descending =
        CommandLine.Flag("--descending", "Start at the highest sort key. The bounds keep their meaning.");

    private readonly Option<int?> _limit =
        CommandLine.Number("--limit", "Print at most this many items, then a token for --after on stderr. Default: all.");

    private readonly Option<string?> _after = new("--after") { Description = "Resume from this page token." };

    private QueryCommand() => _range = new(_type);

    public static Command Create() => new QueryCommand().Build();

    private Command Build()
    {
        const string description = "Prints a key's items in order, a line per sibling: the sort key, a tab and the value "
            + "with control characters escaped. --json prints exact values and contexts. See docs/use/queries.md.";
        var command = _range.AddTo(new Command("query", description));
        foreach (var option in (Option[])[_descending, _limit, _after, .. _filter.All]) command.Options.Add(option);
        _key.AddTo(command).SetAction(RunAsync);
        return command;
    }

    private async Task<int> RunAsync(ParseResult parsed, CancellationToken cancellation)
    {
        var (query, total) = (QueryOf(parsed), _filter.OfTotal(parsed));
        var dynamo = await Connections.ClientAsync(await _key.ClientAsync(parsed, cancellation), cancellation);
        var (key, types, isJson) = (_key.KeyText(parsed), _type.Of(parsed), parsed.GetValue(_key.Json));
        if (total is not null)
            return FilterOptions.Print(await Totals.OfQueryAsync(dynamo, query, total, _key.Settings(parsed), cancellation), isJson);
        await PagePrinter.PrintAsync(
            query.Limit, parsed.GetValue(_after),
            (size, token) => dynamo.QueryPageAsync(query with { Limit = size }, token, _key.Settings(parsed), cancellation),
            item => isJson ? [JsonOf(key, item, types)] : LinesOf(item, types), cancellation);
        return ExitCodes.Done;
    }

    private DynamoQuery QueryOf(ParseResult parsed)
    {
        if (parsed.GetValue(_limit) is < 1 and var limit)
            throw new UsageException($"--limit must be at least 1 (got {limit})");
        return _range.QueryOf(parsed, _key.Key(parsed)) with
        {
            Descending = parsed.GetValue(_descending),
            Limit = parsed.GetValue(_limit),
            Filter = _filter.OfPages(parsed),
        };
    }

    private static IEnumerable<string> LinesOf(DynamoItem item, SortType[] types)
    {
        var sort = TerminalText.Field(SortSyntax.Show(item.Sort, types));
        return item.Result.Values.Select(value => Encoding.UTF8.GetString(value.Span))
            .Concat(item.Result.Data.Select(DataText.OnOneLine))
            .Select(value => $"{sort}\t{TerminalText.Field(value)}");
    }

    private static string JsonOf(KeyName key, DynamoItem item, SortType[] types) => JsonLine.Of(json =>
    {
        key.Write(json);
        WriteSort(json, item.Sort, types is [var only] ? only : SortType.Text);
        if (types is not [] && SortSyntax.FormatParts(item.Sort, types) is [_, _, ..] parts) json.WriteStrings("sortParts", parts);
        DataText.WriteResult(json, item.Result);
    });

    // A string can be passed to --sort with that --sort-type.
    private static void WriteSort(Utf8JsonWriter json, DynamoSortKey sort, SortType type)
    {
        if (SortSyntax.Format(sort, type) is { } text)
        {
            json.WriteString("sort", text);
            return;
        }
        json.WriteStartObject("sort");
        json.WriteBase64String("base64", sort.Bytes.Span);
        json.WriteEndObject();
    }
}
