using Dynamo.Core.Membership;

namespace Dynamo.Core.Indexes;

/// <summary>
/// The names that a renamed cluster has had, whose index entries it deletes. The state keeps them, because the deletion
/// may outlast the setting dynamo.cluster.former-name.
/// </summary>
internal static class FormerNames
{
    /// <summary>Includes the present name, if the cluster has had it before.</summary>
    public static IEnumerable<string> Of(ClusterState state) =>
        state.Entries.All(EntryTag.FormerName).Select(entry => entry.Name);

    /// <summary>
    /// The buckets whose entries nobody uses. A site that is or was linked may have a former name, and then has live entries
    /// in that bucket, which a delete could reach.
    /// </summary>
    public static string[] DeadBuckets(ClusterState state, string site) =>
        [.. Of(state).Select(IndexBucket.Of).Except(IndexBucket.AllOf(state.Links, site))];

    /// <summary>
    /// Records the former name. A cluster that takes such a name again may find a cursor whose entries are deleted, so its
    /// indexes need a new origin. The entry's version is the version of the drop register that gives them one.
    /// </summary>
    /// <param name="former">The setting; null: it is not set.</param>
    public static ClusterState Track(ClusterState state, string site, string? former)
    {
        if (!state.IsFounded) return state;
        if (former is not null)
        {
            var entry = new TaggedEntry(DropRegisterOf(state, former).Version + 1);
            if (entry.Follows(state.Entries[EntryTag.FormerName, former]))
                state = state.With(TaggedEntries.Empty.With(EntryTag.FormerName, former, entry));
        }

        var drop = DropRegisterOf(state, site);
        var minVersion = state.Entries[EntryTag.FormerName, site].Version;
        if (drop.Version >= minVersion) return state;
        return state.With(new NamedRegister(IndexBucket.Of(site), IndexBucket.DropRegister, drop with { Version = minVersion }));
    }

    private static Register DropRegisterOf(ClusterState state, string site) =>
        state.BucketTable[IndexBucket.Of(site)].Registers[IndexBucket.DropRegister];
}
