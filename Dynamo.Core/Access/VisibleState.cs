using System.Collections.Immutable;
using Dynamo.Core.Links;
using Dynamo.Core.Membership;

namespace Dynamo.Core.Access;

/// <summary>The cluster state without the buckets that a confined credential may not see.</summary>
internal static class VisibleState
{
    // Built from its parts, so that a new part stays hidden until it is added here.
    public static ClusterState Of(ClusterState state, Rights rights) => ClusterState.Empty with
    {
        Members = state.Members,
        Ring = state.Ring,
        Changes = state.Changes,
        Header = state.Header,
        BucketTable = new(Only(state.BucketTable.Records, rights)),
        Links = Of(state.Links, rights),
        Site = Of(state.Site, rights),
    };

    public static LinkState Of(LinkState links, Rights rights) =>
        new(links.Datacenters, Only(links.Buckets, rights), Only(links.Scopes, rights));

    // A client needs only the marks that tell whether the site has a bucket's keys.
    private static SiteState Of(SiteState site, Rights rights) => Enum.GetValues<MarkStage>()
        .SelectMany(stage => site.All(MarkKind.Fill, stage))
        .Aggregate(site.Only(MarkKind.Hold), (visible, fill) => fill.Name == SiteCompleteness.AllBuckets
            ? visible.With(MarkKind.Fill, fill.Name, fill.Mark with { Names = [.. fill.Mark.Names.Where(rights.Sees)] })
            : rights.Sees(fill.Name) ? visible.With(MarkKind.Fill, fill.Name, fill.Mark) : visible);

    private static ImmutableSortedDictionary<string, T> Only<T>(
        ImmutableSortedDictionary<string, T> byBucket, Rights rights) =>
        byBucket.Clear().AddRange(byBucket.Where(entry => rights.Sees(entry.Key)));
}
