using Dynamo.Core.AntiEntropy;
using Dynamo.Core.Buckets;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;
using Dynamo.Protocol;

namespace Dynamo.Bench.Scale;

/// <summary>The hash trees of a node, and its exchanges with a peer that shares partitions with it.</summary>
internal static class TreeFigures
{
    private const int Keys = 10_000;
    private const int Turns = 100;

    public static IEnumerable<Figure> Of(Size size, DynamoSerializer serializer)
    {
        var state = Sample.BeforeJoin(size, zones: 3, ClaimFigures.Claimed(size, zones: 3));
        var owners = PlacementOf(state.Members.Keys.First(), state);
        var keys = KeysOf(owners);
        var before = GC.GetTotalMemory(forceFullCollection: true);
        var ours = new TreeNode(owners, keys);
        yield return new Figure($"hash trees of a node with {Keys:n0} keys", Figure.Bytes(GC.GetTotalMemory(forceFullCollection: true) - before));

        var turns = new ExchangeTurns();
        var (peer, roots) = turns.Next(owners, ours.Forest)!.Value;
        var clock = new CpuClock();
        for (var turn = 0; turn < Turns; turn++) turns.Next(owners, ours.Forest);
        yield return new Figure("choice of a peer to compare with", Figure.Time(clock.Elapsed / Turns));

        var theirs = PlacementOf(peer, state);
        StorageKey[] shared = [.. keys.Where(key => owners.AreBothOwners(peer, key))];
        yield return new Figure("exchange with a peer that holds the same", new TreeExchange(ours, new TreeNode(theirs, shared), serializer).Run(roots));
        yield return new Figure("exchange that finds the one key that differs", new TreeExchange(ours, new TreeNode(theirs, shared, shared[0]), serializer).Run(roots));
    }

    private static Placement PlacementOf(NodeId node, ClusterState state) => new(new ClusterView(node, state, []), BucketOptions.Default);

    private static StorageKey[] KeysOf(Placement owners)
    {
        var all = Enumerable.Range(0, int.MaxValue).Select(number => StorageKey.Of($"key-{number}"));
        return [.. all.Where(key => owners.IsOwner(owners.View.Self, owners.View.Ring.PartitionOf(key.Token))).Take(Keys)];
    }
}
