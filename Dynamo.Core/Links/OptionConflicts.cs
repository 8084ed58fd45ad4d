using System.Collections.Immutable;
using Dynamo.Core.Buckets;
using Dynamo.Core.Membership;

namespace Dynamo.Core.Links;

/// <summary>
/// Of concurrent changes of a bucket's shared options in two data centres, the one that keeps data wins.
/// <see cref="SharedOptions.Merge"/> must pick the same winner in every release, so a site that sees a conflict
/// publishes the safe options under a higher version.
/// </summary>
internal static class OptionConflicts
{
    /// <summary>An operator's change in this site. It also acknowledges an earlier conflict.</summary>
    public static ClusterState Publish(ClusterState state, string self, string bucket, BucketOptions options)
    {
        var (links, site) =
            (state.Links.Sharing(bucket, options), state.Site.With(MarkKind.Conflict, bucket, MarkStage.Closed));
        if (links == state.Links) return state.With(site);
        var change = MarkOf(links.Buckets[bucket].Version, links.Buckets[bucket]);
        change = change with { Past = (site[MarkKind.Lineage, bucket] ?? change).Past.SetItem(self, change.Version) };
        return state.With(links).With(site.With(MarkKind.Change, bucket, change).With(MarkKind.Lineage, bucket, change));
    }

    /// <summary>
    /// Call after a peer's lineages are merged, and before its options are. A change stays open, in every site that has
    /// it, until all peers of that site have shown it. Options that replace it are concurrent, unless their lineage
    /// includes it or they come from a peer that has shown it.
    /// </summary>
    public static ClusterState Heard(ClusterState state, string self, string peer, LinkState theirs)
    {
        foreach (var (bucket, change) in state.Site.All(MarkKind.Change))
        {
            if (theirs.Buckets.GetValueOrDefault(bucket) is not { } other) continue;
            if (other == change.Options) state = Shown(bucket, change);
            else if (Follows(state, bucket, other, change, peer)) state = Confirm(state, bucket);
        }
        if (theirs.Hash == state.Links.Hash) return state;
        foreach (var (bucket, other) in theirs.Buckets)
        {
            var own = state.Links.Buckets.GetValueOrDefault(bucket);
            if (own?.Version == other.Version && own != other) state = Settle(state, bucket, own, other);
            else if (!(own?.Version >= other.Version) && !state.Site.IsOpen(MarkKind.Change, bucket) && Awaits([peer]))
                state = Shown(bucket, LineageOf(state, bucket, other) ?? MarkOf(other.Version, other));
        }
        return state;

        bool Awaits(IEnumerable<string> shownBy) => state.Links.PeersOf(self).Except(shownBy).Any();

        ClusterState Shown(string bucket, SiteMark change)
        {
            ImmutableArray<string> names = [.. change.Names.Union([peer]).Order(StringComparer.Ordinal)];
            var stage = Awaits(names) ? MarkStage.Open : MarkStage.Closed;
            return state.With(state.Site.With(MarkKind.Change, bucket, change with { Names = names, Stage = stage }));
        }
    }

    /// <summary>Settles the open changes that a peer's have replaced without having seen them.</summary>
    public static ClusterState SettleOverridden(ClusterState state)
    {
        foreach (var (bucket, change) in state.Site.All(MarkKind.Change))
        {
            if (change.Options is not { } own || state.Links.Buckets.GetValueOrDefault(bucket) is not { } other
                || own.Merge(other) == own) continue;
            state = own.IsLike(other) || Follows(state, bucket, other, change) ? Confirm(state, bucket)
                : Settle(state, bucket, own, other);
        }
        return state;
    }

    public static IEnumerable<string> Warnings(ClusterState state) =>
        from conflict in state.Site.All(MarkKind.Conflict)
        let kept = state.Links.Buckets.GetValueOrDefault(conflict.Name)
        where kept?.Version == conflict.Mark.Version
        select $"bucket {conflict.Name} was changed in two data centres at once, and has {kept}, which keeps more data than "
            + $"{conflict.Mark.Options}: set its options again to confirm or change them";

    private static SiteMark? LineageOf(ClusterState state, string bucket, SharedOptions options) =>
        state.Site[MarkKind.Lineage, bucket] is { } lineage && lineage.Options == options ? lineage : null;

    /// <param name="sender">The peer that has sent the options, if known.</param>
    private static bool Follows(
        ClusterState state, string bucket, SharedOptions options, SiteMark change, string? sender = null) =>
        options.Version > change.Version && ((sender is not null && change.Names.Contains(sender))
            || (!change.Past.IsEmpty && LineageOf(state, bucket, options)?.HasSeen(change) == true));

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
