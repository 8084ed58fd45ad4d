using Akka.Actor;
using Dynamo.Actors.Background;
using Dynamo.Actors.Membership;
using Dynamo.Actors.Settings;
using Dynamo.Actors.Telemetry;
using Dynamo.Core.Membership;
using Dynamo.Core.Replicas;
using Dynamo.Core.Storage;
using Dynamo.Protocol;

namespace Dynamo.Actors.Transfers;

/// <summary>
/// Keeps the store's record of gaps and losses true: reports it to peers, finds out whether the store is an old copy, and
/// closes the gaps that need no refill. <see cref="TransferActor"/> runs the refills.
/// </summary>
internal sealed class CompletenessActor(DynamoSettings settings, IStorageEngine engine, LossRecord losses, RollbackWatch rollbacks)
    : BackgroundJob("the check of the store's gaps")
{
    private ClusterView _view = new(settings.Node.Id, ClusterState.Empty, []);

    protected override TimeSpan Interval => settings.Transfers.RetryInterval;

    public static Props Props(DynamoSettings settings, IStorageEngine engine, LossRecord losses, RollbackWatch rollbacks) =>
        Akka.Actor.Props.Create(() => new CompletenessActor(settings, engine, losses, rollbacks));

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case ViewChanged changed:
                var isFirst = _view.Ring.IsNone;
                _view = changed.View;
                if (isFirst) SendNotes();
                break;
            case GapsRequest: Sender.Tell(new GapsReport(engine.Store, engine.Gaps, !losses.UpToN.IsEmpty)); break;
            case CommitNote note: Sender.Tell(rollbacks.Remember(note)); break;
            case AcceptLosses accept: Accept(accept); break;
            default: base.OnReceive(message); break;
        }
    }

    protected override void OnStep()
    {
        SendNotes();
        var gaps = engine.Gaps;
        if (!new Completeness(_view, settings.Bucket, gaps).MayCloseAll) Rest();
        else Await(engine.CloseGapAsync(KeyRange.All.First, KeyRange.All.Last, gaps.Generation), Rest, _ => Rest());
    }

    // The next step repeats a note that got no response.
    private void SendNotes()
    {
        foreach (var (peer, note) in rollbacks.DueNotes(_view))
        {
            var keeper = NodePaths.Of(Context.System, peer, _view.AddressOf(peer)!.Value, NodePaths.Refill);
            Await(keeper.Ask<CommitNoted>(note, settings.Request.Timeout), noted => rollbacks.Noted(peer, note, noted), _ => { });
        }
    }

    private void Accept(AcceptLosses request)
    {
        var (system, sender, accepted) = (Context.System, Sender, new LossesAccepted(losses.UpToN.Count));
        var closed = _view.State.Site.Close(MarkKind.Fill, MarkStage.Lost);
        var seedings = closed == _view.State.Site ? Task.CompletedTask
            : NodePaths.GossiperAt(system, _view.AddressOf(_view.Self)!.Value)
                .Ask<ChangeState>(new ChangeState(state => state.With(closed)), settings.Request.Timeout);
        Await(
            Task.WhenAll(losses.ClearAsync(), seedings), () => Reply(accepted),
            e => Reply(new AdminRefused(e.GetBaseException().Message)));

        void Reply(IWireMessage response)
        {
            ChangeLog.Add(system, Log, sender, request, response);
            sender.Tell(response);
        }
    }
}
