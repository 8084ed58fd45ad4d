using Dynamo.Core.Ring;
using Dynamo.Simulation.Tests.World;
using Dynamo.Tests.Checker;

namespace Dynamo.Simulation.Tests.Harness;

/// <summary>
/// Cuts the nodes that know a partition has moved off from the others, at a moment when each side has a majority of
/// its own primaries, and uses a key of the partition on both sides. Random cuts almost never meet that moment.
/// </summary>
internal sealed class ViewSplitter(SimCluster cluster, Workload workload)
{
    public async Task RunAsync()
    {
        while (!workload.IsOver)
        {
            await cluster.World.Delay(TimeSpan.FromMilliseconds(10));
            if (Enumerable.Range(0, cluster.Shape.Partitions)
                .FirstOrDefault(TrySplit, -1) is not (>= 0 and var partition)) continue;
            await Task.WhenAll(ProbeAsync(partition, writer: 0), ProbeAsync(partition, writer: 1));
            cluster.World.Network.Heal();
            await cluster.World.Delay(TimeSpan.FromSeconds(2));
        }
    }

    private async Task ProbeAsync(int partition, int writer)
    {
        Key key;
        do key = workload.FreshKey(Workload.Plain);
        while (key.Stored.Token.PartitionOf(cluster.Shape.Partitions) != partition);
        // The first attempts may go to a node that the client no longer reaches.
        for (var attempt = 0; attempt < 3; attempt++)
        {
            await workload.SendAsync(workload.Endpoints[writer], isStrict: true, new Operation(Verb.Put, key));
            await workload.SendAsync(workload.Endpoints[1 - writer], isStrict: true, new Operation(Verb.Get, key));
        }
    }

    private bool TrySplit(int partition)
    {
        var stale = cluster.Members.Where(node => !node.State.Ring.IsMoved(partition)).ToArray();
        if (stale is not [{ State.Ring: var ring }, ..]) return false;
        var current = cluster.Members.Except(stale).ToArray();
        if (!HasMajority(stale, ring.From) || !HasMajority(current, ring.To)) return false;
        foreach (var a in stale)
            foreach (var b in current) cluster.World.Network.Cut(a.Id.Name, b.Id.Name);
        // Clients that reach every node would all choose the same coordinator.
        for (var client = 1; client <= workload.Endpoints.Count; client++)
            foreach (var node in client % 2 == 0 ? stale : current) cluster.World.Network.Cut($"c{client}", node.Id.Name);
        return true;

        bool HasMajority(SimNode[] side, HashRing table) =>
            side.Count(node => node.State.Ring.IsSamePlan(ring) && table.IsPrimary(node.Id, partition, 3)) >= 2;
    }
}
