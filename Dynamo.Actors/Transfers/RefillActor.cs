using Akka.Actor;
using Akka.Event;
using Dynamo.Actors.AntiEntropy;
using Dynamo.Actors.Membership;
using Dynamo.Actors.Settings;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Core.Transfers;
using Dynamo.Protocol;

namespace Dynamo.Actors.Transfers;

/// <summary>A partition is served again although no owner was complete, in the buckets with an N up to a limit.</summary>
internal sealed record PartitionLost(int Partition, int UpToN);

/// <summary>Closes the store's gaps, one partition at a time, as <see cref="Refills"/> decides.</summary>
internal sealed class RefillActor(DynamoSettings settings, IStorageEngine engine, IActorRef antiEntropy)
    : UntypedActor, IWithTimers
{
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private ClusterView _view = new(settings.Node.Id, ClusterState.Empty, []);
    private bool _isRunning;

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(DynamoSettings settings, IStorageEngine engine, IActorRef antiEntropy) =>
        Akka.Actor.Props.Create(() => new RefillActor(settings, engine, antiEntropy));

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            // A view arrives with each round of gossip, so a gap that opens later is noticed too.
            case ViewChanged changed:
                _view = changed.View;
                if (!_isRunning) OnStep(from: 0);
                break;
            case Step step: OnStep(step.From); break;
            default: Unhandled(message); break;
        }
    }

    private void OnStep(int from)
    {
        _isRunning = !engine.Gaps.IsEmpty;
        if (!_isRunning) return;
        var refills = new Refills(_view, settings.Bucket, engine.Gaps);
        var partition = refills.Incomplete.FirstOrDefault(p => p >= from && refills.PeersOf(p).All(_view.IsHealthy), -1);
        if (partition >= 0)
        {
            // Anti-entropy logs a failure, and the next pass tries again.
            var next = new Step(partition + 1);
            RefillAsync(refills, _view, partition, Context.System, Context.Parent)
                .PipeTo(Self, success: () => next, failure: _ => next);
            return;
        }
        if (refills.MayCloseAll) _ = engine.CloseGapAsync(KeyRange.All.First, KeyRange.All.Last, refills.Gaps.Generation);
        Timers.StartSingleTimer(nameof(Step), new Step(0), settings.Transfers.RetryInterval);
    }

    private async Task RefillAsync(Refills refills, ClusterView view, int partition, ActorSystem system, IActorRef node)
    {
        var ((first, last), complete) = (view.Ring.Tokens(partition), new List<NodeId>());
        foreach (var peer in refills.PeersOf(partition))
        {
            // Only a complete replica lists keys.
            var listing = new KeysRequest(first, last, null, StorageKey.DefaultBucket, default, Max: 1);
            var replica = NodePaths.Of(system, peer, view.AddressOf(peer)!.Value, NodePaths.Replica);
            if (await replica.Ask<object>(listing, settings.Request.Timeout) is KeysPage) complete.Add(peer);
            var compare = new Reconcile(peer, partition) { IsRefill = true };
            if (await antiEntropy.Ask<Reconciled>(compare, settings.Transfers.CompareTimeout) is { Failure: not null }) return;
        }
        if (!await engine.CloseGapAsync(first, last, refills.Gaps.Generation)) return;
        if (refills.LostUpToN(partition, complete) is not (> 0 and var n)) return;
        _log.Warning("partition {0}: no complete replica was left, so buckets with N <= {1} may lack writes", partition, n);
        node.Tell(new PartitionLost(partition, n), ActorRefs.NoSender);
    }

    private sealed record Step(int From);
}
