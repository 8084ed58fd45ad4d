using Dynamo.Client.Timing;

namespace Dynamo.Client.Bulk;

/// <summary>Bounds concurrent operations by count and size, and consumes their results in order.</summary>
/// <remarks>The consumer may block on I/O, so it never runs on the thread that completes the client's calls.</remarks>
internal sealed class RequestWindow<T>(ClientClock clock, int maxCount, Action<T> consume)
{
    private const long MaxBytes = 8 << 20;
    private readonly Queue<(Task<T> Task, long Bytes)> _pending = new();
    private long _bytes;

    public int MaxCount { get; set; } = maxCount;

    /// <summary>Adds a running operation, and waits until there is room for another.</summary>
    public async ValueTask AddAsync(Task<T> task, long bytes)
    {
        _pending.Enqueue((task, bytes));
        _bytes += bytes;
        while (_pending.TryPeek(out var oldest)
            && (oldest.Task.IsCompleted || _pending.Count >= MaxCount || _bytes >= MaxBytes))
            await ConsumeOldestAsync().ConfigureAwait(false);
    }

    /// <summary>Consumes results as they come, until a task has ended or no operation is left.</summary>
    public async Task ConsumeUntilAsync(Task end)
    {
        while (!end.IsCompleted && _pending.TryPeek(out var oldest))
        {
            if (oldest.Task.IsCompleted)
            {
                await ConsumeOldestAsync().ConfigureAwait(false);
                continue;
            }
            await Task.WhenAny(end, oldest.Task).ConfigureAwait(false);
            await clock.Yield();
        }
    }

    public async Task DrainAsync()
    {
        while (_pending.Count > 0) await ConsumeOldestAsync().ConfigureAwait(false);
    }

    private async ValueTask ConsumeOldestAsync()
    {
        var (task, bytes) = _pending.Dequeue();
        _bytes -= bytes;
        var mustWait = !task.IsCompleted;
        var result = await task.ConfigureAwait(false);
        if (mustWait) await clock.Yield();
        consume(result);
    }
}
