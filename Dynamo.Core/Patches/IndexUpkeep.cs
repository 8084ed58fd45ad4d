using Dynamo.Core.Buckets;
using Dynamo.Core.Feeds;
using Dynamo.Core.Indexes;
using Dynamo.Core.Links;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;

namespace Dynamo.Core.Patches;

/// <summary>The changes that each site makes to its own state for its indexes, wherever they were declared.</summary>
internal static class IndexUpkeep
{
    /// <summary>Switches the entries' bucket to siblings while the site has a declared index.</summary>
    public static ClusterState KeepSiblings(ClusterState state, NodeId self, string site, BucketOptions defaults)
    {
        var isDue = state.OptionsOf(IndexBucket.Of(site), defaults).Conflicts != ConflictMode.Siblings
            && IndexGeneration.DeclaredIn(state).Any(index => state.Links.Holds(site, index.Bucket));
        return isDue && state.Members.TryGetValue(self, out var member) ? SetSiblings(state, member, site, defaults).State : state;
    }

    /// <returns>The state after the change, and the reason why it is refused; null: it is accepted.</returns>
    public static (ClusterState State, string? Refused) SetSiblings(
        ClusterState state, Member self, string site, BucketOptions defaults)
    {
        var bucket = IndexBucket.Of(site);
        var options = state.OptionsOf(bucket, defaults);
        return options.Conflicts == ConflictMode.Siblings ? (state, null)
            : BucketChange.Set(state, self, bucket, options with { Conflicts = ConflictMode.Siblings }, site);
    }

    /// <summary>Copies each feed's seeding into a <see cref="BucketFill"/>, since applications get no marks of the site.</summary>
    public static ClusterState MirrorSeeding(ClusterState state, string site)
    {
        if (state.Links.IsEmpty) return state;
        var completeness = new SiteCompleteness(site, state);
        foreach (var (bucket, _) in state.Feeds())
        {
            var register = BucketFill.Of(state, site, bucket).Seeding;
            var value = state.Links.Holds(site, bucket) && completeness.RefusesReadsOf(bucket) ? BucketFill.Open : "";
            if (register.Value != value)
                state = state.With(new NamedRegister(bucket, BucketFill.SeedingRegister(site), new(register.Version + 1, value)));
        }
        return state;
    }
}
