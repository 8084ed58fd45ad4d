using Dynamo.Client.Admin;
using Dynamo.Core.Membership;
using Dynamo.Simulation.Tests.World;
using Dynamo.Tests.Checker;

namespace Dynamo.Simulation.Tests.Disasters;

/// <summary>The operator of a cluster that began as one node.</summary>
internal sealed class FounderOperator(SimCluster cluster)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);
    private readonly DynamoAdmin _admin = cluster.Admin("founder-admin");

    public SimNode Node => cluster.Nodes[0];

    /// <summary>Joins the first spares, and waits until they have their partitions.</summary>
    public void GrowTo(int nodes)
    {
        SimNode[] joiners = [.. cluster.Nodes.Take(nodes).Skip(1)];
        foreach (var node in joiners) cluster.Start(node);
        cluster.World.RunFor(TimeSpan.FromSeconds(4));
        foreach (var node in joiners)
            cluster.Finish(_admin.StageAsync(Node.Address, node.Id, ChangeKind.Join, null, Timeout));
        var plan = cluster.Run(_admin.PlanAsync(Node.Address, Timeout), DisasterSite.Limit);
        cluster.Finish(_admin.SubmitAsync(Node.Address, plan, Timeout));
        Assert.True(cluster.World.RunUntil(
            () => cluster.Members.All(node => node.State.Ring is { Epoch: > 1, IsSettled: true }), DisasterSite.Limit));
        cluster.World.RunFor(TimeSpan.FromSeconds(2));
    }

    /// <summary>The founder starts on an empty disk, and reaches no peer for a while.</summary>
    public void LoseDiskAlone()
    {
        cluster.Kill(Node, losesTail: false);
        Node.Disk.Wipe();
        foreach (var peer in cluster.Nodes.Skip(1)) cluster.World.Network.Cut(Node.Id.Name, peer.Id.Name);
        cluster.Start(Node);
        cluster.World.RunFor(TimeSpan.FromSeconds(14));
    }

    /// <summary>Loses the disk, and lets the founder meet its peers again.</summary>
    public IReadOnlyList<Violation> RunIncident()
    {
        var ledger = new DisasterLedger(cluster.World.Tally);
        LoseDiskAlone();
        ledger.Demand(Rule.RecoveryHolds, Node.State.Ring.To.IsNone, $"{Node.Id} has founded a second cluster");
        cluster.World.Network.Heal();
        var hasRefilled = cluster.World.RunUntil(() => Node.Engine!.Gaps.IsEmpty, DisasterSite.Limit);
        ledger.Demand(Rule.Progress, hasRefilled, $"{Node.Id} does not refill");
        return ledger.Violations;
    }
}
