namespace Dynamo.Backup.Tests;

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
}
