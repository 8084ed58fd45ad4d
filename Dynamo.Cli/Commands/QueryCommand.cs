using System.CommandLine;
using System.Text;
using System.Text.Json;
using Dynamo.Cli.Options;
using Dynamo.Cli.Output;
using Dynamo.Cli.Shared;
using Dynamo.Cli.Shell;
using Dynamo.Client;

namespace Dynamo.Cli.Commands;

/// <summary>`dynamo query`.</summary>
internal sealed class QueryCommand
{
    private readonly KeyOptions _key = new(isPlainRead: true, isCollection: true);
    private readonly SortKeyOption _prefix = new("--prefix", "Only sort keys that begin with this text or hex.");
    private readonly SortKeyOption _from = new("--from", "The lowest sort key, included.");
    private readonly SortKeyOption _above = new("--above", "Only higher sort keys; in place of --from.");
    private readonly SortKeyOption _to = new("--to", "The highest sort key, included.");
    private readonly SortKeyOption _below = new("--below", "Only lower sort keys; in place of --to.");

    private readonly SortTypeOption _type = new(
        "How bounds are written and sort keys printed: text (default), hex, number or time. Others print as 0x and hex. "
        + "For tuples, repeat this option and each bound once per part.");

    private readonly Option<bool> _descending =
        CommandLine.Flag("--descending", "Start at the highest sort key. The bounds keep their meaning.");

    private readonly Option<int?> _limit =
        CommandLine.Number("--limit", "Print at most this many items, then a token for --after on stderr. Default: all.");

    private readonly Option<string?> _after = new("--after") { Description = "Resume from this page token." };

    public static Command Create() => new QueryCommand().Build();

    private Command Build()
    {
        const string description = "Prints a key's items in order, a line per sibling: the sort key, a tab and the value "
            + "with control characters escaped. --json prints exact values and contexts. See docs/use/queries.md.";
        var command = new Command("query", description)
        {
            _prefix, _from, _above, _to, _below, _type, _descending, _limit, _after,
        };
        _key.AddTo(command).SetAction(RunAsync);
        return command;
    }

    private async Task<int> RunAsync(ParseResult parsed, CancellationToken cancellation)
    {
        var query = QueryOf(parsed);
        var dynamo = await Connections.ClientAsync(await _key.ClientAsync(parsed, cancellation), cancellation);
        var (key, types, isJson) = (_key.KeyText(parsed), _type.Of(parsed), parsed.GetValue(_key.Json));
        var isPrinted = await PagePrinter.TryPrintAsync(
            query.Limit, parsed.GetValue(_after),
            (size, token) => dynamo.QueryPageAsync(query with { Limit = size }, token, _key.Settings(parsed), cancellation),
            item => isJson ? [JsonOf(key, item, types)] : LinesOf(item, types), cancellation);
        if (isPrinted) await WarnOfOtherTypeAsync(parsed, dynamo, query, cancellation);
        return ExitCodes.Done;
    }

    private DynamoQuery QueryOf(ParseResult parsed)
    {
        var types = _type.Of(parsed);
        if (parsed.GetValue(_limit) is < 1 and var limit)
            throw new UsageException($"--limit must be at least 1 (got {limit})");
        if (types.ElementAtOrDefault(_prefix.PartsOf(parsed).Length - 1) == SortType.Number)
            throw new UsageException("--prefix does not apply to numbers: use --from and --below");
        var query = new DynamoQuery(_key.Key(parsed))
        {
            // A time is stored as text in UTC, so 2030-01 selects a month.
            Prefix = _prefix.Of(parsed, [.. types.Select((type, i) => type == SortType.Time && IsLast(i) ? SortType.Text : type)]),
            From = _from.Of(parsed, types),
            Above = PastTuples(_above),
            To = PastTuples(_to),
            Below = _below.Of(parsed, types),
            Descending = parsed.GetValue(_descending),
            Limit = parsed.GetValue(_limit),
        };
        // Contradictory bounds are reported without a cluster.
        _ = query.ToRange();
        return query;

        bool IsLast(int part) => part == _prefix.PartsOf(parsed).Length - 1;

        // The first parts of a tuple stand for all tuples that begin with them. No key ends with the escape '!'.
        DynamoSortKey? PastTuples(SortKeyOption bound) =>
            bound.Of(parsed, types) is var key && key is { } start && bound.PartsOf(parsed).Length < types.Length
                ? new DynamoSortKey((byte[])[.. start.Bytes.Span, (byte)'!']) : key;
    }

    private async Task WarnOfOtherTypeAsync(
        ParseResult parsed, DynamoClient dynamo, DynamoQuery query, CancellationToken cancellation)
    {
        string[] bounds = [.. new[] { _from, _above, _to, _below }.SelectMany(bound => bound.PartsOf(parsed).Take(1))];
        if (!SortMismatch.IsPossible(bounds, _type.Of(parsed))) return;
        var first = await DynamoResult.OfAsync(
            dynamo.QueryPageAsync(new(query.Collection) { Limit = 1 }, "", _key.Settings(parsed), cancellation));
        if (first.Value?.Items is [var item] && SortMismatch.AdviceFor(bounds, _type.Of(parsed), item.Sort) is { } advice)
            await Console.Error.WriteLineAsync($"dynamo: {TerminalText.Line(advice)}");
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
