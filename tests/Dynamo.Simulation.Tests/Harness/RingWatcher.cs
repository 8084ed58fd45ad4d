using Dynamo.Protocol;
using Dynamo.Simulation.Tests.World;
using Dynamo.Tests.Checker;

namespace Dynamo.Simulation.Tests.Harness;

/// <summary>Records ring changes that no operator made: nodes commit a plan themselves when an N outgrows the ring.</summary>
public sealed class RingWatcher(SimCluster cluster, History history)
{
    private Period? _change;

    /// <summary>A message arrived. Nothing moves before gossip has spread the plan.</summary>
    public void Saw(SimProcess at, object message)
    {
        if (message is not (GossipDelta or GossipAck)) return;
        if (cluster.Members.Any(node => !node.State.Ring.IsSettled))
        {
            _change ??= history.Begin(History.RingChange);
            return;
        }
        _change?.End = history.Now;
        _change = null;
    }
}
