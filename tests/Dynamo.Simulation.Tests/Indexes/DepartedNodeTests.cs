using Dynamo.Client.Indexes;
using Dynamo.Core.Membership;
using Dynamo.Simulation.Tests.World;

namespace Dynamo.Simulation.Tests.Indexes;

public sealed class DepartedNodeTests
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    [Fact]
    public void A_lookup_does_not_believe_a_node_that_has_left_and_missed_the_declaration() => OwnThread.Run(() =>
    {
        using var run = new ScriptedRun(Scenario.Usual, new(Nodes: 4));
        var (cluster, leaver, stayer) = (run.Cluster, run.Nodes[0], run.Nodes[1]);
        var client = cluster.Client(
            IndexUsers.Finder, resendsPuts: false, change: options => options with { RefreshInterval = TimeSpan.FromMinutes(1) });
        cluster.Finish(client.OverwriteAsync(new("ada", "customers"), IndexStage.Bytes(1)));
        run.Pass(1);
        run.Commit(stayer, ChangeKind.Leave, leaver);
        Assert.True(cluster.World.RunUntil(() => run.Nodes.All(node => node.State.IsGone(leaver.Id)), TimeSpan.FromMinutes(1)));
        foreach (var node in run.Nodes[1..]) cluster.World.Network.Cut(leaver.Id.Name, node.Id.Name);
        var admin = cluster.Admin("declarer");
        cluster.Finish(admin.DeclareIndexAsync(stayer.Address, "customers", IndexStage.Name, IndexStage.Declaration, Timeout));
        Assert.True(leaver.Process.IsAlive);

        var page = run.Await(client.DeclaredIndex("customers", IndexStage.Name).FindPageAsync(new("Oslo") { CatchUp = true }));

        Assert.Single(page.Items);
    });
}
