using Dynamo.Core.Buckets;

namespace Dynamo.Core.Membership;

/// <summary>
/// Of concurrent changes of a bucket's shared options in two data centres, the one that keeps data wins.
/// <see cref="SharedOptions.Merge"/> must pick the same winner in every release, so a site that sees a conflict
/// publishes the safe options under a higher version.
/// </summary>
internal static class OptionConflicts
{
    /// <summary>An operator's change in this site. It also acknowledges an earlier conflict.</summary>
    public static ClusterState Publish(ClusterState state, string bucket, BucketOptions options)
    {
        var (links, site) =
            (state.Links.Sharing(bucket, options), state.Site.With(MarkKind.Conflict, bucket, MarkStage.Closed));
        if (links != state.Links)
            site = site.With(MarkKind.Change, bucket, MarkOf(links.Buckets[bucket].Version, links.Buckets[bucket]));
        return state.With(links).With(site);
    }

    /// <summary>Call before a peer's options are merged: confirms own changes, and settles those of equal version.</summary>
    public static ClusterState Heard(ClusterState state, LinkState theirs)
    {
        foreach (var (bucket, change) in state.Site.All(MarkKind.Change))
            if (theirs.Buckets.GetValueOrDefault(bucket) == change.Options) state = Confirm(state, bucket);
        if (theirs.Hash == state.Links.Hash) return state;
        foreach (var (bucket, other) in theirs.Buckets)
        {
            if (state.Links.Buckets.GetValueOrDefault(bucket) is { } own && own.Version == other.Version && own != other)
                state = Settle(state, bucket, own, other);
        }
        return state;
    }

    /// <summary>Settles the own changes that a peer's have replaced without having seen them.</summary>
    public static ClusterState SettleOverridden(ClusterState state)
    {
        foreach (var (bucket, change) in state.Site.All(MarkKind.Change))
        {
            if (change.Options is { } own && state.Links.Buckets.GetValueOrDefault(bucket) is { } other
                && own.Merge(other) != own)
                state = own.IsLike(other) ? Confirm(state, bucket) : Settle(state, bucket, own, other);
        }
        return state;
    }

    public static IEnumerable<string> Warnings(ClusterState state) =>
        from conflict in state.Site.All(MarkKind.Conflict)
        let kept = state.Links.Buckets.GetValueOrDefault(conflict.Name)
        where kept?.Version == conflict.Mark.Version
        select $"bucket {conflict.Name} was changed in two data centres at once, and has {kept}, which keeps more data than "
            + $"{conflict.Mark.Options}: set its options again to confirm or change them";

    private static ClusterState Settle(ClusterState state, string bucket, SharedOptions own, SharedOptions other)
    {
        var winner = own.Merge(other);
        var safe = new SharedOptions(
            winner.Version + 1, own.Conflicts == other.Conflicts ? own.Conflicts : ConflictMode.Siblings,
            own.TtlMs == 0 || other.TtlMs == 0 ? 0 : Math.Max(own.TtlMs, other.TtlMs));
        var kept = safe.IsLike(winner) ? winner : safe;
        return Confirm(state, bucket).With(state.Links.With(bucket, kept))
            .With(SiteState.Empty.With(MarkKind.Conflict, bucket, MarkOf(kept.Version, kept.IsLike(own) ? other : own)));
    }

    private static ClusterState Confirm(ClusterState state, string bucket) =>
        state.With(state.Site.With(MarkKind.Change, bucket, MarkStage.Closed));

    private static SiteMark MarkOf(long version, SharedOptions options) => new(version) { Options = options };
}
