using System.Collections.Concurrent;
using Dynamo.Client.Proxy;
using Dynamo.Protocol;
using Dynamo.Tests.Support;

namespace Dynamo.Client.Tests;

public sealed class FeedReadGateTests
{
    [Fact]
    public async Task A_quiet_party_waits_for_one_read_of_a_flood()
    {
        var gate = new FeedReadGate();
        var started = new ConcurrentQueue<string>();
        var (stuck, released) = (new TaskCompletionSource<IWireMessage?>(), new TaskCompletionSource<IWireMessage?>());
        Task<IWireMessage?> ReadAsync(string party, TaskCompletionSource<IWireMessage?> response) => gate.RunAsync(party, () =>
        {
            started.Enqueue(party);
            return response.Task;
        }, CancellationToken.None);

        // One of the two places stays taken, so the reads start one after the other.
        _ = ReadAsync("loud", stuck);
        Task[] reads = [.. Enumerable.Range(0, 5).Select(_ => ReadAsync("loud", released)), ReadAsync("quiet", released)];
        released.SetResult(new ClientBatch([]));
        await Task.WhenAll(reads).WaitAsync(Given.Long);

        Assert.Equal(["loud", "loud", "loud", "quiet", "loud", "loud", "loud"], started);
    }
}
