using Akka.Actor;
using Akka.Event;
using Dynamo.Actors.AntiEntropy;
using Dynamo.Actors.Background;
using Dynamo.Actors.Membership;
using Dynamo.Actors.Settings;
using Dynamo.Actors.Telemetry;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Core.Transfers;
using Dynamo.Protocol;

namespace Dynamo.Actors.Transfers;

/// <summary>Closes the store's gaps, one partition at a time, as <see cref="Refills"/> decides.</summary>
internal sealed class RefillActor(DynamoSettings settings, IStorageEngine engine, IActorRef antiEntropy, LossRecord losses)
    : BackgroundJob("a refill")
{
    private ClusterView _view = new(settings.Node.Id, ClusterState.Empty, []);
    private int _last = -1;

    protected override TimeSpan Interval => settings.Transfers.RetryInterval;

    public static Props Props(DynamoSettings settings, IStorageEngine engine, IActorRef antiEntropy, LossRecord losses) =>
        Akka.Actor.Props.Create(() => new RefillActor(settings, engine, antiEntropy, losses));

    protected override void OnReceive(object message)
    {
        if (message is ViewChanged changed) _view = changed.View;
        else if (message is AcceptLosses accept) Accept(accept);
        else base.OnReceive(message);
    }

    protected override void OnStep()
    {
        var refills = new Refills(_view, settings.Bucket, engine.Gaps);
        _last = refills.Incomplete.FirstOrDefault(p => p > _last && refills.PeersOf(p).All(_view.IsHealthy), -1);
        // Anti-entropy and the store log their failures, and the next pass tries again.
        if (_last >= 0) Await(RefillAsync(refills, _view, _last, Context.System), OnStep, _ => OnStep());
        else if (!refills.MayCloseAll) Rest();
        else Await(engine.CloseGapAsync(KeyRange.All.First, KeyRange.All.Last, refills.Gaps.Generation), Rest, _ => Rest());
    }

    private void Accept(AcceptLosses request)
    {
        var (system, sender, accepted) = (Context.System, Sender, new LossesAccepted(losses.UpToN.Count));
        Await(losses.ClearAsync(), () => Reply(accepted), e => Reply(new AdminRefused(e.GetBaseException().Message)));

        void Reply(IWireMessage response)
        {
            ChangeLog.Add(system, Log, sender, request, response);
            sender.Tell(response);
        }
    }

    private async Task RefillAsync(Refills refills, ClusterView view, int partition, ActorSystem system)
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
        // Before the gap closes, so that no crash leaves the partition looking complete.
        if (refills.LostUpToN(partition, complete) is > 0 and var n)
        {
            await losses.AddAsync(partition, n);
            Log.Warning(
                "partition {0}: no complete replica was left, so buckets with N <= {1} may lack writes", partition, n);
        }
        await engine.CloseGapAsync(first, last, refills.Gaps.Generation);
    }
}
