using Dynamo.Core.Membership;
using Dynamo.Protocol;

namespace Dynamo.Client.Admin;

/// <summary>Asks a node for the parts that its directory lacks, as an application's or a very large one does.</summary>
internal static class PartialDirectories
{
    public static async Task<ClusterDirectory> WithMovesAsync(
        this NodeQuestions nodes, ClusterDirectory directory, TimeSpan timeout, CancellationToken cancellation)
    {
        var (state, node) = (directory.State, directory.State.Members[directory.Node].Address);
        if (!state.LacksMoves || state.Buckets.IsEmpty) return directory;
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
        directory.State is not { LacksMoves: true } state ? directory.State.Links
        : (await nodes.AskLinksAsync(state.Members[directory.Node].Address, new LinkReportRequest(true), timeout, cancellation)
            .ConfigureAwait(false)).State;
}
