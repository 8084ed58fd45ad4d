using System.Collections.Immutable;
using Akka.Actor;
using Dynamo.Actors.Background;
using Dynamo.Actors.Membership;
using Dynamo.Actors.Storage;
using Dynamo.Core.Identity;
using Dynamo.Core.Membership;
using Dynamo.Core.Replicas;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Core.Versioning;

namespace Dynamo.Actors.Disasters;

/// <summary>By bucket, the number of this store's linearizable keys that have more than one value.</summary>
internal sealed record TwoWinnersCounted(ImmutableSortedDictionary<string, int> Keys);

/// <summary>
/// Counts the linearizable keys that two clusters have both written. It works only once a <see cref="ForeignDisk"/> has
/// joined. The disk's records spread for an unknown time, so the count is repeated, with pauses that double.
/// </summary>
internal sealed class TwoWinnersActor(IStorageEngine engine, BackgroundPace pace)
    : BackgroundJob("the count of keys with two winners")
{
    private const int StepKeys = 100;

    // The pause after a pass is at least so many times as long as the pass.
    private const int MinPauseInPasses = 10;

    private static readonly ImmutableSortedDictionary<string, int> NoKeys =
        ImmutableSortedDictionary.Create<string, int>(StringComparer.Ordinal);

    private readonly DamagedRecords _damaged = new(Context.Parent);
    private ClusterState _state = ClusterState.Empty;
    private long _joins;

    // The pass that runs, if it has buckets left.
    private Queue<string> _buckets = [];
    private StorageKey? _after;
    private ImmutableSortedDictionary<string, int> _found = NoKeys;

    private TimeSpan _passBeganAt;
    private TimeSpan _passEndedAt;

    // The last time at which a disk joined, a store was refilling, or a pass found a key.
    private TimeSpan _unsettledAt;

    protected override TimeSpan Interval => TimeSpan.FromSeconds(5);

    private bool IsPassDue => _joins > 0
        && Now - _passEndedAt >= _passEndedAt - _unsettledAt
        && Now - _passEndedAt >= (_passEndedAt - _passBeganAt) * MinPauseInPasses;

    public static Props Props(IStorageEngine engine, BackgroundPace pace) =>
        Akka.Actor.Props.Create(() => new TwoWinnersActor(engine, pace));

    protected override void OnReceive(object message)
    {
        if (message is ViewChanged changed) _state = changed.View.State;
        else base.OnReceive(message);
    }

    protected override void OnStep()
    {
        var joins = ForeignDisk.JoinsOf(_state);
        if (joins != _joins || _state.RingMembers.Any(node => PossibleLoss.IsReplaced(_state, node))) _unsettledAt = Now;
        _joins = joins;
        if (_buckets.Count == 0 && !IsPassDue)
        {
            Rest();
            return;
        }
        if (_buckets.Count == 0) BeginPass();
        var pause = _buckets.TryPeek(out var bucket) ? CountPage(bucket) : TimeSpan.Zero;
        if (_buckets.Count > 0) Continue(pause);
        else EndPass();
    }

    private void BeginPass()
    {
        _buckets = new(_state.AllLinearizable().Order(StringComparer.Ordinal));
        _found = NoKeys;
        _passBeganAt = Now;
    }

    /// <returns>The pause before the next page.</returns>
    private TimeSpan CountPage(string bucket)
    {
        var nowMs = Context.System.Scheduler.Now.ToUnixTimeMilliseconds();
        var page = engine.ListKeys(KeyRange.All with { After = _after }, StorageKey.EncodedStart(bucket, []), StepKeys);
        var count = page.Count(key => key.IsLive(nowMs) && HasTwoValues(key.Key, nowMs));
        if (count > 0) _found = _found.SetItem(bucket, _found.GetValueOrDefault(bucket) + count);
        _after = page.Count == StepKeys ? page[^1].Key : null;
        if (_after is null) _buckets.Dequeue();
        return pace.Charge(page.Count, page.Sum(key => (long)key.Bytes), Now);
    }

    private bool HasTwoValues(StorageKey key, long nowMs) =>
        _damaged.TryRead(engine, new RecordKey(key))?.Versions.Committed().Siblings.Count(value => value.IsLive(nowMs)) > 1;

    private void EndPass()
    {
        _passEndedAt = Now;
        if (!_found.IsEmpty) _unsettledAt = Now;
        Context.Parent.Tell(new TwoWinnersCounted(_found));
        Succeeded();
        Rest();
    }
}
