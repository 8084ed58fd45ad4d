using Dynamo.Bench.Large;
using Dynamo.Core.Ring;

namespace Dynamo.Bench.Paper;

/// <summary>Section 6.2: how evenly the placement code spreads keys over 30 nodes. No node runs.</summary>
internal static class RingBalance
{
    private const int Nodes = 30, Replicas = 3, Keys = 1_000_000, Weight = 100;

    // The default, what the manual advises for 30 nodes, and more.
    private static readonly int[] PartitionCounts = [256, 512, 1024];

    public static void Run(CancellationToken cancellation)
    {
        Console.WriteLine("The paper plots the mean load over the maximum, and its text gives no figure for it. "
            + "In production, 10 to 20 % of the nodes were more than 15 % from the mean.");
        Console.WriteLine($"Here: {Nodes} equal nodes, and one request for each of {Keys:N0} keys.");
        MarkdownTable.Begin(
            "Partitions", "Ring", "Mean over maximum, as replica", "As first primary",
            "Replicas more than 15 % from the mean", "Copies that a join moves", "The least for an equal share");
        Token[] tokens = [.. Enumerable.Range(0, Keys).Select(key => StorageKey.Of(DataSet.KeyOf(key)).Token)];
        foreach (var partitions in PartitionCounts)
        {
            var keysOf = new int[partitions];
            foreach (var token in tokens) keysOf[token.PartitionOf(partitions)]++;
            Print($"Founded by {Nodes}", Founded(Nodes, partitions), keysOf);
            var grown = Founded(Replicas, partitions);
            while (grown.Nodes.Count < Nodes)
            {
                cancellation.ThrowIfCancellationRequested();
                grown = WithOneMore(grown);
            }
            Print($"Grown from {Replicas} by single joins", grown, keysOf);
        }
    }

    private static IEnumerable<NodeId> NamesOf(int nodes) => Enumerable.Range(1, nodes).Select(n => new NodeId($"n{n}"));

    private static HashRing Founded(int nodes, int partitions) => HashRing.Founding(NamesOf(nodes), partitions, Replicas);

    // The steps that RingPlan takes for a join.
    private static HashRing WithOneMore(HashRing ring)
    {
        Claimant[] claimants = [.. NamesOf(ring.Nodes.Count + 1).Order().Select(node => new Claimant(node, Weight, ""))];
        var owners = Claim.Assign(ring.Owners, claimants, Replicas);
        return new HashRing(ring.Epoch + 1, ClaimPrefixes.Order(owners, claimants, [Replicas]));
    }

    /// <param name="keysOf">The number of keys in each partition.</param>
    private static void Print(string name, HashRing ring, int[] keysOf)
    {
        var asReplica = LoadsOf(ring, keysOf, Replicas);
        var asFirst = LoadsOf(ring, keysOf, 1);
        var mean = asReplica.Average();
        var outOfBalance = asReplica.Count(load => Math.Abs(load - mean) > 0.15 * mean);
        var moved = Claim.Moves(ring.Owners, WithOneMore(ring).Owners).Sum(move => keysOf[move.Partition]);
        MarkdownTable.Row(
            $"{ring.PartitionCount:N0}", name,
            $"{mean / asReplica.Max():0.000}", $"{asFirst.Average() / asFirst.Max():0.000}", $"{outOfBalance}",
            $"{(double)moved / (Keys * Replicas):P2}", $"{1.0 / (Nodes + 1):P2}");
    }

    /// <summary>The requests of each node, if a request goes to the first so many owners of its key.</summary>
    private static int[] LoadsOf(HashRing ring, int[] keysOf, int owners)
    {
        var loads = ring.Nodes.ToDictionary(node => node, _ => 0);
        for (var partition = 0; partition < keysOf.Length; partition++)
        {
            foreach (var node in ring.Primaries(partition, owners)) loads[node] += keysOf[partition];
        }
        return [.. loads.Values];
    }
}
