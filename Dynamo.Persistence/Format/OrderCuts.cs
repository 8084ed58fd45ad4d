namespace Dynamo.Persistence.Format;

/// <summary>Sequence numbers of a log, or positions of the order. Both bounds are included.</summary>
internal readonly record struct NumberRange(long First, long Last);

/// <summary>The void positions of the order. Each cut reaches from a hole to the end that the order had then.</summary>
/// <param name="Generation">The generation whose sequencer has stored this list. Of siblings, the latest counts.</param>
/// <param name="Ranges">Ascending and disjoint.</param>
internal sealed record OrderCuts(long Generation, NumberRange[] Ranges)
{
    public static readonly OrderCuts None = new(0, []);

    public static OrderCuts Decode(ReadOnlyMemory<byte> value)
    {
        var from = StoredValue.Open(value);
        var cuts = new OrderCuts(from.Count(), new NumberRange[from.ListLength(2)]);
        foreach (ref var range in cuts.Ranges.AsSpan()) range = new(from.Count(), from.Count());
        from.End();
        return cuts;
    }

    public byte[] Encode()
    {
        var to = StoredValue.Begin();
        to.Count(Generation);
        to.Count(Ranges.Length);
        foreach (var (first, last) in Ranges)
        {
            to.Count(first);
            to.Count(last);
        }
        return to.ToArray();
    }

    /// <summary>The positions within the inclusive bounds that no cut covers.</summary>
    public IEnumerable<NumberRange> Kept(long from, long to)
    {
        foreach (var cut in Ranges.TakeWhile(cut => cut.First <= to))
        {
            if (from < cut.First) yield return new(from, cut.First - 1);
            from = Math.Max(from, cut.Last + 1);
        }
        if (from <= to) yield return new(from, to);
    }

    /// <summary>Drops whatever lies beyond a position. A backup may hold cuts that are ahead of its order.</summary>
    public OrderCuts UpTo(long end) => this with
    {
        Ranges = [.. Ranges.Where(cut => cut.First <= end).Select(cut => cut with { Last = Math.Min(cut.Last, end) })],
    };

    /// <summary>Adds a cut that reaches the end of the order.</summary>
    public OrderCuts With(NumberRange cut) => this with { Ranges = [.. UpTo(cut.First - 1).Ranges, cut] };
}
