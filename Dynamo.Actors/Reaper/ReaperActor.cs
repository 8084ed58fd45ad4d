using System.Collections.Immutable;
using Akka.Actor;
using Akka.Event;
using Dynamo.Actors.Background;
using Dynamo.Actors.Membership;
using Dynamo.Actors.Settings;
using Dynamo.Actors.Storage;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Core.Tombstones;
using Dynamo.Core.Wire;
using Dynamo.Protocol;

namespace Dynamo.Actors.Reaper;

/// <summary>
/// Removes tombstones for good, by the rules of <see cref="Reaping"/>, once they have stood unchanged for longer than
/// any request lives. A pass works through the store's tombstone queue without a pause, to keep up with deletes.
/// </summary>
public sealed class ReaperActor : UntypedActor, IWithTimers
{
    private const string Work = "the removal of tombstones";
    private readonly DynamoSettings _settings;
    private readonly IStorageEngine _engine;
    private readonly BackgroundPace _pace;
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly BackgroundFailures _failures = new(Context.GetLogger());
    private readonly DamagedRecords _damaged = new(Context.Parent);
    private GracePeriod _grace;
    private ClusterView _view;
    private Reaping _reaping;
    private DueKey? _cursor;
    private long _removed;
    private TimeSpan _nextLogAt;

    public ReaperActor(DynamoSettings settings, IStorageEngine engine, BackgroundPace pace)
    {
        _settings = settings;
        _engine = engine;
        _pace = pace;
        _grace = new GracePeriod(settings.Tombstones.Grace);
        _view = new ClusterView(settings.Node.Id, ClusterState.Empty, []);
        _reaping = new Reaping(_view, settings.Bucket);
    }

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(DynamoSettings settings, IStorageEngine engine, BackgroundPace pace) =>
        Akka.Actor.Props.Create(() => new ReaperActor(settings, engine, pace));

    protected override void PreStart() => Wait();

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case ViewChanged changed: OnView(changed.View); break;
            case Step: OnStep(); break;
            case Asked asked: OnAsked(asked); break;
            case Reaped reaped: OnReaped(reaped); break;
            default: Unhandled(message); break;
        }
    }

    private void Wait() => Timers.StartSingleTimer("step", Step.Instance, _pace.Stretch(_settings.Tombstones.Interval));

    private void OnView(ClusterView view)
    {
        _view = view;
        _reaping = new Reaping(view, _settings.Bucket);
    }

    private void OnStep()
    {
        // Messages that waited for an unreachable member get a whole grace period to arrive after its return.
        if (!_reaping.IsPossible) _grace = new GracePeriod(_settings.Tombstones.Grace);
        try
        {
            var due = _reaping.IsPossible ? NextDue() : null;
            if (due is null) Wait();
            else if (due.Count == 0) Continue();
            else Ask(due);
        }
        catch (StoreException e)
        {
            _failures.Note(Work, e);
            Wait();
        }
    }

    private void Continue()
    {
        if (_cursor is null) Wait();
        else Self.Tell(Step.Instance);
    }

    /// <summary>This node's share of the next page of the queue. The cursor is null after the last page.</summary>
    private List<StoredRecord> NextDue()
    {
        var aged = _grace.Advance(Context.System.Scheduler.MonotonicClock, _engine.LastCommit);
        // Each primary has the tombstone, and only the first removes it.
        var (start, max) = (_cursor, _settings.Tombstones.Batch * _settings.Bucket.Quorum.N);
        var page = _engine.ScanDue(DueKind.Tombstone, aged, start, max);
        var (due, room) = (new List<StoredRecord>(), new ByteBudget(_settings.Limits.BatchBytes, _settings.Tombstones.Batch));
        foreach (var entry in page)
        {
            if (_reaping.IsFirstPrimary(entry.Key) && _damaged.TryRead(_engine, new RecordKey(entry.Key)) is { } record)
            {
                if (!room.TryTake(RecordSizes.Of(entry.Key, record.Versions))) break;
                due.Add(new StoredRecord(entry.Key, record));
            }
            _cursor = entry;
        }
        if (page.Count == 0 || (page.Count < max && _cursor == page[^1])) _cursor = null;
        if (due.Count == 0) return due;

        // A record that was rewritten before it was read has left this part of the queue.
        var unchanged = _engine.ScanDue(DueKind.Tombstone, aged, start, max).Select(entry => entry.Key).ToHashSet();
        return due.FindAll(stored => unchanged.Contains(stored.Key) && stored.Record.Versions.IsDeleted);
    }

    private void Ask(List<StoredRecord> due)
    {
        var members = _reaping.Witnesses.ToArray();
        var keys = due.Select(d => d.Key).ToImmutableArray();
        var asks = members.Select(m => NodePaths.Of(Context.System, m.Id, m.Address, NodePaths.Replica).Ask<KeyStates>(new KeyStatesRequest(keys), _settings.Request.Timeout));
        Task.WhenAll(asks).PipeTo(
            Self,
            success: states => new Asked(due, members.Select(m => m.Id).Zip(states).ToDictionary(s => s.First, s => s.Second)),
            failure: e => new Asked(due, null, e));
    }

    private void OnAsked(Asked asked)
    {
        if (asked.Failure is { } failure) _failures.Note(Work, failure);
        if (asked.States is not { } states || states.Values.Any(s => s.States.Length != asked.Due.Count) || !_reaping.IsPossible)
        {
            Wait();
            return;
        }
        var agreed = new List<StoredRecord>();
        for (var i = 0; i < asked.Due.Count; i++)
        {
            var (place, stored) = (i, asked.Due[i]);
            var digest = stored.Record.Digest(stored.Key);
            var answers = states.ToDictionary(s => s.Key, s => new HeldKey(s.Value.States[place].Digest, s.Value.States[place].HasHint));
            if (_reaping.IsAgreed(stored.Key, digest, answers)) agreed.Add(stored);
        }
        // Tombstones that the replicas disagree on wait for a repair; asking faster would not help.
        if (agreed.Count == 0) Wait();
        else Reap(agreed);
    }

    private void Reap(List<StoredRecord> agreed)
    {
        var byNode = new Dictionary<NodeId, List<KeySet>>();
        foreach (var (key, record) in agreed)
            foreach (var primary in _reaping.Primaries(key))
            {
                if (!byNode.TryGetValue(primary, out var items)) byNode[primary] = items = [];
                items.Add(new KeySet(key, record.Versions));
            }
        var asks = byNode.Select(n => NodePaths.Of(Context.System, n.Key, _view.AddressOf(n.Key)!.Value, NodePaths.Replica)
            .Ask<WriteAnswers>(new ReapBatch([.. n.Value]), _settings.Request.Timeout));
        Task.WhenAll(asks).PipeTo(
            Self,
            success: answers => new Reaped(agreed.Count, answers.Any(a => a.Outcomes.Contains(WriteOutcome.Refused)) ? new StoreException("a primary refused it") : null),
            failure: e => new Reaped(agreed.Count, e));
    }

    private void OnReaped(Reaped reaped)
    {
        if (reaped.Failure is { } failure)
        {
            _failures.Note(Work, failure);
            Wait();
            return;
        }
        _failures.Note(Work, cause: null);
        _removed += reaped.Keys;
        if (Context.System.Scheduler.MonotonicClock is var now && now >= _nextLogAt)
        {
            _log.Info("removed {0} tombstones that all primaries held", _removed);
            (_removed, _nextLogAt) = (0, now + TimeSpan.FromMinutes(1));
        }
        Continue();
    }

    private sealed record Step
    {
        public static readonly Step Instance = new();
    }

    private sealed record Asked(List<StoredRecord> Due, Dictionary<NodeId, KeyStates>? States, Exception? Failure = null);

    private sealed record Reaped(int Keys, Exception? Failure);
}
