using Dynamo.Core.Feeds;

namespace Dynamo.Core.Indexes;

/// <summary>The position of one owner in its slices of an index.</summary>
internal sealed record SliceProgress(SliceSet Slices, IndexCheckpoint Position)
{
    /// <summary>The checkpoint of the whole range: ahead of no slice, and complete only if all are.</summary>
    /// <param name="owners">Their slices may overlap. A position that is outdated is still valid.</param>
    /// <param name="start">The position of a build that has not begun. Those of another origin, fill or build do not count.</param>
    /// <returns>Null: some slice has no position.</returns>
    public static IndexCheckpoint? Combine(IEnumerable<SliceProgress> owners, IndexCheckpoint start)
    {
        var (covered, needed) = (default(SliceSet), new List<IndexCheckpoint>());
        var ranked = owners.Where(owner => owner.Position.IsOfBuild(start))
            .OrderByDescending(owner => (owner.Position.IsComplete, owner.Position.KeysRead, owner.Position.CaughtUpMs));
        foreach (var (slices, position) in ranked)
        {
            if (!covered.Includes(slices)) needed.Add(position);
            covered = covered.Union(slices);
        }
        return covered != SliceSet.All ? null
            : needed[^1] with { Cursor = FeedCursor.Min(needed.Select(position => position.Cursor)) ?? start.Cursor };
    }
}
