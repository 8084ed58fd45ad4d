using Akka.Actor;
using Dynamo.Remoting;

namespace Dynamo.Protocol;

/// <summary>
/// Asks and pauses timed by the actor system's own scheduler. Akka.NET's <c>Ask</c> counts wall time on a timer of its own and continues on the thread
/// pool. Here the scheduler keeps the timeout, so that it works in virtual time too, and a continuation runs where the answer arrives: it must be short
/// (<c>PipeTo</c> is). Code outside actors uses <see cref="AskFromOutside"/>.
/// </summary>
internal static class Asking
{
    /// <summary>Sends a message with a temporary actor as its sender; the first answer to that completes the task.</summary>
    /// <param name="timeout">More than zero.</param>
    /// <returns>Fails with <see cref="AskTimeoutException"/> without an answer in time, with <see cref="ArgumentException"/> for one of another type.</returns>
    public static Task<T> Ask<T>(this IActorRef target, object message, TimeSpan timeout, CancellationToken cancellation = default) =>
        target.AskWhile<T>(message, timeout, keepsWaiting: null, cancellation);

    /// <summary>As <see cref="Ask"/>, but the timeout starts again for as long as a condition holds.</summary>
    internal static Task<T> AskWhile<T>(
        this IActorRef target, object message, TimeSpan timeout, Func<bool>? keepsWaiting, CancellationToken cancellation)
    {
        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(timeout, TimeSpan.Zero);
        var answer = new TaskCompletionSource<T>();
        var system = ActorInternals.SystemOf(target);
        // The scheduler keeps a cancelled timer until it is due, so the timer must not keep the response alive.
        var open = answer;
        var timer = StartTimer(system, timeout, OnTimeout, cancellation);
        if (timer is null) return Task.FromCanceled<T>(cancellation);
        var canceling = cancellation.CanBeCanceled ? cancellation.Register(() => open?.TrySetCanceled(cancellation)) : default;
        answer.Task.ContinueWith(
            _ =>
            {
                open = null;
                timer.Cancel();
                canceling.Unregister();
            },
            CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);
        if (message is StoreRequest request && StoreFence.Of(system).Stamp is { } stamp) message = request with { Stamp = stamp };
        ActorInternals.Request(target, message, ReplyAddresses.Of(system).NextPath(), answer);
        return answer.Task;

        void OnTimeout()
        {
            if (open is not null && keepsWaiting?.Invoke() == true) StartTimer(system, timeout, OnTimeout, cancellation);
            else open?.TrySetException(NoAnswer(target, timeout));
        }
    }

    /// <summary>For an ask whose timeout is no failure. Its continuations run where those of the ask would.</summary>
    /// <returns>Null: no response came in time.</returns>
    public static Task<T?> OrNullOnTimeout<T>(this Task<T> ask)
        where T : class
    {
        var response = new TaskCompletionSource<T?>();
        ask.ContinueWith(
            ended =>
            {
                if (ended.Exception?.InnerException is AskTimeoutException) response.SetResult(null);
                else response.SetFromTask(ended!);
            },
            CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);
        return response.Task;
    }

    /// <summary>What an ask fails with when no answer came in time.</summary>
    public static AskTimeoutException NoAnswer(IActorRef target, TimeSpan timeout) => new($"no answer from {target.Path} within {timeout.TotalSeconds:0.###}s");

    /// <summary>As <see cref="Ask"/>, for code outside actors: it continues on the system's default dispatcher, where it may take its time.</summary>
    public static Task<T> AskFromOutside<T>(
        this ActorSystem system, IActorRef target, object message, TimeSpan timeout, CancellationToken cancellation = default) =>
        system.Outside(target.Ask<T>(message, timeout, cancellation));

    /// <summary>Moves the continuations of an ask to the system's default dispatcher.</summary>
    internal static Task<T> Outside<T>(this ActorSystem system, Task<T> ask)
    {
        var outside = new TaskCompletionSource<T>();
        ask.ContinueWith(
            answer => system.Dispatchers.DefaultGlobalDispatcher.Schedule(() => outside.SetFromTask(answer)),
            CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);
        return outside.Task;
    }

    /// <summary>A pause timed by the system's scheduler, for code outside actors, which continues on the system's default dispatcher.</summary>
    public static Task Pause(this ActorSystem system, TimeSpan time, CancellationToken cancellation = default)
    {
        var over = new TaskCompletionSource();
        var timer = StartTimer(
            system, time, () => system.Dispatchers.DefaultGlobalDispatcher.Schedule(() => over.TrySetResult()), cancellation);
        if (timer is null) return Task.FromCanceled(cancellation);
        if (!cancellation.CanBeCanceled) return over.Task;
        var canceling = cancellation.Register(() =>
        {
            timer.Cancel();
            over.TrySetCanceled(cancellation);
        });
        over.Task.ContinueWith(_ => canceling.Unregister(), CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);
        return over.Task;
    }

    /// <summary>An owner cancels its calls and then terminates the system, but a call may be past its last check.</summary>
    /// <returns>Null: the system has terminated, and the call is cancelled.</returns>
    private static ICancelable? StartTimer(ActorSystem system, TimeSpan delay, Action action, CancellationToken cancellation)
    {
        try
        {
            return system.Scheduler.Advanced.ScheduleOnceCancelable(delay, action);
        }
        catch (SchedulerException e)
        {
            return cancellation.IsCancellationRequested
                ? null : throw new ObjectDisposedException($"the actor system {system.Name} has terminated", e);
        }
    }
}
