using Dynamo.Client;
using Dynamo.Client.Admin;
using Dynamo.Remoting.Tests.Support;
using Dynamo.Testing;
using Dynamo.Tests.Support;

namespace Dynamo.Actors.Tests.MultiNode;

[Trait("Level", "Gate")]
public sealed class DatacenterTests : MultiNodeTest
{
    [Fact]
    public async Task Writes_on_both_sides_of_a_cut_link_become_siblings()
    {
        await using var east = await TestCluster.StartAsync(2);
        var west = await east.AddDatacenterAsync("west", nodes: 1);
        var (left, right) = (await east.ConnectAsync(), await west.ConnectAsync());

        west.CutLinks();
        await left.PutAsync("cart", "tea"u8.ToArray(), DynamoContext.None);
        await right.PutAsync("cart", "lamp"u8.ToArray(), DynamoContext.None);
        Assert.Single((await right.GetAsync("cart")).Values);

        await west.HealAsync();
        await west.SyncAsync(east);
        Assert.Equal((2, 2), ((await left.GetAsync("cart")).Values.Count, (await right.GetAsync("cart")).Values.Count));
    }

    [Fact]
    public async Task Under_TLS_a_node_of_another_site_replicates_but_may_not_administer()
    {
        using var authority = new TestAuthority();
        await using var east = await TestCluster.StartAsync(2, TlsOf("east"));
        await east.ClientAt(east.Nodes[0]).PutAsync("cart", "tea"u8.ToArray(), DynamoContext.None);
        var west = await east.AddDatacenterAsync("west", nodes: 1, TlsOf("west"));
        Assert.True((await west.ClientAt(west.Nodes[0]).GetAsync("cart")).IsFound);

        var target = east.AddressOf(east.Nodes[0]);
        var (foreign, own) = (DynamoAdmin.In(west.SystemOf(west.Nodes[0])), DynamoAdmin.In(east.SystemOf(east.Nodes[1])));
        await Assert.ThrowsAnyAsync<DynamoException>(() => foreign.DrainAsync(target, true, TimeSpan.FromSeconds(1)));
        await west.SyncAsync(east);
        Assert.False((await own.StatusAsync(target, Given.Long)).IsDraining);

        TestClusterOptions TlsOf(string site) =>
            new() { Hocon = $"akka.remote.dot-netty.tcp {{ {authority.Hocon($"node@{site}", name: site)} }}" };
    }
}
