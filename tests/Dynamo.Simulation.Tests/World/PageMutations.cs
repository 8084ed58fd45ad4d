using Dynamo.Protocol;

namespace Dynamo.Simulation.Tests.World;

/// <summary>The wire mutations of pages of reads and writes.</summary>
internal static class PageMutations
{
    public static object Apply(SimWorld world, object received) => (world.Mutation, received) switch
    {
        (WireMutation.ProofsSkipped or WireMutation.ListingProofsSkipped, ProofVerdicts proofs) => Confirmed(proofs),
        (WireMutation.ProofsLackTombstones, ProofVerdicts proofs)
            when world.Cluster!.Nodes.Any(node => node.Engine?.Tombstones > 0) => Confirmed(proofs),
        (WireMutation.WitnessesSeeNoKeys, ReadAnswers reads) =>
            new ReadAnswers([.. reads.Answers.Select(answer => answer is { Set: null, IsFailed: false } ? new(null, 0) : answer)]),
        (WireMutation.PagesLoseContexts, ClientBatch batch) => Changed(batch, (item, _) => item with { Context = default }),
        (WireMutation.PagesStoreOneWrite, ClientBatch batch) => Changed(batch, (_, page) => page.Items[0]),
        _ => received,
    };

    private static ProofVerdicts Confirmed(ProofVerdicts proofs) => new([.. proofs.Verdicts.Select(_ => ProofVerdict.Equal)]);

    private static ClientBatch Changed(ClientBatch batch, Func<PageItem, PutPageRequest, PageItem> change) => new(
    [
        .. batch.Requests.Select(request => request is PutPageRequest page
            ? page with { Items = [.. page.Items.Select(item => change(item, page))] }
            : request),
    ]);
}
