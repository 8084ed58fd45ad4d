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
public sealed class ReaperActor(DynamoSettings settings, IStorageEngine engine, BackgroundPace pace)
    : BackgroundJob("the removal of tombstones")
{
    private readonly DamagedRecords _damaged = new(Context.Parent);
    private GracePeriod _grace = new(settings.Tombstones.Grace);
    private ClusterView _view = new(settings.Node.Id, ClusterState.Empty, []);
    private Reaping _reaping = new(new(settings.Node.Id, ClusterState.Empty, []), settings.Bucket);
    private DueKey? _cursor;
    private long _removed;
    private TimeSpan _nextLogAt;

    protected override TimeSpan Interval => pace.Stretch(settings.Tombstones.Interval);

    public static Props Props(DynamoSettings settings, IStorageEngine engine, BackgroundPace pace) =>
        Akka.Actor.Props.Create(() => new ReaperActor(settings, engine, pace));

    protected override void OnReceive(object message)
    {
        if (message is ViewChanged changed) (_view, _reaping) = (changed.View, new Reaping(changed.View, settings.Bucket));
        else base.OnReceive(message);
    }

    protected override void OnStep()
    {
        if (!_reaping.IsPossible)
        {
            // Messages that waited for an unreachable member get a whole grace period to arrive after its return.
            _grace = new GracePeriod(settings.Tombstones.Grace);
            Rest();
        }
        else if (NextDue() is [_, ..] due) Ask(due);
        else NextPage();
    }

    private void NextPage() => Continue(_cursor is null ? Interval : TimeSpan.Zero);

    /// <summary>This node's share of the next page of the queue. The cursor is null after the last page.</summary>
    private List<StoredRecord> NextDue()
    {
        var aged = _grace.Advance(Now, engine.LastCommit);
        // Each primary has the tombstone, and only the first removes it.
        var (start, max) = (_cursor, settings.Tombstones.Batch * settings.Bucket.Quorum.N);
        var page = engine.ScanDue(DueKind.Tombstone, aged, start, max);
        var (due, room) = (new List<StoredRecord>(), new ByteBudget(settings.Limits.BatchBytes, settings.Tombstones.Batch));
        foreach (var entry in page)
        {
            if (_reaping.IsFirstPrimary(entry.Key) && _damaged.TryRead(engine, new RecordKey(entry.Key)) is { } record)
            {
                if (!room.TryTake(RecordSizes.Of(entry.Key, record.Versions))) break;
                due.Add(new StoredRecord(entry.Key, record));
            }
            _cursor = entry;
        }
        if (page.Count == 0 || (page.Count < max && _cursor == page[^1])) _cursor = null;
        if (due.Count == 0) return due;

        // A record that was rewritten before it was read has left this part of the queue.
        var unchanged = engine.ScanDue(DueKind.Tombstone, aged, start, max).Select(entry => entry.Key).ToHashSet();
        return due.FindAll(stored => unchanged.Contains(stored.Key) && stored.Record.Versions.IsDeleted);
    }

    private void Ask(List<StoredRecord> due)
    {
        var members = _reaping.Witnesses.ToArray();
        var keys = due.Select(d => d.Key).ToImmutableArray();
        var asks = members.Select(m => NodePaths.Of(Context.System, m.Id, m.Address, NodePaths.Replica).Ask<KeyStates>(new KeyStatesRequest(keys), settings.Request.Timeout));
        Await(Task.WhenAll(asks), states => OnStates(due, members.Select(m => m.Id).Zip(states).ToDictionary()));
    }

    private void OnStates(List<StoredRecord> due, Dictionary<NodeId, KeyStates> states)
    {
        if (states.Values.Any(s => s.States.Length != due.Count) || !_reaping.IsPossible)
        {
            Rest();
            return;
        }
        var agreed = new List<StoredRecord>();
        for (var i = 0; i < due.Count; i++)
        {
            var (place, stored) = (i, due[i]);
            var digest = stored.Record.Digest(stored.Key);
            var answers = states.ToDictionary(s => s.Key, s => new HeldKey(s.Value.States[place].Digest, s.Value.States[place].HasHint));
            if (_reaping.IsAgreed(stored.Key, digest, answers)) agreed.Add(stored);
        }
        // Tombstones that the replicas disagree on wait for a repair; asking faster would not help.
        if (agreed.Count == 0) Rest();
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
            .Ask<WriteAnswers>(new ReapBatch([.. n.Value]), settings.Request.Timeout));
        Await(Task.WhenAll(asks), answers => OnReaped(agreed.Count, answers));
    }

    private void OnReaped(int keys, WriteAnswers[] answers)
    {
        if (answers.Any(a => a.Outcomes.Contains(WriteOutcome.Refused))) throw new StoreException("a primary refused it");
        Succeeded();
        _removed += keys;
        if (Now >= _nextLogAt)
        {
            Log.Info("removed {0} tombstones that all primaries held", _removed);
            (_removed, _nextLogAt) = (0, Now + TimeSpan.FromMinutes(1));
        }
        NextPage();
    }
}
