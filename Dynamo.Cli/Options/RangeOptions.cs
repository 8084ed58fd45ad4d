using System.CommandLine;
using Dynamo.Cli.Shared;
using Dynamo.Client;

namespace Dynamo.Cli.Options;

/// <summary>The prefix and the bounds that select items of a collection.</summary>
/// <param name="type">Says how they are written.</param>
internal sealed class RangeOptions(SortTypeOption type)
{
    private readonly SortKeyOption _prefix = new("--prefix", "Only sort keys that begin with this text or hex.");
    private readonly SortKeyOption _from = new("--from", "The lowest sort key, included.");
    private readonly SortKeyOption _above = new("--above", "Only higher sort keys; in place of --from.");
    private readonly SortKeyOption _to = new("--to", "The highest sort key, included.");
    private readonly SortKeyOption _below = new("--below", "Only lower sort keys; in place of --to.");

    public Command AddTo(Command command)
    {
        foreach (var option in (Option[])[_prefix, _from, _above, _to, _below, type]) command.Options.Add(option);
        return command;
    }

    public DynamoQuery QueryOf(ParseResult parsed, DynamoKey collection)
    {
        var types = type.Of(parsed);
        if (types.ElementAtOrDefault(_prefix.PartsOf(parsed).Length - 1) == SortType.Number)
            throw new UsageException("--prefix does not apply to numbers: use --from and --below");
        var query = new DynamoQuery(collection)
        {
            // A time is stored as text in UTC, so 2030-01 selects a month.
            Prefix = _prefix.Of(
                parsed, [.. types.Select((part, i) => part == SortType.Time && IsLast(i) ? SortType.Text : part)]),
            From = _from.Of(parsed, types),
            Above = PastTuples(_above),
            To = PastTuples(_to),
            Below = _below.Of(parsed, types),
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

    /// <summary>Compares the notation of the query's bounds with that of the collection's first sort key.</summary>
    /// <returns>Advice for the user; null: the bounds fit.</returns>
    public async Task<string?> FindMismatchAsync(
        ParseResult parsed, DynamoClient dynamo, DynamoQuery query, RequestSettings settings, CancellationToken cancellation)
    {
        var first = await SortBounds.ReadFirstAsync(dynamo, query, settings, cancellation);
        var types = type.Of(parsed);
        if (first is not { } stored || SortMismatch.AdviceFor(query, types, stored) is not { } advice) return null;
        if (types is []) return advice;
        // The collection may begin with an item of another shape, which the typed bounds leave out.
        var selected = await dynamo.QueryAsync(query with { Limit = 1, Descending = false }, settings, cancellation)
            .FirstOrDefaultAsync(cancellation);
        return selected is null ? advice : SortMismatch.AdviceFor(query, types, selected.Sort);
    }
}
