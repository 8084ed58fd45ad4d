using System.Diagnostics;
using HdrHistogram;

namespace Dynamo.Bench.Load;

/// <summary>
/// Sends so many requests a second, whether or not earlier ones are answered, as many independent users do. Latency counts from the time at which a request was due.
/// </summary>
internal sealed class OpenLoop(ITarget target, int valueBytes)
{
    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(1);
    private readonly byte[] _value = new byte[valueBytes];
    private readonly LongConcurrentHistogram _answered = ClosedLoop.NewHistogram();
    private readonly LongConcurrentHistogram _failed = ClosedLoop.NewHistogram();
    private readonly IdleKeys _idle = new();
    private string? _firstError;
    private long _open;

    public async Task<LoadResult> RunAsync(LoadOrder order)
    {
        for (var key = 0; key < Keys.CountAtRate(order.Operation); key++) _idle.Add(key);
        var clock = Stopwatch.StartNew();
        using var timer = new PeriodicTimer(Tick);
        for (var sent = 0L; clock.Elapsed.TotalSeconds < order.Seconds; await timer.WaitForNextTickAsync())
        {
            for (var due = (long)(clock.Elapsed.TotalSeconds * order.Rate); sent < due; sent++)
            {
                // No two puts of one key at a time: they would make siblings. With all keys in use, their users wait.
                if (!_idle.TryTake(out var key)) continue;
                if (order.Operation == Operation.Get) _idle.Add(key);
                _ = SendAsync(order.Operation, key, TimeSpan.FromSeconds(sent / order.Rate), clock);
            }
        }
        var (answered, time) = (_answered.TotalCount, clock.Elapsed.TotalSeconds);
        while (Volatile.Read(ref _open) > 0) await timer.WaitForNextTickAsync();
        return new LoadResult(answered, time, ClosedLoop.Percentile(_answered, 50), ClosedLoop.Percentile(_answered, 99), _answered.TotalCount, _failed.TotalCount, _firstError);
    }

    private async Task SendAsync(Operation operation, int key, TimeSpan due, Stopwatch clock)
    {
        Interlocked.Increment(ref _open);
        var failure = await target.TryAsync(operation, key, _value);
        _firstError ??= failure;
        (failure is null ? _answered : _failed).RecordValue(Math.Max(1, (long)(clock.Elapsed - due).TotalNanoseconds));
        if (operation == Operation.Put) _idle.Add(key);
        Interlocked.Decrement(ref _open);
    }

    /// <summary>Keys that no put is under way for, taken at random, as the closed loop does: taken in turn, each would have left every cache by its next put.</summary>
    private sealed class IdleKeys
    {
        private readonly List<int> _keys = [];

        public void Add(int key)
        {
            lock (_keys) _keys.Add(key);
        }

        public bool TryTake(out int key)
        {
            lock (_keys)
            {
                key = 0;
                if (_keys.Count == 0) return false;
                var at = Random.Shared.Next(_keys.Count);
                (key, _keys[at]) = (_keys[at], _keys[^1]);
                _keys.RemoveAt(_keys.Count - 1);
                return true;
            }
        }
    }
}
