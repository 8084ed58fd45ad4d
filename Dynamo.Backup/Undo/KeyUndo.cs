using Dynamo.Backup.Restore;
using Dynamo.Core.Linearizable;
using Dynamo.Core.Versioning;

namespace Dynamo.Backup.Undo;

/// <summary>The effect of an undo on a key that has changed between its two backups.</summary>
internal enum UndoOutcome
{
    /// <summary>The key gets its earlier values.</summary>
    Reverted,

    /// <summary>The key is deleted, because it had no value.</summary>
    Deleted,

    /// <summary>The key already has its earlier values, or none as before.</summary>
    AsBefore,

    /// <summary>The key has been written since the later backup, and is kept.</summary>
    ChangedAgain,
}

/// <summary>The decision for one key of an undo.</summary>
/// <param name="Write">The set to merge into the replicas; null: none.</param>
internal readonly record struct KeyUndo(UndoOutcome Outcome, VersionSet? Write)
{
    /// <summary>It compares values and not clocks, because tombstones get reaped. An expired value counts as none.</summary>
    public static bool AreAlike(VersionSet one, VersionSet other, long nowMs)
    {
        var (ones, others) = (KeyRestore.Values(one, nowMs), KeyRestore.Values(other, nowMs));
        return Includes(ones, others) && Includes(others, ones);
    }

    /// <param name="live">The key's set in the cluster.</param>
    /// <param name="run">Positive and unique to this undo.</param>
    public static KeyUndo Of(KeyChange change, VersionSet live, long run, long nowMs)
    {
        // The later backup may have a write that only hints hold so far. The undo must replace it, or it would arrive afterwards.
        var (before, after) = (change.Before, change.After);
        var current = !live.IsEmpty && after.Clock.Covers(live.Clock) ? after : live;
        var values = KeyRestore.Values(before, nowMs);
        if (AreAlike(current, before, nowMs))
        {
            // Rewriting the live set completes an interrupted undo that has reached too few replicas.
            var write = current.Clock.Covers(after.Clock) ? current : Replacement();
            return new(UndoOutcome.AsBefore, write.IsEmpty ? null : write);
        }
        var isUnfinished = !current.IsGone(nowMs) && KeyRestore.IsUnfinished(current, values);
        if (!isUnfinished && HasChangedSince(after, current, nowMs)) return new(UndoOutcome.ChangedAgain, null);
        return new(values.Length > 0 ? UndoOutcome.Reverted : UndoOutcome.Deleted, Replacement());

        VersionSet Replacement()
        {
            if (values.Length > 0) return KeyRestore.Replacing(current.Merge(after), before, values, run);
            var tombstone = new Sibling(default, default, IsTombstone: true, WriteId: (ulong)run, TimestampMs: 0);
            return KeyRestore.Replacing(current.Merge(after), VersionSet.Empty, [tombstone], run);
        }
    }

    // A later write counts even if it has stored the same value, or has expired since. An expiry itself is no write.
    private static bool HasChangedSince(VersionSet saved, VersionSet live, long nowMs) =>
        !AreAlike(live, saved, nowMs) || !saved.Clock.Covers(RegisterOperation.WritesOf(live));

    private static bool Includes(Sibling[] all, Sibling[] some) => some.All(wanted => all.Any(sibling =>
        (sibling.IsTyped, sibling.ExpiresMs, sibling.Content) == (wanted.IsTyped, wanted.ExpiresMs, wanted.Content)
        && sibling.Value.Span.SequenceEqual(wanted.Value.Span)));
}
