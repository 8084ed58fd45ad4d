using Dynamo.Client;
using Dynamo.Client.Admin;
using Dynamo.Core.Membership;

namespace Dynamo.Cluster.Tests;

/// <summary>The built program, with a file size limit set by the system: its files cannot grow, as on a full disk.</summary>
[Collection(Crowd.Clusters)]
public sealed class FullDiskTests : IDisposable
{
    // Less than one value.
    private const int MaxFileBytes = 64 << 10;
    private readonly HostProcess _host = new();

    public void Dispose() => _host.Dispose();

    [Fact]
    public async Task On_a_full_disk_puts_fail_with_the_reason_and_gets_go_on_until_there_is_room_again()
    {
        await _host.StartAsync();
        await using var dynamo = await _host.ConnectAsync();

        const int stored = 5;
        for (var i = 0; i < stored; i++) await dynamo.PutAsync($"key-{i}", Value(i), DynamoContext.None);

        _host.LimitFiles(0);
        var failed = await Assert.ThrowsAsync<DynamoQuorumException>(
            () => dynamo.PutAsync($"key-{stored}", Value(stored), DynamoContext.None));
        Assert.Contains("node n1 could not store the write", failed.Message, StringComparison.Ordinal);
        Assert.Contains(_host.DataDir, failed.Message, StringComparison.Ordinal);
        Assert.Contains("File too large", failed.Message, StringComparison.Ordinal);
        Assert.True(failed.MayHaveTakenEffect);
        await AssertHeldAsync(dynamo, stored);
        await using var admin = DynamoAdmin.Open();
        Assert.Contains($"the disk of the store {_host.DataDir} failed", (await StatusAsync(admin)).StoreFailure, StringComparison.Ordinal);
        for (var i = 0; i < 20; i++) await Assert.ThrowsAsync<DynamoUnavailableException>(() => dynamo.PutAsync($"key-{stored}", Value(stored), DynamoContext.None));
        await _host.AwaitLineAsync("writes were not stored: ");

        _host.LimitFiles(null);
        await Waiting.UntilAsync(async () => (await StatusAsync(admin)).StoreFailure == "", TimeSpan.FromSeconds(30));
        await dynamo.PutAsync($"key-{stored}", Value(stored), DynamoContext.None);
        await _host.AwaitLineAsync("writes are stored again");
        var log = (await _host.KilledAsync()).Output.Split('\n');
        Assert.Single(log, line => line.Contains("writes were not stored: ", StringComparison.Ordinal));
        Assert.DoesNotContain(log, line => line.StartsWith("   at ", StringComparison.Ordinal));
        await _host.StartAsync();
        await using var again = await _host.ConnectAsync();
        await AssertHeldAsync(again, stored + 1);
    }

    private Task<NodeStatus> StatusAsync(DynamoAdmin admin) => admin.StatusAsync(NodeAddress.Parse(_host.Address), TimeSpan.FromSeconds(30));

    [Fact]
    public async Task While_one_node_s_disk_is_full_every_put_is_taken_by_other_replicas()
    {
        using var cli = new Cli();
        var up = await cli.RunIgnoringFileLimitAsync("up", "--nodes", "3", "--detach", "--port", Cli.FreePorts(3).ToString());
        Assert.True(up.Status == 0, up.Errors);
        HostProcess.LimitFiles(cli.Processes()[0], MaxFileBytes);
        await using var dynamo = await Cli.ConnectAsync(new DynamoClientOptions { Contacts = [.. (await cli.AddressesAsync()).Select(NodeAddress.Parse)] });
        var refused = 0;
        for (var i = 0; i < 150; i++)
        {
            var put = await dynamo.PutAsync($"key-{i}", Value(i), DynamoContext.None);
            if (put.Took.All(t => t.Node.Name != "n1")) refused++;
        }
        Assert.Equal(150, refused);
    }

    private static async Task AssertHeldAsync(DynamoClient dynamo, int keys)
    {
        for (var i = 0; i < keys; i++) Assert.Equal(Value(i), (await dynamo.GetAsync($"key-{i}")).Values.Single().ToArray());
        Assert.False((await dynamo.GetAsync($"key-{keys}")).IsFound);
    }

    private static byte[] Value(int i)
    {
        var value = new byte[100_000];
        new Random(i).NextBytes(value);
        return value;
    }
}
