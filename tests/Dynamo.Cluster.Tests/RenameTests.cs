using Dynamo.Client;

namespace Dynamo.Cluster.Tests;

[Collection(Crowd.Nodes)]
public sealed class RenameTests : IDisposable
{
    private const string Renamed = "dynamo.cluster { name = west, former-name = dynamo }";

    private readonly Cli _dynamo = new();
    private readonly HostProcess _node = new(), _peer = new();

    public void Dispose()
    {
        _node.Dispose();
        _peer.Dispose();
        _dynamo.Dispose();
    }

    [Fact]
    public async Task A_renamed_cluster_keeps_its_data_contexts_and_buckets_and_can_be_linked()
    {
        await Task.WhenAll(_node.StartAsync(), _peer.StartAsync());
        await using var client = await _node.ConnectAsync();
        await AdminAsync("bucket", "home", "--datacenters", "dynamo");
        var key = new DynamoKey("k", "home");
        var context = (await client.PutAsync(key, "old"u8.ToArray(), DynamoContext.None)).Context;
        Assert.Contains("dynamo.cluster.former-name = dynamo", (await AdminAsync("link", _peer.Address)).Errors, StringComparison.Ordinal);
        _node.Kill();

        var foreign = await _node.TryStartAsync("dynamo.cluster { name = west, former-name = other }");
        Assert.Contains("belongs to the cluster 'dynamo', not 'west'", foreign, StringComparison.Ordinal);
        await _node.StartAsync(Renamed);
        await using (var renamed = await _node.ConnectAsync()) await renamed.PutAsync(key, "new"u8.ToArray(), context);
        _node.Kill();

        const string secret = "dynamo.cluster.secret = \"no secret: dynamo\"";
        await _node.StartAsync($"dynamo.cluster.name = west\n{secret}");
        await using (var later = await _node.ConnectAsync())
            Assert.Equal("new"u8.ToArray(), (await later.GetAsync(key)).Values.Single().ToArray());
        Assert.Equal(0, (await AdminAsync("link", _peer.Address)).Status);
        _node.Kill();

        var linked = await _node.TryStartAsync($"dynamo.cluster {{ name = north, former-name = west }}\n{secret}");
        Assert.Contains("a linked cluster cannot be renamed", linked, StringComparison.Ordinal);
        await _node.StartAsync($"dynamo.cluster.name = west\n{secret}");
    }

    private Task<Outcome> AdminAsync(params string[] arguments) => _dynamo.RunAsync(["admin", .. arguments, "--contact", _node.Address]);
}
