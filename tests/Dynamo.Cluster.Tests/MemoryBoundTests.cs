using System.Diagnostics;
using Dynamo.Client;
using Xunit.Abstractions;

namespace Dynamo.Cluster.Tests;

[Collection(Crowd.Nodes)]
public sealed class MemoryBoundTests(ITestOutputHelper output)
{
    private const int BudgetMiB = 512;

    // The hash trees are checkpointed after 1,000,000 changes.
    private const int Keys = 1_150_000;

    private const int CachedValueBytes = 8 << 10, LargeValueBytes = 1_000_000;
    private const int Clients = 32, LargeValuesPerClient = 32;

    [Fact]
    public async Task A_node_stays_within_its_budget_across_a_checkpoint_of_two_tree_layers()
    {
        using var dynamo = new Cli();
        // The kernel refuses private memory beyond the budget. It counts whole thread stacks, used or not, so they are
        // small here. The heap limit is the one that .NET sets in a container, and the node derives its budget from it.
        var up = await dynamo.PasteAsync($"""
            ulimit -d {BudgetMiB << 10} -s 512
            export DOTNET_GCHeapHardLimit={(BudgetMiB << 20) / 4 * 3:x}
            '{dynamo.Program}' up --nodes 1 --detach --port {Cli.FreePorts(1)} --set dynamo.bucket.n=2
            """);
        Assert.True(up.Status == 0, up.Errors);
        Assert.Equal(0, (await dynamo.RunAsync("admin", "bucket", "single", "--n", "1", "--timeout", "30s")).Status);
        Assert.Matches(
            $"Max data size +{BudgetMiB << 20} ", await File.ReadAllTextAsync($"/proc/{dynamo.Processes()[0]}/limits"));
        await using var client = await Cli.ConnectAsync(await dynamo.AddressesAsync());
        var (value, next) = (new byte[300], 0);

        await Task.WhenAll(Enumerable.Range(0, 256).Select(_ => Task.Run(async () =>
        {
            while (Interlocked.Increment(ref next) is var key && key <= Keys)
            {
                await client.PutAsync($"{key}", value, DynamoContext.None);
                // Reads fill the block cache.
                if (key % 16 == 0) await client.GetAsync($"{key / 2}");
                if (key % 100_000 == 0) output.WriteLine($"{key} keys: peak RSS {PeakMiB(dynamo)} MiB");
            }
        })));

        Assert.InRange(PeakMiB(dynamo), BudgetMiB / 2, BudgetMiB);
    }

    // A node warns that it can exceed a budget below 512 MiB.
    [Theory]
    [InlineData(128, 384, false)]
    [InlineData(128, 384, true)]
    [InlineData(512, 512, false)]
    [InlineData(512, 512, true)]
    [InlineData(2048, 2048, false)]
    [InlineData(2048, 2048, true)]
    public async Task A_node_with_full_caches_stays_within_its_budget_while_many_clients_send_large_values(
        int budgetMiB, int maxMiB, bool hasHeapLimit)
    {
        using var dynamo = new Cli();
        var heapLimit = hasHeapLimit ? $"DOTNET_GCHeapHardLimit={((long)budgetMiB << 20) / 4 * 3:x}" : "";
        var up = await dynamo.PasteAsync($"""
            {heapLimit} '{dynamo.Program}' up --nodes 1 --detach --port {Cli.FreePorts(1)} \
              --set dynamo.memory={budgetMiB}MiB
            """);
        Assert.True(up.Status == 0, up.Errors);
        var contacts = await dynamo.AddressesAsync();
        var cachedKeys = (int)(((long)budgetMiB << 20) / CachedValueBytes);

        await using (var client = await Cli.ConnectAsync(contacts))
        {
            await ForEachAsync(cachedKeys, 64, key => client.PutAsync($"{key}", RandomBytes(CachedValueBytes), DynamoContext.None));
            await ForEachAsync(cachedKeys, 64, key => client.GetAsync($"{key}"));
        }
        output.WriteLine($"with full caches: peak RSS {PeakMiB(dynamo)} MiB");
        Assert.InRange(PeakMiB(dynamo), budgetMiB / 2, maxMiB);
        var senders = Enumerable.Range(0, Clients).Select(client => SendLargeValuesAsync(contacts, client));
        var served = await Task.WhenAll(senders).WaitAsync(TimeSpan.FromMinutes(3));
        output.WriteLine($"after {served.Sum()} large values: peak RSS {PeakMiB(dynamo)} MiB, files {FileMiB(dynamo)} MiB");

        Assert.InRange(served.Sum(), Clients, int.MaxValue);
        Assert.InRange(PeakMiB(dynamo) - FileMiB(dynamo), 0, maxMiB);
        Assert.Equal(0, (await dynamo.RunAsync("get", "0", "--timeout", "30s")).Status);
    }

    /// <returns>The values that were stored and read back. The node was too busy for the others.</returns>
    private static async Task<int> SendLargeValuesAsync(IEnumerable<string> contacts, int number)
    {
        await using var client = await Cli.ConnectAsync(contacts);
        var (value, served) = (RandomBytes(LargeValueBytes), 0);
        await ForEachAsync(LargeValuesPerClient, inFlight: 16, async key =>
        {
            try
            {
                await client.PutAsync($"large-{number}-{key}", value, DynamoContext.None);
                var reads = await Task.WhenAll(Enumerable.Range(0, 2).Select(_ => client.GetAsync($"large-{number}-{key}")));
                Assert.All(reads, read => Assert.True(read.IsFound));
                Interlocked.Increment(ref served);
            }
            catch (DynamoException e) when (e.IsTransient)
            {
            }
        });
        return served;
    }

    private static Task ForEachAsync(int count, int inFlight, Func<int, Task> request) => Parallel.ForAsync(
        0, count, new ParallelOptions { MaxDegreeOfParallelism = inFlight }, (key, _) => new ValueTask(request(key)));

    private static byte[] RandomBytes(int count)
    {
        var bytes = new byte[count];
        Random.Shared.NextBytes(bytes);
        return bytes;
    }

    // The program's own files. The kernel drops their pages before a container runs out of memory.
    private static long FileMiB(Cli dynamo)
    {
        var status = File.ReadLines($"/proc/{dynamo.Processes()[0]}/status");
        var line = status.Single(line => line.StartsWith("RssFile:", StringComparison.Ordinal));
        return long.Parse(line["RssFile:".Length..^"kB".Length]) >> 10;
    }

    private static long PeakMiB(Cli dynamo)
    {
        using var node = Process.GetProcessById(dynamo.Processes()[0]);
        return node.PeakWorkingSet64 >> 20;
    }
}
