using System.CommandLine;
using System.CommandLine.Parsing;
using Dynamo.Cli.Options;
using Dynamo.Cli.Output;
using Dynamo.Cli.Shared;
using Dynamo.Client.Filters;
using Dynamo.Core.Filters;

namespace Dynamo.Cli.Commands;

/// <summary>The conditions and totals of `query` and `find`.</summary>
internal sealed class FilterOptions
{
    private static readonly string[] PagingOptions = ["--limit", "--after", "--allow-stale"];

    private readonly Option<string[]> _where = new("--where")
    {
        Description = "A condition on a field of the JSON value, such as 'units>0', with one of = != < <= > >=. "
            + "Repeat it for more. See docs/use/totals.md.",
    };

    private readonly Option<bool> _count = CommandLine.Flag("--count", "Print the number of matches in place of them.");

    private readonly Option<string[]> _sum =
        new("--sum") { Description = "Print the count, and the sum of this field of the matches. Repeat it for more." };

    public IEnumerable<Option> All => [_where, _count, _sum];

    public static int Print(Total total, bool isJson)
    {
        if (isJson) PrintJson(total);
        else PrintText(total);
        PagePrinter.NoteWaste(total.Examined, total.Count);
        return ExitCodes.Done;
    }

    /// <returns>Null: there is no condition.</returns>
    public RecordFilter? OfPages(ParseResult parsed) => RecordFilter.OfPages(parsed.GetValue(_where) ?? []);

    /// <returns>Null: the command prints the matches.</returns>
    public RecordFilter? OfTotal(ParseResult parsed)
    {
        var sums = parsed.GetValue(_sum) ?? [];
        if (sums is [] && !parsed.GetValue(_count)) return null;
        if (PagingOptions.FirstOrDefault(name => parsed.GetResult(name) is OptionResult { Implicit: false }) is { } given)
            throw new UsageException($"a total is never partial or stale, so --count and --sum take no {given}");
        return RecordFilter.Of(parsed.GetValue(_where) ?? [], sums);
    }

    private static void PrintText(Total total)
    {
        Console.Out.WriteLine(FormattableString.Invariant($"count: {total.Count}"));
        foreach (var (path, (sum, missing)) in total.Sums)
        {
            var note = missing == 0 ? "" : FormattableString.Invariant($" (missing in {missing})");
            Console.Out.WriteLine(TerminalText.Line(FormattableString.Invariant($"sum of {path}: {sum}{note}")));
        }
    }

    private static void PrintJson(Total total) => JsonLine.Print(json =>
    {
        json.WriteNumber("count", total.Count);
        json.WriteStartObject("sums");
        foreach (var (path, (sum, missing)) in total.Sums)
        {
            json.WriteStartObject(path);
            json.WriteNumber("sum", sum);
            json.WriteNumber("missing", missing);
            json.WriteEndObject();
        }
        json.WriteEndObject();
        json.WriteNumber("examined", total.Examined);
    });
}
