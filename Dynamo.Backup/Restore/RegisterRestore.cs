using Dynamo.Core.Linearizable;
using Dynamo.Core.Versioning;

namespace Dynamo.Backup.Restore;

/// <summary>The decision for a linearizable key, which keeps any write that the backup has not seen.</summary>
/// <param name="Write">The set that a round must adopt; null: none.</param>
/// <param name="IsConcurrent">The key keeps a write that is concurrent with the backup's value.</param>
internal readonly record struct RegisterRestore(RestoreOutcome Outcome, VersionSet? Write, bool IsConcurrent = false)
{
    /// <param name="outcome">The outcome that an ordinary key would have.</param>
    /// <param name="set">The set that an ordinary key would merge.</param>
    public static RegisterRestore Of(RestoreOutcome outcome, VersionSet set, VersionSet live, long nowMs)
    {
        var adoption = new RegisterOperation.Adopt(set);
        var hasNewWrite = adoption.Changes(live);
        var lacksLiveWrite = adoption.WhyNot(live) is not null;
        if (hasNewWrite && lacksLiveWrite) return Refused(outcome);
        if (lacksLiveWrite) return new(BesideNewerWrite(outcome, live), null);
        // An interrupted restore may have left the commit on a minority, so the round runs even if it changes nothing.
        if (!hasNewWrite) return new(WithSameWrites(outcome), WithinRound(set, nowMs));
        // Send the resulting state, which covers the key's expiry.
        var next = WithinRound(adoption.Apply(live, dot: default), nowMs);
        return next is null ? new(RestoreOutcome.TooLarge, null) : new(outcome, next);
    }

    /// <summary>The key has a write that the backup has not seen, and may lack the backup's.</summary>
    public static RegisterRestore Refused(RestoreOutcome outcome) => outcome switch
    {
        RestoreOutcome.Restored or RestoreOutcome.Unverified =>
            new(RestoreOutcome.LostToValue, null, IsConcurrent: true),
        RestoreOutcome.Removed => new(RestoreOutcome.LostToValue, null),
        _ => new(outcome, null),
    };

    private static RestoreOutcome BesideNewerWrite(RestoreOutcome outcome, VersionSet live)
    {
        if (outcome is not (RestoreOutcome.Restored or RestoreOutcome.Removed or RestoreOutcome.Unverified))
            return outcome;
        return live.IsDeleted ? RestoreOutcome.LostToDelete : RestoreOutcome.LostToValue;
    }

    // The two sets can differ only by an expiry, and the live state stays.
    private static RestoreOutcome WithSameWrites(RestoreOutcome outcome) => outcome switch
    {
        RestoreOutcome.LostToDelete => RestoreOutcome.Expired,
        RestoreOutcome.Removed => RestoreOutcome.Tombstone,
        _ => outcome,
    };

    /// <returns>Null: the live values do not fit a round.</returns>
    private static VersionSet? WithinRound(VersionSet set, long nowMs)
    {
        if (set.ValueBytes <= RegisterOperation.MaxValueBytes) return set;
        var unexpired = set.WithoutExpired(nowMs);
        return unexpired.ValueBytes <= RegisterOperation.MaxValueBytes ? unexpired : null;
    }
}
