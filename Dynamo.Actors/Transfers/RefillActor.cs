using Akka.Actor;
using Akka.Event;
using Dynamo.Actors.AntiEntropy;
using Dynamo.Actors.Background;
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
    : BackgroundJob("a refill")
{
    private ClusterView _view = new(settings.Node.Id, ClusterState.Empty, []);
    private int _last = -1;

    protected override TimeSpan Interval => settings.Transfers.RetryInterval;

    public static Props Props(DynamoSettings settings, IStorageEngine engine, IActorRef antiEntropy) =>
        Akka.Actor.Props.Create(() => new RefillActor(settings, engine, antiEntropy));

    protected override void OnReceive(object message)
    {
        if (message is ViewChanged changed) _view = changed.View;
        else base.OnReceive(message);
    }

    protected override void OnStep()
    {
        var refills = new Refills(_view, settings.Bucket, engine.Gaps);
        _last = refills.Incomplete.FirstOrDefault(p => p > _last && refills.PeersOf(p).All(_view.IsHealthy), -1);
        // Anti-entropy and the store log their failures, and the next pass tries again.
        if (_last >= 0) Await(RefillAsync(refills, _view, _last, Context.System, Context.Parent), OnStep, _ => OnStep());
        else if (!refills.MayCloseAll) Rest();
        else Await(engine.CloseGapAsync(KeyRange.All.First, KeyRange.All.Last, refills.Gaps.Generation), Rest, _ => Rest());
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
        Log.Warning("partition {0}: no complete replica was left, so buckets with N <= {1} may lack writes", partition, n);
        node.Tell(new PartitionLost(partition, n), ActorRefs.NoSender);
    }
}
