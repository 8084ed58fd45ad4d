namespace Dynamo.Remoting.Tests;

public sealed class InFlightBudgetTests
{
    private const long MiB = 1 << 20;
    private static readonly TimeSpan Long = TimeSpan.FromHours(1);
    private readonly Clock _clock = new();
    private readonly InFlightBudget _budget;

    public InFlightBudgetTests() => _budget = new InFlightBudget(_clock) { Limit = 64 * MiB };

    [Fact]
    public async Task Large_leases_wait_in_order_from_half_the_limit_and_small_ones_pass()
    {
        var running = Fill();
        var (first, second) = (Reserve(_budget.Open(), 8 * MiB), Reserve(_budget.Open(), MiB));
        running[0].Release(MiB);
        Assert.False(first.IsCompleted || second.IsCompleted || _budget.Open().TryPrefetch(MiB));
        Assert.True(await Reserve(_budget.Open(), InFlightBudget.SmallBytes));

        running[0].Dispose();
        running[1].Dispose();
        Assert.True(await first && await second);
    }

    [Fact]
    public async Task A_waiter_gives_up_at_its_timeout_or_when_it_is_disposed()
    {
        Fill();
        var (late, gone) = (_budget.Open(), _budget.Open());
        Task<bool>[] waits = [late.ReserveAsync(MiB, TimeSpan.FromSeconds(1)).AsTask(), Reserve(gone, MiB)];
        gone.Dispose();
        Pass(TimeSpan.FromSeconds(1));

        Assert.DoesNotContain(true, await Task.WhenAll(waits));
        Assert.Equal((32 * MiB, 1), (_budget.Used, _budget.Refused));
    }

    [Fact]
    public void A_frame_that_no_actor_takes_stops_counting()
    {
        using var frame = new QueuedFrame(_budget, (int)MiB, _clock);
        Assert.Equal(MiB, _budget.Used);

        _clock.LastTimer!(null);

        Assert.Equal(0, _budget.Used);
    }

    [Fact]
    public void Slow_peers_are_evicted_only_for_a_waiter_and_the_oldest_keep_a_quarter()
    {
        var slow = Fill();
        foreach (var lease in slow)
        {
            lease.AwaitPeer(lease.Dispose);
            Pass(InFlightBudget.SlowAfter);
        }
        Assert.Equal(0, _budget.Evicted);

        var waiting = Reserve(_budget.Open(), MiB);
        Pass(TimeSpan.FromSeconds(1));

        Assert.True(waiting.IsCompleted);
        Assert.Equal([8 * MiB, 8 * MiB, 0, 0], slow.Select(lease => lease.Bytes));
        Assert.Equal([false, false, true, true], slow.Select(lease => lease.IsEvicted));
    }

    [Theory]
    [InlineData(InFlightBudget.ProgressBytes, 0)]
    [InlineData(1000, 2)]
    public void Peers_that_make_enough_progress_are_not_evicted(int bytesPerSecond, int evicted)
    {
        var leases = Fill();
        foreach (var lease in leases) lease.AwaitPeer(lease.Dispose);
        _ = Reserve(_budget.Open(), MiB);

        for (var second = 0; second < 10; second++)
        {
            Pass(TimeSpan.FromSeconds(1));
            foreach (var lease in leases) lease.Progressed(bytesPerSecond);
        }

        Assert.Equal(evicted, _budget.Evicted);
    }

    [Fact]
    public void Small_slow_peers_that_fill_the_budget_are_evicted_after_a_refusal()
    {
        for (var lease = _budget.Open(); lease.TryAdmit(InFlightBudget.SmallBytes); lease = _budget.Open())
            lease.AwaitPeer(lease.Dispose);
        Assert.Equal(_budget.Limit, _budget.Used);

        Pass(InFlightBudget.SlowAfter);

        Assert.Equal(_budget.Limit / 4, _budget.Used);
    }

    [Fact]
    public void Leases_that_hold_bytes_while_they_wait_for_more_never_deadlock()
    {
        var random = new Random(1);
        for (var round = 0; round < 200; round++)
        {
            var requests = Enumerable.Range(0, 30).Select(_ => (Lease: _budget.Open(), Step: Task.FromResult(true), Left: 3)).ToList();
            while (requests.Count > 0)
            {
                var ready = Enumerable.Range(0, requests.Count).Where(i => requests[i].Step.IsCompleted).ToArray();
                Assert.NotEmpty(ready);
                var next = ready[random.Next(ready.Length)];
                var (lease, _, left) = requests[next];
                if (left > 0) requests[next] = (lease, Reserve(lease, random.NextInt64(1L << random.Next(10, 28))), left - 1);
                else
                {
                    lease.Dispose();
                    requests.RemoveAt(next);
                }
            }
            Assert.Equal(0, _budget.Used);
        }
    }

    private static Task<bool> Reserve(InFlightBudget.Lease lease, long bytes) => lease.ReserveAsync(bytes, Long).AsTask();

    private InFlightBudget.Lease[] Fill()
    {
        InFlightBudget.Lease[] leases = [_budget.Open(), _budget.Open(), _budget.Open(), _budget.Open()];
        Assert.All(leases, lease => Assert.True(Reserve(lease, 8 * MiB).IsCompleted));
        return leases;
    }

    private void Pass(TimeSpan time)
    {
        _clock.Now += time;
        _budget.Sweep();
    }

    private sealed class Clock : TimeProvider
    {
        public TimeSpan Now { get; set; }

        public TimerCallback? LastTimer { get; private set; }

        public override long TimestampFrequency => TimeSpan.TicksPerSecond;

        public override long GetTimestamp() => Now.Ticks;

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            LastTimer = callback;
            return base.CreateTimer(callback, state, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        }
    }
}
