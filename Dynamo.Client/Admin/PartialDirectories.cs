using Dynamo.Core.Membership;
using Dynamo.Protocol;

namespace Dynamo.Client.Admin;

/// <summary>Asks a node for the parts that its directory lacks, as that of a release before 0.9.0 does.</summary>
internal static class PartialDirectories
{
    /// <summary>Below feature level 0.8.0, the move of a bucket stays unknown while status says that it may be moving.</summary>
    public static async Task<ClusterDirectory> WithMovesAsync(
        this NodeQuestions nodes, ClusterDirectory directory, TimeSpan timeout, CancellationToken cancellation)
    {
        var (state, node) = (directory.State, directory.State.Members[directory.Node].Address);
        if (!state.LacksMoves || state.Buckets.IsEmpty) return directory;
        if (state.Level < FeatureLevel.V080)
        {
            var warnings = (await nodes.StatusAsync(node, timeout, cancellation).ConfigureAwait(false)).Warnings;
            var settled = state.Buckets.Keys.Where(bucket => !LegacyTexts.MayBackfill(bucket, warnings));
            return directory with { State = settled.Aggregate(state, (all, bucket) => all.With(bucket, BucketMove.None)) };
        }
        foreach (var names in state.Buckets.Keys.Chunk(BucketStatesRequest.MaxBuckets))
        {
            var page = await nodes.AskGossiperAsync<BucketStates>(node, new BucketStatesRequest([.. names]), timeout, cancellation)
                .ConfigureAwait(false);
            foreach (var bucket in page.Buckets) state = state.With(bucket.Name, new BucketState(bucket.Entry, Move: bucket.Move));
        }
        return directory with { State = state };
    }

    public static async Task<LinkState> LinksAsync(
        this NodeQuestions nodes, ClusterDirectory directory, TimeSpan timeout, CancellationToken cancellation) =>
        directory.State is not { LacksLinks: true } state ? directory.State.Links
        : (await nodes.AskLinksAsync(state.Members[directory.Node].Address, new LinkReportRequest(true), timeout, cancellation)
            .ConfigureAwait(false)).State;
}
