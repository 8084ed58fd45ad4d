using Akka.Actor;
using Dynamo.Actors.Background;
using Dynamo.Actors.Membership;
using Dynamo.Actors.Settings;
using Dynamo.Actors.Telemetry;
using Dynamo.Core.Losses;
using Dynamo.Core.Membership;
using Dynamo.Core.Replicas;
using Dynamo.Core.Storage;
using Dynamo.Protocol;

namespace Dynamo.Actors.Disasters;

/// <summary>
/// Keeps the store's record of gaps and losses true: reports it to peers, finds out whether the store is an old copy, and
/// closes the gaps that need no refill. <c>TransferActor</c> runs the refills.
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
            case ChangeState: break;
            default: base.OnReceive(message); break;
        }
    }

    protected override void OnStep()
    {
        SendNotes();
        if (!ReferenceEquals(losses.Into(_view.State), _view.State)) Context.Parent.Tell(new ChangeState(losses.Into));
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
        // The store's record goes first, or the next step would gossip it again.
        var (clearing, self) = (losses.ClearAsync(), _view.Self);
        var change = new ChangeState(state =>
            PossibleLoss.Accept(LostPartitions.Accept(state, self)).With(state.Site.Close(MarkKind.Fill, MarkStage.Lost)));
        Await(
            Task.WhenAll(clearing, Context.Parent.Ask<ChangeState>(change, settings.Request.Timeout)), () => Reply(accepted),
            e => Reply(new AdminRefused(e.GetBaseException().Message)));

        void Reply(IWireMessage response)
        {
            ChangeLog.Add(system, Log, sender, request, response);
            sender.Tell(response);
        }
    }
}
