using Dynamo.Simulation.Tests.World;

namespace Dynamo.Simulation.Tests.Harness;

/// <summary>
/// A snapshot of one node's disk, taken early in the chaos and put back without a mark once all tombstones are reaped.
/// The other nodes may restart at that moment, and may be out of the node's reach for a while.
/// </summary>
internal sealed class OldVolume
{
    private readonly SimCluster _cluster;
    private readonly Chaos _chaos;
    private readonly Random _random;
    private (SimNode Node, Action PutBack)? _snapshot;

    public OldVolume(SimCluster cluster, Chaos chaos, TimeSpan chaosLength)
    {
        (_cluster, _chaos, _random) = (cluster, chaos, cluster.Stream("old volume"));
        cluster.World.At(chaosLength / 2 * _random.NextDouble(), () =>
        {
            // A snapshot of a marked copy carries the operator's mark.
            SimNode[] nodes = [.. cluster.Members.Where(node => !node.Disk.WasMarked)];
            if (nodes.Length > 0 && _random.GetItems(nodes, 1) is [var node]) _snapshot = (node, node.Disk.Copy(isMarked: false));
        });
    }

    /// <returns>False: the node is gone, or the run cannot afford to lose the node's present disk.</returns>
    public bool TryPutBack()
    {
        if (_snapshot is not var (node, putBack) || node.IsGone || !_chaos.TryLose(node.Id)) return false;
        var world = _cluster.World;
        SimNode[] restarted = _random.Next(2) == 0 ? [node] : [.. _cluster.Members];
        foreach (var member in restarted) _cluster.Kill(member, losesTail: false);
        putBack();
        world.Note($"old volume {node.Id}");
        foreach (var member in restarted) _cluster.Start(member);
        foreach (var other in _cluster.Members.Where(_ => _random.Next(3) > 0)) world.Network.Cut(node.Id.Name, other.Id.Name);
        world.RunFor(TimeSpan.FromSeconds(_random.Next(5)));
        world.Network.Heal();
        world.RunFor(TimeSpan.FromSeconds(5));
        return true;
    }
}
