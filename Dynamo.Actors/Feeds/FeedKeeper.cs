using System.Collections.Immutable;
using Akka.Actor;
using Dynamo.Actors.Background;
using Dynamo.Actors.Membership;
using Dynamo.Actors.Settings;
using Dynamo.Actors.Storage;
using Dynamo.Core.Feeds;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Core.Wire;

namespace Dynamo.Actors.Feeds;

/// <summary>Makes the store's feed indexes match the cluster's feeds, and measures the ages of their commits.</summary>
/// <param name="listeners">Get <see cref="FeedsAged"/>.</param>
internal sealed class FeedKeeper(DynamoSettings settings, IStorageEngine engine, BackgroundPace pace, IActorRef[] listeners)
    : BackgroundJob("the upkeep of feed indexes")
{
    private const string SavedAges = "feed-ages";
    private const long MaxSaveIntervalMs = 60_000;
    private static readonly TimeSpan BackfillPause = TimeSpan.FromMilliseconds(5);

    private readonly ExpiryClock _clock = new(Context.System.Scheduler);
    private ClusterState _state = ClusterState.Empty;
    private ImmutableDictionary<string, FeedAges>? _ages;
    private (ulong Index, StorageKey? After) _backfill;
    private long _savedAtMs;
    private bool _isResting = true;

    protected override TimeSpan Interval => TimeSpan.FromSeconds(1);

    private static long NowMs => (long)Now.TotalMilliseconds;

    public static Props Props(DynamoSettings settings, IStorageEngine engine, BackgroundPace pace, IActorRef[] listeners) =>
        Akka.Actor.Props.Create(() => new FeedKeeper(settings, engine, pace, listeners));

    protected override void OnReceive(object message)
    {
        if (message is not ViewChanged { View.State: var state } changed)
        {
            base.OnReceive(message);
            return;
        }
        var isChanged = !state.Feeds().SequenceEqual(_state.Feeds());
        _state = state;
        _clock.Use(changed);
        // Ages of an earlier term must not release a tombstone, even while a step waits for the disk.
        if (_ages?.Any(entry => entry.Value.Term != TermOf(entry.Key)) == true) Age();
        if (isChanged && _isResting) Continue(TimeSpan.FromMilliseconds(1));
    }

    protected override void OnStep()
    {
        if (!_state.Ring.To.IsNone) Age();
        _isResting = _state.Ring.To.IsNone || !TryStartWork();
        if (_isResting) Rest();
    }

    private ulong? TermOf(string bucket) => FeedLayout.TermOf(_state, bucket, settings.Bucket);

    private void Age()
    {
        var before = _ages ?? Load();
        _ages = _state.Feeds().ToImmutableDictionary(entry => entry.Bucket, entry =>
        {
            var ages = before.GetValueOrDefault(entry.Bucket, FeedAges.None)
                .Advance(TermOf(entry.Bucket), entry.Feed.RetentionMs, NowMs, engine.LastCommit);
            return ages with { BeganMs = ages.BeganMs ?? _clock.NowMs };
        });
        if (before.IsEmpty && _ages.IsEmpty) return;
        foreach (var listener in listeners) listener.Tell(new FeedsAged(_ages));
    }

    private bool TryStartWork()
    {
        var (feeds, indexes) = (_state.Feeds().ToArray(), engine.Feeds.All);
        if (Array.Find(feeds, entry => !indexes.ContainsKey(entry.Bucket)).Bucket is { } missing)
            Await(engine.Feeds.StartAsync(missing), OnDone);
        else if (indexes.Keys.FirstOrDefault(bucket => !_state.FeedOf(bucket).IsOn) is { } surplus)
            Await(engine.Feeds.StopAsync(surplus), OnDone);
        else if (feeds.Any(entry => NowMs - _savedAtMs >= Math.Min(MaxSaveIntervalMs, entry.Feed.RetentionMs / 4))
            || _ages!.Values.Any(ages => ages.Reapable < ages.Released))
            Save(_ages!);
        else if (indexes.FirstOrDefault(index => !index.Value.IsBuilt) is ({ } unbuilt, var index))
            Backfill(unbuilt, index.Id);
        else
            return false;
        return true;
    }

    private void Backfill(string bucket, ulong index) =>
        Await(engine.Feeds.BackfillAsync(bucket, index, _backfill.Index == index ? _backfill.After : null), after =>
        {
            _backfill = (index, after);
            OnDone();
        });

    private void OnDone()
    {
        Succeeded();
        Continue(pace.Stretch(BackfillPause));
    }

    private void Save(ImmutableDictionary<string, FeedAges> saved)
    {
        var to = new ByteWriter();
        _savedAtMs = NowMs;
        // No bucket has an empty name, so this marks the format that has the begins.
        to.Text("");
        foreach (var (bucket, ages) in saved.OrderBy(entry => entry.Key, StringComparer.Ordinal))
        {
            to.Text(bucket);
            ages.Write(to, _savedAtMs);
            to.Count(ages.BeganMs!.Value);
        }
        Await(engine.SetMetaAsync(SavedAges, to.ToArray()), () =>
        {
            // A new term may have replaced the ages meanwhile.
            if (ReferenceEquals(saved, _ages))
                _ages = saved.ToImmutableDictionary(entry => entry.Key, entry => entry.Value with { Reapable = entry.Value.Released });
            OnDone();
        });
    }

    // Ages that cannot be read start again, which only retains tombstones for longer.
    private ImmutableDictionary<string, FeedAges> Load()
    {
        var (ages, hasBegins) = (ImmutableDictionary<string, FeedAges>.Empty, false);
        for (var from = new ByteReader(engine.TryGet(SavedAges, Log) ?? []); !from.AtEnd;)
        {
            if (from.Text() is not { Length: > 0 } bucket) hasBegins = true;
            else ages = ages.SetItem(bucket, FeedAges.Read(ref from, NowMs) with { BeganMs = hasBegins ? from.Count() : null });
        }
        return ages;
    }
}
