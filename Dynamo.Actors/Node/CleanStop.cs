using Akka.Actor;
using Dynamo.Actors.AntiEntropy;
using Dynamo.Actors.Storage;
using Dynamo.Core.Links;
using Dynamo.Core.Replicas;
using Dynamo.Protocol;

namespace Dynamo.Actors.Node;

/// <summary>
/// Gives the peers every record of a node that stores no more writes, and tells them so (<see cref="CleanStops"/>). A cluster
/// without links does so too, because it may be linked while the node is down.
/// </summary>
/// <param name="node">The node's root actor.</param>
/// <param name="owners">The one ring that the handoff uses. It fails if the node has another at its end.</param>
internal sealed class CleanStop(StopStep step, IActorRef node, Placement owners)
{
    private ClusterView View => owners.View;

    public async Task<HandoffResult> RunAsync()
    {
        var failure = await CheckStoreAsync() ?? await PushAsync();
        if (failure is { Ending: HandoffEnding.TimedOut }) return failure;
        // A change of the ring also makes pushes fail, so it is named first.
        return await CheckRingAsync() ?? failure ?? await MarkAsync();
    }

    private async Task<HandoffResult?> CheckStoreAsync() =>
        await step.TryAskAsync<Leftovers>(step.OwnActor(View, NodePaths.Scanner), new FindLeftovers(owners)) switch
        {
            null => HandoffResult.TimedOut("this node's store did not respond"),
            { Reason: { } reason } => HandoffResult.Failed(reason),
            _ => null,
        };

    private async Task<HandoffResult?> PushAsync()
    {
        var pushes =
            from partition in Enumerable.Range(0, View.Ring.PartitionCount)
            where owners.IsOwner(View.Self, partition)
            from peer in owners.Owners(partition)
            where peer != View.Self
            group partition by peer into shared
            select new PushRecords(shared.Key, [.. shared]);
        var failures = await Task.WhenAll(pushes.Select(PushAsync));
        return Array.Find(failures, failure => failure is not null);
    }

    private async Task<HandoffResult?> PushAsync(PushRecords push) =>
        await step.TryAskAsync<RecordsPushed>(step.OwnActor(View, NodePaths.AntiEntropy), push) switch
        {
            null => HandoffResult.TimedOut($"node {push.Peer} did not get all records"),
            { Failure: { } failure } => HandoffResult.Failed(failure),
            _ => null,
        };

    private async Task<HandoffResult?> CheckRingAsync()
    {
        if (await step.TryAskAsync<StopProgress>(node, new StopRequest()) is not { } progress)
            return HandoffResult.TimedOut("the pushes left no time to tell the peers");
        return CleanStops.WhyOutdated(owners, progress.Owners) is { } reason ? HandoffResult.Failed(reason) : null;
    }

    private async Task<HandoffResult> MarkAsync()
    {
        var mark = CleanStops.MarkOf(View.State.Members[View.Self]);
        var isKnown = await step.AnnounceAsync(View, state => state.With(mark), state => CleanStops.HasMark(state, mark));
        return isKnown ? HandoffResult.Done : HandoffResult.TimedOut("some peers did not confirm its end");
    }
}
