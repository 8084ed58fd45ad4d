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
                if (key % 100_000 == 0) output.WriteLine($"{key} keys: peak RSS {PeakMiB()} MiB");
            }
        })));

        Assert.InRange(PeakMiB(), BudgetMiB / 2, BudgetMiB);

        long PeakMiB()
        {
            using var node = Process.GetProcessById(dynamo.Processes()[0]);
            return node.PeakWorkingSet64 >> 20;
        }
    }
}
