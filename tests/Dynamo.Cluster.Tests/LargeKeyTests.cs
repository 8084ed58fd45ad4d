using System.Diagnostics;
using System.Text.Json;
using Dynamo.Client;
using Dynamo.Client.Admin;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;
using Xunit.Abstractions;

namespace Dynamo.Cluster.Tests;

/// <summary>A key whose siblings together outgrow one message, as a user meets it: the built programs.</summary>
[Collection(Crowd.Clusters)]
public sealed class LargeKeyTests(ITestOutputHelper output) : IDisposable
{
    // With four puts each, their siblings are larger than the 4 MiB of a message.
    private const int Nodes = 4;
    private const int PutsPerNode = 4;
    private const int ValueBytes = 300_000;
    // A third of the usual limits: the test is not about the time that large values take.
    private static readonly string[] Limits =
    [
        "--set", "akka.remote.dot-netty.tcp.maximum-frame-size=5MiB", "--set", "dynamo.limits.record-bytes=1250KiB",
    ];
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(1);
    private readonly Cli _dynamo = new();

    public void Dispose() => _dynamo.Dispose();

    [Fact]
    public async Task It_is_found_with_every_sibling_and_a_put_with_its_context_replaces_them()
    {
        await DoneAsync(["up", "--nodes", $"{Nodes}", "--detach", "--port", Cli.FreePorts(Nodes).ToString(), .. Limits]);
        await DoneAsync("down");
        foreach (var (name, address) in NamesAndAddresses()) await PutAloneAsync(name, address);

        await DoneAsync("up", "--detach");
        await Waiting.UntilAsync(async () =>
        {
            // Nodes that have just started may not be ready in time to read so much.
            var outcome = await _dynamo.RunAsync("get", "k", "--json", "--timeout", "20s");
            output.WriteLine($"get: exit status {outcome.Status} {outcome.Errors}");
            if (outcome.Status != 0) return false;
            using var got = JsonDocument.Parse(outcome.Output);
            var siblings = got.RootElement.GetProperty("siblings").GetInt32();
            output.WriteLine($"{siblings} siblings");
            return siblings == Nodes * PutsPerNode && got.RootElement.GetProperty("context").GetString() is not null;
        }, Limit, "a get with every sibling");
        await DoneAsync("put", "k", "one", "--timeout", "20s");
        Assert.Equal("one\n", (await DoneAsync("get", "k", "--timeout", "20s")).Output);
        await DoneAsync("delete", "k", "--timeout", "20s");
        Assert.Equal(1, (await _dynamo.RunAsync("get", "k", "--timeout", "20s")).Status);
        await Waiting.UntilAsync(
            async () => (await _dynamo.RunAsync("admin", "verify")).Status == 0, Limit, "equal replicas");
    }

    private (string Name, string Address)[] NamesAndAddresses()
    {
        using var cluster = JsonDocument.Parse(File.ReadAllText(Path.Combine(_dynamo.Folder, ".dynamo", "cluster.json")));
        return [.. cluster.RootElement.GetProperty("nodes").EnumerateArray().Select(n => (n.GetProperty("name").GetString()!, n.GetProperty("address").GetString()!))];
    }

    private async Task PutAloneAsync(string name, string address)
    {
        using var host = Process.Start(new ProcessStartInfo(Programs.Host, ["--config", Path.Combine(_dynamo.Folder, ".dynamo", $"{name}.conf")])
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            UseShellExecute = false,
        })!;
        try
        {
            await using var dynamo = await Cli.ConnectAsync(address);
            await UntilRoleIsFinalAsync(NodeAddress.Parse(address));
            // A put may be stored without an answer in time, so the node takes as many as it may hold.
            await Waiting.UntilAsync(async () =>
            {
                try
                {
                    await dynamo.PutAsync("k", new byte[ValueBytes], DynamoContext.None, new RequestSettings(W: 1, Timeout: TimeSpan.FromSeconds(5)));
                    return false;
                }
                catch (DynamoBadRequestException e) when (e.Message.Contains("dynamo.limits.record-bytes", StringComparison.Ordinal))
                {
                    return true;
                }
                catch (Exception e) when (e is DynamoUnavailableException or DynamoQuorumException)
                {
                    return false;
                }
            }, Limit, $"a full record on {name}");
        }
        finally
        {
            host.Kill();
            await host.WaitForExitAsync();
        }
    }

    // The size limit applies to each record, and a fallback has one record for each primary that it has replaced.
    // It may switch to another primary until it has marked them all as down.
    private static async Task UntilRoleIsFinalAsync(NodeAddress node)
    {
        await using var admin = DynamoAdmin.Open();
        await Waiting.UntilAsync(async () =>
        {
            var cluster = await admin.ClusterAsync(node, Limit);
            var primaries = cluster.Ring.Owners(StorageKey.Of("k").Token.PartitionOf(cluster.Ring.PartitionCount));
            return primaries.Contains(cluster.Node) || primaries.All(cluster.Unreachable.Contains);
        }, Limit, "the fallback marks every primary as down");
    }

    private async Task<Outcome> DoneAsync(params string[] arguments)
    {
        var outcome = await _dynamo.RunAsync(arguments);
        Assert.True(outcome.Status == 0, $"{string.Join(' ', arguments)}: {outcome.Errors}");
        return outcome;
    }
}
