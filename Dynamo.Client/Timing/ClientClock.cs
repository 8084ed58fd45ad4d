using System.Diagnostics;
using System.Runtime.CompilerServices;
using Akka.Actor;
using Akka.Dispatch;
using Akka.Util;
using Dynamo.Client.Proxy;
using Dynamo.Protocol;

namespace Dynamo.Client.Timing;

/// <summary>
/// Time, jitter and thread switches for the code above a client. They come from the client's actor system, so that
/// the simulation can run that code in virtual time.
/// </summary>
/// <param name="system">Null: real time and the thread pool, for mocks of the client.</param>
/// <param name="closed">Ends all pauses, because a terminated scheduler never would.</param>
internal sealed class ClientClock(ActorSystem? system, CancellationToken closed = default)
{
    public static readonly ClientClock Real = new(null);

    /// <summary>A random number from 0 up to 1.</summary>
    public static double Jitter => ThreadLocalRandom.Current.NextDouble();

    /// <summary>Monotonic.</summary>
    public TimeSpan Now => system?.Scheduler.MonotonicClock ?? Stopwatch.GetElapsedTime(0);

    /// <summary>The wall clock, for times that other processes read.</summary>
    public DateTimeOffset UtcNow => system?.Scheduler.Now ?? DateTimeOffset.UtcNow;

    /// <exception cref="ObjectDisposedException">The client was closed.</exception>
    public async Task PauseAsync(TimeSpan time, CancellationToken cancellation)
    {
        var hasPassed = await TryPauseAsync(time, cancellation).ConfigureAwait(false);
        cancellation.ThrowIfCancellationRequested();
        ObjectDisposedException.ThrowIf(!hasPassed, typeof(DynamoClient));
    }

    /// <returns>False: the pause was cancelled, or the client was closed.</returns>
    public async Task<bool> TryPauseAsync(TimeSpan time, CancellationToken cancellation)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation, closed);
        var pause = system?.Pause(time, stop.Token) ?? Task.Delay(time, stop.Token);
        await pause.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return !pause.IsCanceled;
    }

    /// <summary>Await this to leave the thread that completes the client's calls, before code that may block.</summary>
    /// <param name="caller">Continues on this thread if it still waits, and otherwise on the pool.</param>
    public ThreadSwitch Yield(BlockedCaller? caller = null) => new(system?.Dispatchers.DefaultGlobalDispatcher, caller);

    internal readonly struct ThreadSwitch(MessageDispatcher? dispatcher, BlockedCaller? caller) : INotifyCompletion
    {
        public bool IsCompleted => false;

        public ThreadSwitch GetAwaiter() => this;

        public void GetResult()
        {
        }

        public void OnCompleted(Action continuation)
        {
            if (caller?.TryPost(continuation) == true) return;
            if (dispatcher is not null) dispatcher.Schedule(continuation);
            else ThreadPool.QueueUserWorkItem(run => run(), continuation, preferLocal: false);
        }
    }
}
