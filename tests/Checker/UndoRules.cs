namespace Dynamo.Tests.Checker;

/// <summary>After an undo, each key has its earlier values or a later write. It judges keys whose writes do not overlap.</summary>
/// <param name="from">When the earlier backup began.</param>
/// <param name="until">When the later backup ended.</param>
public sealed class UndoRules(History history, double from, double until)
{
    /// <param name="reads">Gets that began after the undo.</param>
    public IEnumerable<Violation> Check(IEnumerable<Operation> reads)
    {
        foreach (var read in reads)
        {
            var kept = history.Operations
                .Where(write => write is { IsWrite: true, IsOk: true } && write.Key == read.Key
                    && (write.End < from || write.Start > until))
                .MaxBy(write => write.Start);
            history.Tally.Judges(Rule.UndoHolds);
            if (!read.IsOk || !read.Shown.SequenceEqual(kept is { IsDelete: false } ? [kept.Number] : []))
                yield return new(Rule.UndoHolds, $"{read}: should show {kept?.ToString() ?? "nothing"}");
        }
    }
}
