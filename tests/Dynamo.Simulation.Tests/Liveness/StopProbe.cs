using Dynamo.Client.Admin;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;
using Dynamo.Simulation.Tests.Swarm;
using Dynamo.Simulation.Tests.World;
using Dynamo.Tests.Checker;

namespace Dynamo.Simulation.Tests.Liveness;

/// <summary>
/// Asks can-stop about random nodes during faults and moves, and stops none. It takes a partition's replicas from the
/// plan's two tables, and not from the table that serves.
/// </summary>
internal sealed class StopProbe(SimCluster cluster, Workload workload, Random random)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(1);
    private readonly DynamoAdmin _admin = cluster.Admin("prober");
    private readonly List<Violation> _found = [];

    public IEnumerable<Violation> Violations => _found.Take(2);

    public async Task RunAsync()
    {
        while (!workload.IsOver)
        {
            await workload.PauseAsync(Timeout * random.NextDouble());
            await AskAsync(random.GetItems([.. cluster.Members], 1)[0]);
        }
    }

    public async Task AskAsync(SimNode node)
    {
        var (before, start) = (node.State, workload.History.Now);
        var dead = cluster.Members.Where(member => !member.Process.IsAlive).ToDictionary(member => member, member => member.Process.Life);
        if (await NodeQuestions.MaybeAsync(() => _admin.StopObstaclesAsync(node.Address, node.Id, Timeout)) is not { } obstacles)
            return;
        cluster.World.Actions.Add(OperatorAction.CanStop);
        var after = cluster.State;
        if (before.Ring.To.IsNone || !after.Ring.IsSamePlan(before.Ring) || obstacles.Count > 0) return;
        // A removed node stays in the plan's first table, but no quorum counts it.
        if (before.Members[node.Id].Status == MemberStatus.Removed) return;
        NodeId[] stayedDead = [.. dead.Where(d => !d.Key.Process.IsAlive && d.Key.Process.Life == d.Value).Select(d => d.Key.Id)];
        workload.History.Tally.Judges(Rule.SafeStops);
        _found.AddRange((
            from partition in Enumerable.Range(0, after.Ring.To.PartitionCount)
            where before.Ring.IsMoved(partition) == after.Ring.IsMoved(partition)
            let reason = WhyNot(node.Id, partition, before, after, stayedDead)
            where reason is not null
            select new Violation(Rule.SafeStops, $"at {start:0.000} s, {node.Id} may stop, but {reason} of partition {partition}"))
            .Take(1));
    }

    private string? WhyNot(NodeId node, int partition, ClusterState before, ClusterState after, NodeId[] dead)
    {
        var (ring, defaults) = (after.Ring, cluster.Shape.Default);
        var table = ring.IsMoved(partition) ? ring.To : ring.From;
        var maxN = Math.Min(before.ReplicaCounts(defaults).Max(), after.ReplicaCounts(defaults).Max());
        if (table.Primaries(partition, maxN) is [var only] && only == node && ring.To.Primaries(partition, maxN).Length > 1)
            return "a move still needs its only copy";
        var primaries = table.Primaries(partition, defaults.Quorum.N).ToArray();
        var others = primaries.Except([node]).ToArray();
        return primaries.Contains(node) && others.Except(dead).Count() < Math.Min(defaults.Quorum.R, others.Length)
            ? "that leaves too few replicas" : null;
    }
}
