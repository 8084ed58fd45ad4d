using Dynamo.Core.Buckets;
using Dynamo.Core.Versioning;

namespace Dynamo.Backup.Restore;

/// <summary>The decision for one key, from its set in the backup (saved) and its set in the cluster (live).</summary>
/// <param name="Write">The set to merge into the replicas; null: none.</param>
internal readonly record struct KeyRestore(RestoreOutcome Outcome, VersionSet? Write)
{
    /// <summary>The store id in the dots of undeleted values. As the lowest id, it loses last-write-wins ties.</summary>
    public static readonly StoreId Store = new(0);

    /// <summary>Merges by version, under the original dots.</summary>
    public static KeyRestore Merge(VersionSet saved, VersionSet live, ConflictMode mode, long nowMs)
    {
        var merged = live.Merge(saved, mode);
        if (saved.IsGone(nowMs))
            return new(merged.IsGone(nowMs) && !live.IsGone(nowMs) ? RestoreOutcome.Removed : WhyGone(saved), saved);
        if (merged.IsGone(nowMs)) return new(RestoreOutcome.LostToDelete, saved);

        var visible = Values(merged, nowMs);
        if (visible.Except(Values(live, nowMs)).Any()) return new(RestoreOutcome.Restored, saved);
        return new(Includes(visible, Values(saved, nowMs)) ? RestoreOutcome.Present : RestoreOutcome.LostToValue, saved);
    }

    /// <summary>
    /// Writes the saved values under new dots if the key has no value. The write replaces only the tombstones that
    /// were read, and is stamped just after them, so a concurrent put survives in either conflict mode.
    /// </summary>
    /// <param name="run">Positive and unique to this restore: the tenure of the new dots.</param>
    public static KeyRestore Undelete(VersionSet saved, VersionSet live, long run, long nowMs)
    {
        var values = Values(saved, nowMs);
        if (values.Length == 0) return new(WhyGone(saved), null);

        // A live value counts until a node buries it: this machine's clock must not decide that it has expired.
        var current = live.Siblings.Where(s => !s.IsTombstone).ToArray();
        // Rewriting the live set completes an interrupted restore that reached too few replicas.
        if (Includes(current, values)) return new(RestoreOutcome.Present, live);
        if (current.Length > 0 && !IsUnfinished(live, values)) return new(RestoreOutcome.LostToValue, null);
        return new(RestoreOutcome.Restored, Replacing(live, saved, values, run));
    }

    /// <summary>A large set is written in slices, of which an interrupted run may have left only some.</summary>
    public static bool IsUnfinished(VersionSet live, Sibling[] values) =>
        live.Siblings.All(s => s.Dot.Tenure.Store == Store) && Includes(values, [.. live.Siblings.Where(s => !s.IsTombstone)]);

    /// <summary>A set with copies of saved siblings. It replaces only the writes that were read, and is stamped just after them.</summary>
    /// <inheritdoc cref="Undelete" path="/param"/>
    public static VersionSet Replacing(VersionSet live, VersionSet saved, Sibling[] siblings, long run)
    {
        var tenure = new Tenure(Store, run);
        var minStampMs = live.Siblings.Select(s => s.TimestampMs + 1).DefaultIfEmpty().Max();
        var copies = siblings.Select((sibling, i) =>
            sibling with { Dot = new Dot(tenure, i + 1), TimestampMs = Math.Max(sibling.TimestampMs, minStampMs) });
        var clock = live.Clock.Join(saved.Clock).Join(CausalContext.Of([new Dot(tenure, siblings.Length)], []));
        return new VersionSet(clock, [.. copies]) { Updates = saved.Updates };
    }

    public static Sibling[] Values(VersionSet set, long nowMs) => [.. set.Siblings.Where(s => s.IsLive(nowMs))];

    private static RestoreOutcome WhyGone(VersionSet saved) =>
        saved.IsDeleted ? RestoreOutcome.Tombstone : RestoreOutcome.Expired;

    // Compares writes and not dots, because an undeleted value has a new dot.
    private static bool Includes(Sibling[] all, Sibling[] some) => some.All(wanted =>
        all.Any(s => s.WriteId == wanted.WriteId && s.Value.Span.SequenceEqual(wanted.Value.Span)));
}
