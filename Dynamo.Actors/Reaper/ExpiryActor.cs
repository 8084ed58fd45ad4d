using System.Collections.Immutable;
using Akka.Actor;
using Dynamo.Actors.Background;
using Dynamo.Actors.Membership;
using Dynamo.Actors.Settings;
using Dynamo.Actors.Storage;
using Dynamo.Core.Membership;
using Dynamo.Core.Storage;
using Dynamo.Core.Wire;

namespace Dynamo.Actors.Reaper;

/// <summary>
/// The time of the linked data centre whose clocks are furthest behind, less the monotonic clock; null: none is known. A
/// burial does not change the hash trees, so no comparison would repair one that came too early.
/// </summary>
internal sealed record RemoteTime(long? OffsetMs);

/// <summary>
/// Turns expired values into tombstones, in the order of the store's expiry queue. Each node does so by itself: the
/// tombstone keeps the dot of the value, so replicas stay equal. It is not throttled, since it must keep up with puts.
/// Linearizable keys are left to <see cref="DueRounds"/>.
/// </summary>
internal sealed class ExpiryActor(DynamoSettings settings, IStorageEngine engine) : BackgroundJob("the removal of expired values")
{
    // The writer reads each record again. It is still cached then, so a step delays puts by a few milliseconds.
    private const int StepKeys = 1000;
    private const int StepBytes = 4 << 20;

    private readonly ExpiryClock _clock = new(Context.System.Scheduler);
    private readonly DamagedRecords _damaged = new(Context.Parent);
    private readonly DueRounds _rounds = new(settings, Context.System);
    private DueKey? _cursor;
    private long? _remoteOffsetMs;

    protected override TimeSpan Interval => settings.Tombstones.Interval;

    public static Props Props(DynamoSettings settings, IStorageEngine engine) =>
        Akka.Actor.Props.Create(() => new ExpiryActor(settings, engine));

    protected override void OnReceive(object message)
    {
        if (message is ViewChanged changed) OnView(changed);
        else if (message is RemoteTime remote) _remoteOffsetMs = remote.OffsetMs;
        else base.OnReceive(message);
    }

    protected override void OnStep()
    {
        // After a failure, the pass restarts.
        (var after, _cursor) = (_cursor, null);
        Await(BuryAsync(after), next =>
        {
            _cursor = next;
            if (next is null) Succeeded();
            Continue(next is null ? Interval : TimeSpan.Zero);
        });
    }

    private void OnView(ViewChanged changed)
    {
        _clock.Use(changed);
        _rounds.View = changed.View;
    }

    // Only the part before the first await runs in the actor's turn, and only that part uses its state.
    private async Task<DueKey?> BuryAsync(DueKey? after)
    {
        if (_clock.BurialCutoffMs(settings.Clock.MaxSkew) is not { } cutoffMs) return null;
        cutoffMs = Math.Min(cutoffMs, (_remoteOffsetMs + (long)Now.TotalMilliseconds) ?? cutoffMs);
        if (after is null) _rounds.BeginPass(cutoffMs);
        var due = engine.ScanDue(DueKind.Expiry, cutoffMs, after, StepKeys);
        var linearizable = new List<DueKey>();
        var (burials, room) = (ImmutableArray.CreateBuilder<Mutation>(), new ByteBudget(StepBytes));
        foreach (var entry in engine.Preloading(due, entry => new(new RecordKey(entry.Key))))
        {
            var key = new RecordKey(entry.Key);
            var record = _damaged.TryRead(engine, key);
            if (!room.TryTake(record?.EncodedBytes ?? 0)) break;
            if (_rounds.View.State.IsLinearizable(entry.Key.Bucket)) linearizable.Add(entry);
            else if (record is not null) burials.Add(new BuryExpired(key, cutoffMs));
            after = entry;
        }
        var rounds = _rounds.RunAsync(linearizable, cutoffMs);
        if (burials.Count > 0) await engine.WriteAsync(burials.DrainToImmutable());
        await rounds;
        return due.Count == 0 || (due.Count < StepKeys && after == due[^1]) ? null : after;
    }
}
