using Dynamo.Core.Versioning;

namespace Dynamo.Tests.Checker;

/// <summary>
/// Judges a linearizable key of a cluster that got a backup and then the merge of a later one, and no other write.
/// Only the clocks in the backups decide, so an expiry in the cluster meanwhile must make no difference.
/// </summary>
/// <param name="earlier">The key's record in the first backup.</param>
/// <param name="later">Its record in the merged backup or salvage.</param>
/// <param name="horizonMs">Values that expire before this time are not compared.</param>
internal sealed class MergeRules(VersionSet earlier, VersionSet later, long horizonMs)
{
    /// <summary>The later backup has a value that the earlier one has not seen.</summary>
    public bool HasNewValue => ValuesOf(later).Any(dot => !earlier.Clock.Covers(dot));

    /// <param name="merged">The key's record after the merge.</param>
    /// <param name="isNamed">The restore has named the key as one with concurrent writes.</param>
    /// <returns>Null: the key is as it should be.</returns>
    public string? WhyWrong(VersionSet merged, bool isNamed)
    {
        var hasEarlier = ValuesOf(merged).SequenceEqual(ValuesOf(earlier));
        var hasLater = ValuesOf(merged).SequenceEqual(ValuesOf(later));
        if (later.Clock.Covers(earlier.Clock))
        {
            if (!hasLater) return "lacks the later state, which has seen every earlier write";
            return isNamed ? "is named, although no writes are concurrent" : null;
        }
        // A tombstone that the later backup has not seen may have been reaped before the merge.
        var hasUnseenValue = ValuesOf(earlier).Any(dot => !later.Clock.Covers(dot));
        if (hasLater && !hasUnseenValue) return null;
        if (!hasEarlier) return "has lost a write that the later backup has not seen";
        return HasNewValue && !isNamed ? "lacks the later value, and is not named" : null;
    }

    private IEnumerable<Dot> ValuesOf(VersionSet set) =>
        set.Siblings.Where(sibling => sibling.IsLive(horizonMs)).Select(sibling => sibling.Dot);
}
