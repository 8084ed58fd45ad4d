using Dynamo.Storage.RocksDb;

namespace Dynamo.Storage.Tests;

public sealed class WriteThrottleTests
{
    private const int StepMs = 5;

    [Theory]
    [InlineData(4000, 4000)]
    [InlineData(8000, 4000)] // The values compress.
    [InlineData(4000, 4800)] // Each flush is slower than its rate limit.
    public void Slow_flushes_stall_no_write_and_cost_little_throughput(int expectedMs, int flushMs)
    {
        var cycles = Run(expectedMs, fillMs: 500, [.. Enumerable.Repeat(flushMs, 10)]);

        Assert.InRange(cycles.Max(cycle => cycle.LongestWaitMs), 0, 300);
        Assert.InRange(cycles[^1].Ms, flushMs, flushMs * 1.05);
    }

    [Fact]
    public void A_disk_that_turns_slow_stalls_writes_once() =>
        Assert.Single(Run(500, fillMs: 500, [500, 3000, 3000, 100, 3000]), cycle => cycle.LongestWaitMs > 300);

    [Fact]
    public void A_long_pause_during_a_flush_is_soon_forgotten() =>
        Assert.Equal(600, Run(500, fillMs: 600, [600_000, .. Enumerable.Repeat(500, 12)])[^1].Ms);

    [Fact]
    public void Writes_that_flushes_keep_up_with_never_wait() =>
        Assert.All(Run(500, fillMs: 600, [500, 400, 550, 500]), cycle => Assert.InRange(cycle.LongestWaitMs, 0, StepMs));

    [Theory]
    [InlineData(16, 1000)]
    [InlineData(18, 2250)]
    [InlineData(30, 8250)]
    public void A_backlog_in_level_0_leaves_compactions_a_growing_share_of_the_time(int level0Files, int cycleMs)
    {
        var cycle = Run(1000, fillMs: 500, [1000, 1000, 1000], level0Files)[^1];

        Assert.InRange(cycle.Ms, cycleMs * 0.95, cycleMs * 1.05);
        Assert.InRange(cycle.LongestWaitMs, 0, 100);
    }

    // A writer fills one memtable during each flush, and RocksDB stops it when that memtable is full.
    private static (int Ms, int LongestWaitMs)[] Run(int expectedMs, int fillMs, int[] flushesMs, int level0Files = 0)
    {
        var (throttle, now) = (new WriteThrottle(TimeSpan.FromMilliseconds(expectedMs)), 0);
        return Array.ConvertAll(flushesMs, flushMs =>
        {
            var (began, wroteAt, longest) = (now, now, 0);
            for (var writtenMs = 0; writtenMs < fillMs; now += StepMs)
            {
                var (fill, isFlushing) = ((double)writtenMs / fillMs, now - began < flushMs);
                if (throttle.MustWait(fill, isFlushing, level0Files, TimeSpan.FromMilliseconds(now))) continue;
                var stallMs = (writtenMs += StepMs) < fillMs ? 0 : Math.Max(0, began + flushMs - now);
                throttle.NoteStall(TimeSpan.FromMilliseconds(stallMs));
                now += stallMs;
                (longest, wroteAt) = (Math.Max(longest, now - wroteAt), now);
            }
            return (now - began, longest);
        });
    }
}
