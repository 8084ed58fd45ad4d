using Akka.Actor;
using Akka.Event;
using Dynamo.Core.Storage;

namespace Dynamo.Actors.Background;

/// <summary>
/// An actor that works in steps, one at a time. Each step ends in <see cref="Continue"/>, <see cref="Rest"/> or
/// <see cref="Await{T}"/>. A failed step is logged once, and retried after a rest.
/// </summary>
/// <param name="work">Names the job in the log.</param>
internal abstract class BackgroundJob(string work) : UntypedActor, IWithTimers
{
    public ITimerScheduler Timers { get; set; } = null!;

    protected ILoggingAdapter Log { get; } = Context.GetLogger();

    protected static TimeSpan Now => Context.System.Scheduler.MonotonicClock;

    /// <summary>The length of a rest.</summary>
    protected abstract TimeSpan Interval { get; }

    private protected BackgroundFailures Failures { get; } = new(Context.GetLogger());

    protected abstract void OnStep();

    protected override void PreStart() => Rest();

    protected override void OnReceive(object message)
    {
        try
        {
            if (message is MoveRateRaised) EndPause();
            else if (message is not Turn turn) Unhandled(message);
            // A turn from before a restart would start a second loop.
            else if (turn.Job == this) turn.Run();
        }
        catch (StoreException e)
        {
            Fail(e);
        }
    }

    protected void Rest() => Continue(Interval);

    protected void Continue(TimeSpan pause = default)
    {
        if (pause > TimeSpan.Zero) Timers.StartSingleTimer(nameof(Turn), new Turn(this, OnStep), pause);
        else Self.Tell(new Turn(this, OnStep));
    }

    /// <summary>Resumes the step in a later turn of the actor. Other messages are handled meanwhile.</summary>
    /// <param name="failed">Null: log the failure and rest.</param>
    protected void Await<T>(Task<T> task, Action<T> done, Action<Exception>? failed = null) => task.PipeTo(
        Self, success: result => new Turn(this, () => done(result)), failure: e => new Turn(this, () => (failed ?? Fail)(e)));

    /// <inheritdoc cref="Await{T}"/>
    protected void Await(Task task, Action done, Action<Exception>? failed = null) =>
        task.PipeTo(Self, success: () => new Turn(this, done), failure: e => new Turn(this, () => (failed ?? Fail)(e)));

    /// <summary>The next failure is logged even if its cause was logged before.</summary>
    protected void Succeeded() => Failures.Note(work, cause: null);

    private void EndPause()
    {
        if (!Timers.IsTimerActive(nameof(Turn))) return;
        Timers.Cancel(nameof(Turn));
        Continue();
    }

    private void Fail(Exception failure)
    {
        Failures.Note(work, failure);
        Rest();
    }

    private sealed record Turn(BackgroundJob Job, Action Run) : INoSerializationVerificationNeeded;
}
