using System.Collections.Immutable;
using Dynamo.Core.Replicas;
using Dynamo.Core.Ring;

namespace Dynamo.Core.AntiEntropy;

/// <summary>
/// Chooses the peer and the partitions of the next exchange. The peers take turns, and so do the partitions to begin with: an exchange may end before the last one
/// (<see cref="TreeWalk"/>).
/// </summary>
internal sealed class ExchangeTurns
{
    // After this many exchanges with a peer, each partition was among the first ones.
    private const int Rounds = 16;
    private const int LeastInVain = 8;
    private int _next;

    /// <returns>The next healthy peer, and the roots of the partitions shared with it whose trees are built here; null: there is none now.</returns>
    public (NodeId Peer, ImmutableArray<RootHash> Roots)? Next(Placement owners, Forest forest)
    {
        var view = owners.View;
        var peers = view.Ring.Nodes.Where(n => n != view.Self && view.IsHealthy(n)).Order().ToArray();
        for (var tries = 0; tries < peers.Length; tries++)
        {
            var (round, turn) = Math.DivRem(_next++, peers.Length);
            var peer = peers[turn];
            if (Shared(peer, owners, forest) is not { IsEmpty: false } roots) continue;
            var first = round % Rounds * PerRound(roots.Length) % roots.Length;
            return (peer, [.. roots[first..], .. roots[..first]]);
        }
        return null;
    }

    /// <summary>The partitions in a row without a key that differs after which an exchange ends.</summary>
    public static int MostInVain(int partitions) => Math.Max(LeastInVain, PerRound(partitions));

    /// <summary>The reason why a partition cannot be compared with a peer now; null: it can.</summary>
    public static string? WhyNot(NodeId peer, int partition, ClusterView view, Forest forest)
    {
        if (partition >= forest.PartitionCount || !forest.IsPartitionBuilt(partition))
            return "this node's hash trees are being built";
        return view.AddressOf(peer) is null ? $"node {peer} is not known" : null;
    }

    private static int PerRound(int partitions) => (partitions + Rounds - 1) / Rounds;

    private static ImmutableArray<RootHash> Shared(NodeId peer, Placement owners, Forest forest) =>
    [
        .. Enumerable.Range(0, owners.View.Ring.PartitionCount)
            .Where(p => owners.IsOwner(owners.View.Self, p) && owners.IsOwner(peer, p) && forest.IsPartitionBuilt(p)).Select(forest.Root),
    ];
}
