using Dynamo.Client.Bulk;

namespace Dynamo.Client.Tests;

public sealed class ConcurrentlyTests
{
    [Fact]
    public async Task A_failure_starts_no_more_actions_and_is_thrown_after_the_running_ones()
    {
        TaskCompletionSource[] actions = [new(), new(), new()];
        var started = new List<int>();
        var all = Concurrently.ForEachAsync([0, 1, 2], limit: 2, i =>
        {
            started.Add(i);
            return actions[i].Task;
        }, default);
        actions[1].SetException(new IOException("broken"));
        Assert.False(all.IsCompleted);
        actions[0].SetException(new IOException("broken too"));
        await Assert.ThrowsAsync<IOException>(() => all);
        Assert.Equal([0, 1], started);
    }

    [Fact]
    public async Task Results_come_as_they_end_and_a_consumer_that_stops_cancels_the_rest()
    {
        TaskCompletionSource<int>[] actions = [new(), new(), new()];
        var tokens = new List<CancellationToken>();
        var first = Concurrently.SelectAsync(AsyncEnumerable.Range(0, 3), limit: 2, (i, token) =>
        {
            tokens.Add(token);
            return actions[i].Task.WaitAsync(token);
        }, default).FirstAsync();
        actions[1].SetResult(1);
        Assert.Equal(1, await first);
        Assert.Equal([true, true], tokens.Select(token => token.IsCancellationRequested));
    }
}
