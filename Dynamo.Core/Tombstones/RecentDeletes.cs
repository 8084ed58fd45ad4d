using Dynamo.Core.Membership;
using Dynamo.Core.Versioning;

namespace Dynamo.Core.Tombstones;

/// <summary>
/// The deletes that an old store keeps in force, because it may have acknowledged them since its rollback. An earlier
/// tombstone may have been reaped elsewhere, and would delete a key that has been restored since.
/// </summary>
/// <param name="FromMs">Milliseconds since 1970.</param>
internal readonly record struct RecentDeletes(long FromMs)
{
    /// <summary>No such tombstone can have been reaped, and none is from the history that a recovery has discarded.</summary>
    /// <param name="state">The state by which the store is old.</param>
    /// <param name="nowMs">The wall clock.</param>
    /// <param name="uptime">Reaping waits for every running member.</param>
    /// <param name="grace">The least age of a reaped tombstone.</param>
    public static RecentDeletes Of(ClusterState state, long nowMs, TimeSpan uptime, TimeSpan grace)
    {
        var unreapedMs = (long)Math.Max(uptime.TotalMilliseconds, grace.TotalMilliseconds);
        return new(Math.Max(FoundingIds.TimeOf(new RollCalls(state).Stamp.Founding), nowMs - unreapedMs));
    }

    public bool Includes(VersionSet versions) => versions.IsDeleted && versions.LastWrite?.TimestampMs >= FromMs;
}
