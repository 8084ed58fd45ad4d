using Akka.Actor;
using Dynamo.Actors.AntiEntropy;
using Dynamo.Actors.Settings;
using Dynamo.Core.Replicas;
using Dynamo.Core.Ring;
using Dynamo.Core.Transfers;
using Dynamo.Protocol;

namespace Dynamo.Actors.Transfers;

/// <summary>Compares a partition with one source of its fill, and finds out which gaps the source had meanwhile.</summary>
internal sealed class SourceComparer(DynamoSettings settings, IActorRef antiEntropy, ActorSystem system)
{
    public async Task<ComparedSource> CompareAsync(IncomingPartition fill, NodeId source, ClusterView view)
    {
        var request = new Reconcile(source, fill.Partition) { MayStream = fill.MayStream };
        var before = await GapsAsync(source, view);
        var done = await antiEntropy.Ask<Reconciled>(request, settings.Transfers.CompareTimeout);
        var after = await GapsAsync(source, view);
        // Within one generation gaps only close, so the first report covers the whole comparison.
        return (before.Store, before.Gaps.Generation) == (after.Store, after.Gaps.Generation)
            ? new ComparedSource(done.Result, before.Gaps, done.Reason)
            : ComparedSource.Failed($"the store of node {source} changed during the comparison");
    }

    private Task<GapsReport> GapsAsync(NodeId source, ClusterView view) =>
        NodePaths.Of(system, source, view.AddressOf(source)!.Value, NodePaths.Refill)
            .Ask<GapsReport>(GapsRequest.Instance, settings.Request.Timeout);
}
