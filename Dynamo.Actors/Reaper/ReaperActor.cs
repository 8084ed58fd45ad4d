using System.Collections.Immutable;
using Akka.Actor;
using Akka.Event;
using Dynamo.Actors.Background;
using Dynamo.Actors.Membership;
using Dynamo.Actors.Settings;
using Dynamo.Actors.Storage;
using Dynamo.Core.Membership;
using Dynamo.Core.Replicas;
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
internal sealed class ReaperActor(DynamoSettings settings, IStorageEngine engine, BackgroundPace pace)
    : BackgroundJob("the removal of tombstones")
{
    private readonly DamagedRecords _damaged = new(Context.Parent);
    private readonly FeedRetention _retention = new(engine);
    private readonly ExpiryClock _clock = new(Context.System.Scheduler);
    private GracePeriod _grace = new(settings.Tombstones.Grace);
    private ClusterView _view = new(settings.Node.Id, ClusterState.Empty, []);
    private DueKey? _cursor;

    // The bucket whose own queue the pass has reached; null: the common queue, which comes first.
    private string? _bucket;
    private TombstoneRound? _round;
    private long _reapableUpTo;
    private long _removed;
    private TimeSpan _nextLogAt;

    protected override TimeSpan Interval => pace.Stretch(settings.Tombstones.Interval);

    private TombstoneRound Round => _round ??= new(settings, Context.System, _view);

    private bool MayReap => Round.Rules.IsVouched || Round.Rules.IsPossible;

    public static Props Props(DynamoSettings settings, IStorageEngine engine, BackgroundPace pace) =>
        Akka.Actor.Props.Create(() => new ReaperActor(settings, engine, pace));

    protected override void OnReceive(object message)
    {
        if (message is ViewChanged changed) OnView(changed);
        else if (message is FeedsAged aged) _retention.Use(aged);
        else base.OnReceive(message);
    }

    protected override void OnStep()
    {
        // Messages that waited for an unreachable member get a whole grace period to arrive after its return.
        if (!Round.Rules.IsPossible) _grace = new GracePeriod(settings.Tombstones.Grace);
        if (!MayReap) Rest();
        else if (NextDue() is [_, ..] due) Witness([.. due.Select(stored => new KeySet(stored.Key, stored.Record.Versions))]);
        else NextPage();
    }

    private void OnView(ViewChanged changed)
    {
        (_view, _reapableUpTo, _round) = (changed.View, changed.ReapableUpTo, null);
        _retention.Use(_view.State);
        _clock.Use(changed);
    }

    private void NextPage()
    {
        _bucket = _cursor is not null ? _bucket
            : _view.State.BucketTable.Feeds.Select(entry => entry.Bucket)
                .FirstOrDefault(bucket => string.CompareOrdinal(bucket, _bucket) > 0);
        Continue(_cursor is null && _bucket is null ? Interval : TimeSpan.Zero);
    }

    private IReadOnlyList<DueKey> ScanQueue(long aged, DueKey? after, int max) => _bucket is null
        ? engine.ScanDue(DueKind.Tombstone, aged, after, max)
        : engine.Feeds.ScanTombstones(_bucket, Math.Min(aged, _retention.ReleasedUpTo(_bucket) ?? aged), after, max);

    // Tombstones that the replicas disagree on wait for a repair; asking faster would not help. The rest of a feed's
    // queue is younger still, so a primary that retains this page retains that too.
    private void OnNonePassed()
    {
        if (_bucket is null && _cursor is not null)
        {
            Rest();
            return;
        }
        _cursor = null;
        NextPage();
    }

    /// <summary>This node's share of the next page of the queue. The cursor is null after the last page.</summary>
    private List<StoredRecord> NextDue()
    {
        var (rules, graced) = (Round.Rules, _grace.Advance(Now, engine.LastCommit));
        var aged = rules.IsVouched ? _reapableUpTo : Math.Min(graced, _reapableUpTo);
        // Each primary has the tombstone, and only the first removes it.
        var (start, max) = (_cursor, settings.Tombstones.Batch * settings.Bucket.Quorum.N);
        var page = ScanQueue(aged, start, max);
        var (due, room) = (new List<StoredRecord>(), new ByteBudget(settings.Limits.BatchBytes, settings.Tombstones.Batch));
        bool IsMine(StorageKey key) => rules.IsFirstPrimary(key) && _view.State.Links.Reaps(settings.Cluster.Name, key.Bucket)
            && rules.WitnessesOf(key).All(_view.IsHealthy);
        foreach (var entry in engine.Preloading(page, entry => IsMine(entry.Key) ? new(new RecordKey(entry.Key)) : null))
        {
            if (IsMine(entry.Key) && _damaged.TryRead(engine, new RecordKey(entry.Key)) is { } record)
            {
                if (!room.TryTake(RecordSizes.Of(entry.Key, record.Versions))) break;
                due.Add(new StoredRecord(entry.Key, record));
            }
            _cursor = entry;
        }
        if (page.Count == 0 || (page.Count < max && _cursor == page[^1])) _cursor = null;
        if (due.Count == 0) return due;

        // A record that was rewritten before it was read has left this part of the queue.
        var unchanged = ScanQueue(aged, start, max).Select(entry => entry.Key).ToHashSet();
        var cutoffMs = _clock.BurialCutoffMs(settings.Clock.MaxSkew);
        return due.FindAll(stored =>
            unchanged.Contains(stored.Key) && Reaping.MayForget(stored.Record.Versions, cutoffMs, settings.Tombstones.Grace));
    }

    private void Witness(ImmutableArray<KeySet> due) => Filter(due, Round.WitnessAsync(due), local =>
    {
        if (_view.State.Links.Datacenters.IsEmpty) Reap(local);
        else Filter(local, AskLinksAsync(SetsPurpose.Witness, local), agreed =>
            Filter(agreed, AskLinksAsync(SetsPurpose.Reap, agreed), Reap));
    });

    private void Filter(ImmutableArray<KeySet> tombstones, Task<ImmutableArray<bool>> step, Action<ImmutableArray<KeySet>> next) =>
        Await(step, passed =>
        {
            if (!MayReap) Rest();
            else if (!passed.Contains(true)) OnNonePassed();
            else next([.. tombstones.Where((_, i) => passed[i])]);
        });

    private async Task<ImmutableArray<bool>> AskLinksAsync(SetsPurpose purpose, ImmutableArray<KeySet> tombstones) =>
        await NodePaths.LinksAt(Context.System, _view.AddressOf(_view.Self)!.Value)
            .Ask<object>(new LinkSets(purpose, tombstones), 2 * settings.Links.Timeout) is LinkResults results
                ? results.Items : [];

    private void Reap(ImmutableArray<KeySet> agreed) =>
        Await(Round.ReapAsync(agreed), isDone => OnReaped(agreed.Length, isDone));

    private void OnReaped(int keys, bool isDone)
    {
        if (!isDone) throw new StoreException("a primary refused it");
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
