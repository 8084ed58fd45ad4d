using Akka.Actor;
using Akka.Event;
using Dynamo.Actors.Background;
using Dynamo.Actors.Membership;
using Dynamo.Actors.Settings;
using Dynamo.Actors.Storage;
using Dynamo.Core.Membership;
using Dynamo.Core.Storage;
using Dynamo.Core.Transfers;
using Dynamo.Protocol;

namespace Dynamo.Actors.Transfers;

/// <summary>
/// Completes changes of N: runs this node's <see cref="Backfill"/>, then polls the peers until they have run theirs.
/// </summary>
internal sealed class BackfillActor : UntypedActor, IWithTimers
{
    /// <summary>Starts a node's status warning until its backfill is done. Peers match it: never reword it.</summary>
    public const string CopyingPrefix = "backfilling ";

    private const string Job = "the backfill after a change of N";
    private static readonly TimeSpan PagePause = TimeSpan.FromMilliseconds(20);
    private readonly DynamoSettings _settings;
    private readonly BackgroundPace _pace;
    private readonly Backfill _backfill;
    private readonly OwnerCopies _copies;
    private readonly BackgroundFailures _failures = new(Context.GetLogger());
    private ulong _stateHash;
    private bool _isRunning;

    public BackfillActor(DynamoSettings settings, IStorageEngine engine, BackgroundPace pace)
    {
        (_settings, _pace) = (settings, pace);
        var damaged = new DamagedRecords(Context.Parent);
        var holdings = new Holdings(engine, damaged, settings.Limits.BatchBytes);
        _backfill = new Backfill(new(settings.Node.Id, ClusterState.Empty, []), settings.Bucket, holdings.PageOf);
        _copies = new OwnerCopies(settings, engine, damaged, pace, Context.System);
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private ClusterView View => _backfill.View;

    public static Props Props(DynamoSettings settings, IStorageEngine engine, BackgroundPace pace) =>
        Akka.Actor.Props.Create(() => new BackfillActor(settings, engine, pace));

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case ViewChanged changed:
                _stateHash = changed.StateHash;
                _backfill.ViewChanged(changed.View);
                if (!_isRunning) OnStep();
                break;
            case Step: OnStep(); break;
            case Compared(var page, var differing):
                Pipe(page, _copies.SendAsync(differing, View), missing =>
                    new Sent(page, missing.All(keys => keys.IsEmpty) ? null : "keys were refused or are unreadable"));
                break;
            case Sent sent: OnSent(sent); break;
            case Polled polled:
                if (polled.AreAllDone) Context.Parent.Tell(new ResizesCompleted(polled.StateHash));
                StepAfter(_settings.Transfers.RetryInterval);
                break;
            default: Unhandled(message); break;
        }
    }

    private void OnStep()
    {
        _isRunning = !View.Resizes.IsEmpty;
        if (!_isRunning) return;
        if (NextPage() is { } page)
            Pipe(page, _copies.CompareAsync(page.Parts, View), differing => new Compared(page, differing));
        else if (_backfill.IsDone) Poll(_stateHash);
        else StepAfter(_settings.Transfers.RetryInterval);
    }

    private Backfill.Page? NextPage()
    {
        try
        {
            return _backfill.Next();
        }
        catch (StoreException e)
        {
            _failures.Note(Job, e.Message);
            return null;
        }
    }

    private void OnSent(Sent sent)
    {
        _failures.Note(Job, sent.Failure);
        if (sent.Failure is null) sent.Page.Proved();
        var pause = sent.Failure is null ? _pace.Stretch(PagePause) : _settings.Transfers.RetryInterval;
        StepAfter(pause + _copies.TakePause());
    }

    private void Poll(ulong hash)
    {
        Context.Parent.Tell(new Backfilled(hash));
        AreDoneAsync([.. _backfill.Peers], View, hash, Context.System)
            .PipeTo(Self, success: areDone => new Polled(hash, areDone), failure: _ => new Polled(hash, false));
    }

    // An equal hash shows that the peer knows of the same changes.
    private async Task<bool> AreDoneAsync(Member[] peers, ClusterView view, ulong hash, ActorSystem system)
    {
        if (!peers.All(peer => view.IsHealthy(peer.Id))) return false;
        foreach (var node in peers.Select(peer => NodePaths.Of(system, peer.Address)))
        {
            var status = await node.Ask<NodeStatus>(StatusRequest.Instance, _settings.Request.Timeout);
            var isCopying = status.Warnings.Any(text => text.StartsWith(CopyingPrefix, StringComparison.Ordinal));
            if (status.StateHash != hash || isCopying) return false;
        }
        return true;
    }

    private void Pipe<T>(Backfill.Page page, Task<T> work, Func<T, object> success) =>
        work.PipeTo(Self, success: success, failure: e => new Sent(page, e.GetBaseException().Message));

    private void StepAfter(TimeSpan pause) => Timers.StartSingleTimer(nameof(Step), new Step(), pause);

    private sealed record Step;

    private sealed record Compared(Backfill.Page Page, OwnersPart[] Differing);

    private sealed record Sent(Backfill.Page Page, string? Failure);

    private sealed record Polled(ulong StateHash, bool AreAllDone);
}
