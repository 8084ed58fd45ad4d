using Dynamo.Client;
using Dynamo.Core.Membership;

namespace Dynamo.Cluster.Tests;

[Collection(Crowd.Clusters)]
public sealed class StoreCommandsTests : IDisposable
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(1);
    private readonly Cli _dynamo = new();

    public void Dispose() => _dynamo.Dispose();

    [Fact]
    public async Task The_table_of_buckets_has_the_empty_ones_with_options_and_not_the_entries_of_indexes()
    {
        var up = await _dynamo.RunAsync("up", "--nodes", "1", "-d", "--engine", "memory", "--port", $"{Cli.FreePorts(1)}");
        Assert.True(up.Status == 0, up.Errors);
        await AdminAsync("bucket", "names", "--linearizable", "on");
        await AdminAsync("bucket", "orders", "--protected", "on");
        await AdminAsync("index", "users", "city", "--path", "city");
        await Waiting.UntilAsync(async () => (await AdminAsync("buckets", "--json")).Contains("indexes."), Limit);

        var table = await AdminAsync("buckets");

        Assert.Matches(@"(?s)names\W+\d\W+0\W.*linearizable.*orders.*users.*the entries of indexes take", table);
        Assert.DoesNotContain("indexes.", table);
        Assert.Matches("""\{"bucket":"indexes\..*"indexEntries":true\}""", await AdminAsync("buckets", "--json"));
    }

    [Fact]
    public async Task A_bucket_dropped_while_a_node_is_down_stays_dropped_and_compaction_returns_its_space()
    {
        var up = await _dynamo.RunAsync(
            "up", "--nodes", "3", "--detach", "--port", $"{Cli.FreePorts(3)}", "--set", "dynamo.tombstones.grace=2s");
        Assert.True(up.Status == 0, up.Errors);
        var contacts = (await _dynamo.AddressesAsync()).Select(NodeAddress.Parse);
        await using var client = await Cli.ConnectAsync(new DynamoClientOptions { Contacts = [.. contacts] });
        for (var i = 0; i < 51; i++)
        {
            var value = System.Security.Cryptography.RandomNumberGenerator.GetBytes(20_000);
            await client.PutAsync(new DynamoKey($"{i}", i == 0 ? "kept" : "logs"), value, DynamoContext.None, new RequestSettings(W: 3));
        }
        Assert.Contains("""{"bucket":"logs","n":3,"keys":50,"bytes":100""", await AdminAsync("buckets", "--json"));
        Assert.Contains("""{"node":"n3","bytesPerSecond":5242880}""", await AdminAsync("rate", "5MiB", "--json"));
        Assert.Equal(2, (await _dynamo.RunAsync("admin", "rate", "fast")).Status);
        Assert.Equal(2, (await _dynamo.RunAsync("admin", "drop-bucket", "logs")).Status);

        Cli.Signal(_dynamo.Processes()[2], "KILL");
        await Waiting.UntilAsync(
            async () => (await _dynamo.RunAsync("admin", "drop-bucket", "logs", "--yes")).Errors.Contains("not reached: n3"), Limit);
        await Waiting.UntilAsync(async () => (await _dynamo.RunAsync("up", "--detach")).Status == 0, Limit);
        await Waiting.UntilAsync(async () => !(await AdminAsync("buckets")).Contains("logs"), Limit);

        Assert.Equal("kept\n", (await _dynamo.RunAsync("list", "--buckets", "--r", "3", "--timeout", "30s")).Output);
        Assert.Matches("""^\{"node":"n3","bytesBefore":\d{7},"bytesAfter":[1-4]?\d{5}\}$""", await AdminAsync("compact", "n3", "--json"));
        Assert.Contains("""{"node":"n3","partitions":0}""", await AdminAsync("accept-losses", "--json"), StringComparison.Ordinal);
    }

    private async Task<string> AdminAsync(params string[] words)
    {
        var outcome = await _dynamo.RunAsync(["admin", .. words, "--timeout", "30s"]);
        Assert.True(outcome.Status == 0, outcome.Errors);
        return outcome.Output;
    }
}
