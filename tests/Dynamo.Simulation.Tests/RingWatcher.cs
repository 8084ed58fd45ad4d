using Dynamo.Core.Membership;
using Dynamo.Protocol;
using Dynamo.Simulation.Tests.World;
using Dynamo.Tests.Checker;

namespace Dynamo.Simulation.Tests;

/// <summary>A ring change that brings in a new node.</summary>
/// <param name="State">Of a node that knew of the plan.</param>
public sealed record RingGrowth(Period Period, ClusterState State);

/// <summary>Records ring changes that no operator made: nodes commit a plan themselves when an N outgrows the ring.</summary>
public sealed class RingWatcher(SimCluster cluster, History history)
{
    private Period? _change;

    /// <summary>A message arrived. Nothing moves before gossip has spread the plan.</summary>
    public void Saw(SimProcess at, object message)
    {
        if (message is not (GossipDelta or GossipAck)) return;
        if (cluster.Members.Select(node => node.State).FirstOrDefault(state => !state.Ring.IsSettled) is { } moving)
        {
            _change ??= history.Begin(History.RingChange);
            var isNew = cluster.Growths is not [.., var last] || last.Period != _change || !ReferenceEquals(last.State, moving);
            if (isNew && moving.Ring.To.Nodes.Except(moving.Ring.From.Nodes).Any()) cluster.Growths.Add(new(_change, moving));
            return;
        }
        _change?.End = history.Now;
        _change = null;
    }
}
