using Dynamo.Client;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Simulation.Tests.World;

namespace Dynamo.Simulation.Tests.Deletes;

/// <summary>An expired value becomes a tombstone, and is then reaped.</summary>
public sealed class ExpiryTests
{
    private static readonly RecordKey Brief = new(StorageKey.Of("brief"));
    private static readonly RequestSettings Expiring = new(W: 3, Ttl: TimeSpan.FromSeconds(2));

    [Fact]
    public void An_expired_value_is_gone_gives_its_space_back_and_leaves_nothing_in_the_end() => OwnThread.Run(() =>
    {
        using var run = new ScriptedRun(Scenario.Usual, new(Nodes: 3));
        var client = run.Cluster.Client("user", resendsPuts: false);
        run.Await(client.PutAsync("brief", new byte[1000], DynamoContext.None, Expiring));
        run.Await(client.PutAsync("kept", "v"u8.ToArray(), DynamoContext.None, new RequestSettings(W: 3)));
        Assert.True(run.Await(client.GetAsync("brief")).IsFound);

        run.Pass(3);
        Assert.True(run.Await(client.GetAsync("brief")) is { IsFound: false, Context.IsNone: false });
        run.Pass(5);
        Assert.All(run.Nodes, node => Assert.InRange(node.Engine!.Figures.Bytes, 1, 100));
        run.Pass(30);
        Assert.All(run.Nodes, node => Assert.Equal(1, node.Engine!.Figures.Keys));
        Assert.True(run.Await(client.GetAsync("kept")).IsFound);
    });

    [Fact]
    public void An_expired_value_does_not_come_back_with_a_node_that_was_away() => OwnThread.Run(() =>
    {
        using var run = new ScriptedRun(Scenario.Usual, new(Nodes: 3));
        var (client, away) = (run.Cluster.Client("user", resendsPuts: false), run.Nodes[2]);
        run.Await(client.PutAsync("brief", "v"u8.ToArray(), DynamoContext.None, Expiring));

        run.Kill(away);
        Assert.All(run.Nodes[..2], node =>
            Assert.True(node.Engine!.Read(Brief).Versions is { IsEmpty: false, IsDeleted: true }));
        Assert.False(away.Engine!.Read(Brief).Versions.IsDeleted);
        run.Start(away);
        run.Pass(30);

        Assert.All(run.Nodes, node => Assert.True(node.Engine!.Read(Brief).Versions.IsEmpty));
        Assert.False(run.Await(client.GetAsync("brief", new RequestSettings(R: 3))).IsFound);
    });
}
