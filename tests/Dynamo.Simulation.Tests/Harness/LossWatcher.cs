using Dynamo.Protocol;
using Dynamo.Simulation.Tests.World;
using Dynamo.Tests.Checker;

namespace Dynamo.Simulation.Tests.Harness;

/// <summary>Records each store that loses writes, and when the hints that existed then have been delivered.</summary>
internal sealed class LossWatcher(SimCluster cluster, History history, Site? site)
{
    private readonly Dictionary<SimNode, int> _counts = [];
    private readonly List<Period> _open = [];
    private double _lookedAt;

    /// <summary>A message arrived. A node gossips before it serves again.</summary>
    public void Saw(SimProcess at, object message)
    {
        if (message is not GossipSyn) return;
        if (_open.Count > 0 && cluster.Members.All(node => node.Engine!.Figures.Hints == 0))
        {
            foreach (var period in _open) period.End = history.Now;
            _open.Clear();
        }
        foreach (var node in cluster.Nodes.Where(node => node.Disk.Losses.Count > _counts.GetValueOrDefault(node)))
        {
            _counts[node] = node.Disk.Losses.Count;
            _open.Add(new Period("LostStore", _lookedAt));
            history.LostStores.Add(new(_open[^1], site, node.Disk.EverHeld.Keys));
        }
        _lookedAt = history.Now;
    }
}
