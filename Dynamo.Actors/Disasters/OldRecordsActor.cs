using Akka.Actor;
using Dynamo.Actors.Background;
using Dynamo.Actors.Membership;
using Dynamo.Actors.Settings;
using Dynamo.Actors.Storage;
using Dynamo.Actors.Telemetry;
using Dynamo.Core.Buckets;
using Dynamo.Core.Gossip;
using Dynamo.Core.Losses;
using Dynamo.Core.Membership;
using Dynamo.Core.Replicas;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Protocol;

namespace Dynamo.Actors.Disasters;

/// <summary>
/// Counts, restores and discards set-aside records for an operator, and tells the cluster whether they include
/// <see cref="OnlyCopies"/>. Its steps find the records' buckets, once a loss makes that matter.
/// </summary>
internal sealed class OldRecordsActor(DynamoSettings settings, IStorageEngine engine, LossRecord losses, BackgroundPace pace)
    : BackgroundJob("the scan of the set-aside records")
{
    private static readonly TimeSpan PagePause = TimeSpan.FromMilliseconds(5);
    private readonly SetAsideRecords _records = new(engine, new DamagedRecords(Context.Parent));
    private readonly ExpiryClock _clock = new(Context.System.Scheduler);

    // Records are set aside only while this actor is stopped, so one scan finds all buckets.
    private readonly HashSet<string> _buckets = [];
    private StorageKey? _scannedUpTo;
    private bool _isScanned;
    private ClusterView _view = new(settings.Node.Id, ClusterState.Empty, []);

    protected override TimeSpan Interval => settings.Transfers.RetryInterval;

    private int AtRiskUpToN => engine.SetAside == 0 ? 0 : OnlyCopies.UpToN(
        _view.State, _view.Self, settings.Bucket, new Completeness(_view, settings.Bucket, engine.Gaps) { Losses = losses.UpToN });

    public static Props Props(DynamoSettings settings, IStorageEngine engine, LossRecord losses, BackgroundPace pace) =>
        Akka.Actor.Props.Create(() => new OldRecordsActor(settings, engine, losses, pace));

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case ViewChanged changed:
                _view = changed.View;
                _clock.Use(changed);
                Report();
                break;
            case SetAsideOrder or SetAsideQuery when _view.Ring.IsNone:
                Sender.Tell(new AdminRefused("the node is starting"));
                break;
            case SetAsideOrder { Restores: true } order when _view.State.IsLinearizable(order.Bucket):
                Sender.Tell(new AdminRefused(
                    $"bucket {order.Bucket} is linearizable, and takes old records only from a backup or salvage"));
                break;
            case SetAsideOrder order: Run(order, _view.State, Sender); break;
            case SetAsideQuery query:
                new SetAsideSurvey(_records, _view, settings, Context.System).CountAsync(query, _clock.NowMs)
                    .PipeTo(Sender, failure: Refusal);
                break;
            case ChangeState: break;
            default: base.OnReceive(message); break;
        }
    }

    protected override void OnStep()
    {
        if (engine.SetAside == 0 || _isScanned) return;
        if (AtRiskUpToN is 0 or QuorumRules.MaxN)
        {
            Rest();
            return;
        }
        (var page, _scannedUpTo) = _records.Read(bucket: "", _scannedUpTo);
        _buckets.UnionWith(page.Select(held => held.Key.Bucket));
        _isScanned = _scannedUpTo is null;
        Continue(pace.Stretch(PagePause));
    }

    private static AdminRefused Refusal(Exception failure) => new(failure.GetBaseException().Message);

    /// <param name="bucket">Empty: in any bucket.</param>
    private bool MayHoldOnlyCopies(string bucket)
    {
        var upToN = AtRiskUpToN;
        return upToN > 0 && (bucket == "" ? !_isScanned || _buckets.Any(IsAtRisk) : IsAtRisk(bucket));

        bool IsAtRisk(string name) =>
            (!_isScanned || _buckets.Contains(name)) && _view.State.OptionsOf(name, settings.Bucket).Quorum.N <= upToN;
    }

    private void Report()
    {
        var (self, hasAny, hasSetAside) = (_view.Self, MayHoldOnlyCopies(bucket: ""), engine.SetAside > 0);
        if (!ReferenceEquals(Reported(_view.State), _view.State)) Context.Parent.Tell(new ChangeState(Reported));

        ClusterState Reported(ClusterState state) => OnlyCopies.Report(state, self, hasAny, hasSetAside);
    }

    private void Run(SetAsideOrder order, ClusterState state, IActorRef sender)
    {
        var refusal = order is { Restores: false } and not ForcedDiscard && MayHoldOnlyCopies(order.Bucket)
            ? new AdminRefused(OnlyCopies.Refusal(_view.Self)) : null;
        if (order.After is null) ChangeLog.Add(Context.System, Log, sender, order, (IWireMessage?)refusal ?? order);
        if (refusal is not null) sender.Tell(refusal);
        else Await(_records.RunAsync(order, ModeOf, MayRestore), Done, e => sender.Tell(Refusal(e)));

        ConflictMode ModeOf(StorageKey key) => state.ModeOf(key, settings.Bucket);

        // An old value would appear beside the one that a round has chosen.
        bool MayRestore(StorageKey key) => state.LinearizabilityOf(key.Bucket) == Linearizability.Off;

        void Done(SetAsidePage page)
        {
            if (page.Last is null) _buckets.Remove(order.Bucket);
            Report();
            sender.Tell(page);
        }
    }
}
