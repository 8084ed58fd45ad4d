using Akka.Actor;
using Dynamo.Actors.AntiEntropy;
using Dynamo.Actors.Settings;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Core.Transfers;
using Dynamo.Protocol;

namespace Dynamo.Actors.Transfers;

/// <summary>Compares a partition with one source of its fill, and finds out which gaps the source had meanwhile.</summary>
internal sealed class SourceComparer(DynamoSettings settings, IActorRef antiEntropy, ActorSystem system)
{
    public async Task<ComparedSource> CompareAsync(IncomingPartition fill, NodeId source, ClusterView view)
    {
        var request = new Reconcile(source, fill.Partition) { MayStream = fill.MayStream };
        var before = await GapsAsync(fill, source, view);
        var done = await antiEntropy.Ask<Reconciled>(request, settings.Transfers.CompareTimeout);
        var after = await GapsAsync(fill, source, view);
        // Within one generation gaps only close, so the first report covers the whole comparison.
        return (before.Store, before.Gaps.Generation) == (after.Store, after.Gaps.Generation)
            ? new ComparedSource(done.Result, before.Gaps, done.Reason)
            : ComparedSource.Failed($"the store of node {source} changed during the comparison");
    }

    private async Task<GapsReport> GapsAsync(IncomingPartition fill, NodeId source, ClusterView view)
    {
        if (view.Level >= FeatureLevel.V070)
            return await ActorOf(NodePaths.Refill).Ask<GapsReport>(GapsRequest.Instance, settings.Request.Timeout);
        // At lower levels an incomplete node refuses the comparisons of moves, and all listings.
        var (first, last) = view.Ring.Tokens(fill.Partition);
        var listing = new KeysRequest(first, last, null, StorageKey.DefaultBucket, default, Max: 1);
        var isComplete = fill.Cause == FillCause.Move
            || await ActorOf(NodePaths.Replica).Ask<object>(listing, settings.Request.Timeout) is KeysPage;
        return new GapsReport(default, isComplete ? StoreGaps.None : StoreGaps.OfNewStore);

        IActorRef ActorOf(string actor) => NodePaths.Of(system, source, view.AddressOf(source)!.Value, actor);
    }
}
