using System.Collections.Immutable;
using Akka.Actor;
using Akka.Event;
using Dynamo.Actors.Background;
using Dynamo.Actors.Membership;
using Dynamo.Actors.Settings;
using Dynamo.Actors.Storage;
using Dynamo.Core.Storage;
using Dynamo.Core.Wire;

namespace Dynamo.Actors.Reaper;

/// <summary>
/// Turns expired values into tombstones, in the order of the store's expiry queue. Each node does so by itself: the
/// tombstone keeps the dot of the value, so replicas stay equal. It is not throttled, since it must keep up with puts.
/// </summary>
internal sealed class ExpiryActor(DynamoSettings settings, IStorageEngine engine) : UntypedActor, IWithTimers
{
    private const string Work = "the removal of expired values";

    // The writer reads each record again. It is still cached then, so a step delays puts by a few milliseconds.
    private const int StepKeys = 1000;
    private const int StepBytes = 4 << 20;

    private readonly ExpiryClock _clock = new(Context.System.Scheduler);
    private readonly BackgroundFailures _failures = new(Context.GetLogger());
    private readonly DamagedRecords _damaged = new(Context.Parent);

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(DynamoSettings settings, IStorageEngine engine) =>
        Akka.Actor.Props.Create(() => new ExpiryActor(settings, engine));

    protected override void PreStart() => Rest();

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case ViewChanged changed: _clock.Use(changed); break;
            case Step step: BuryAsync(step.After).PipeTo(Self); break;
            case PassEnded:
                _failures.Note(Work, cause: null);
                Rest();
                break;
            case Status.Failure failed:
                _failures.Note(Work, failed.Cause);
                Rest();
                break;
            default: Unhandled(message); break;
        }
    }

    private void Rest() => Timers.StartSingleTimer("step", new Step(null), settings.Tombstones.Interval);

    // Only the part before the await runs in the actor's turn, and only that part uses its state.
    private async Task<object> BuryAsync(DueKey? after)
    {
        if (_clock.BurialCutoffMs(settings.Clock.MaxSkew) is not { } cutoffMs) return new PassEnded();
        var due = engine.ScanDue(DueKind.Expiry, cutoffMs, after, StepKeys);
        var (burials, room) = (ImmutableArray.CreateBuilder<Mutation>(), new ByteBudget(StepBytes));
        foreach (var entry in due)
        {
            var key = new RecordKey(entry.Key);
            var record = _damaged.TryRead(engine, key);
            if (!room.TryTake(record?.EncodedBytes ?? 0)) break;
            if (record is not null) burials.Add(new BuryExpired(key, cutoffMs));
            after = entry;
        }
        if (burials.Count > 0) await engine.WriteAsync(burials.DrainToImmutable());
        return due.Count == 0 || (due.Count < StepKeys && after == due[^1]) ? new PassEnded() : new Step(after);
    }

    private sealed record Step(DueKey? After);

    private sealed record PassEnded;
}
