using Dynamo.Core.Ring;

namespace Dynamo.Core.Clocks;

/// <summary>
/// Estimates <see cref="ClusterTime"/> as the median of the members' wall clocks. Each clock is kept as its offset from
/// this node's monotonic clock, so a jump of the own wall clock changes one vote only.
/// </summary>
internal sealed class ClusterClock(NodeId self, TimeSpan maxSkew)
{
    private readonly long _maxSkewMs = (long)maxSkew.TotalMilliseconds;
    private readonly Dictionary<NodeId, long> _offsets = [];

    // One-way readings, whose delay is unknown. They only widen the bounds before the first estimate.
    private readonly Dictionary<NodeId, long> _announced = [];
    private long? _estimate;

    /// <summary>Only two clocks are known and they disagree: a third one decides.</summary>
    public bool IsTied => _offsets.Count == 2 && !Agree(_offsets.Values.Min(), _offsets.Values.Max());

    public bool Knows(NodeId node) => _offsets.ContainsKey(node);

    /// <summary>Records a node's wall clock, this node's included.</summary>
    /// <param name="offsetMs">That clock minus this node's monotonic clock.</param>
    public void Measured(NodeId node, long offsetMs)
    {
        // Either that clock was set, or this machine was suspended, which outdates all offsets.
        if (_offsets.TryGetValue(node, out var before) && !Agree(before, offsetMs)) Keep(_ => false);
        _offsets[node] = offsetMs;
    }

    /// <summary>Records a peer's clock as seen in a message of unknown age.</summary>
    public void Announced(NodeId peer, long offsetMs)
    {
        if (_estimate is null) _announced[peer] = offsetMs;
    }

    /// <summary>Forgets the clocks of all other peers.</summary>
    public void Keep(Func<NodeId, bool> isReachable)
    {
        foreach (var node in _offsets.Keys.Where(n => n != self && !isReachable(n)).ToArray()) _offsets.Remove(node);
    }

    /// <summary>Updates the estimate. The own clock must have been measured.</summary>
    /// <param name="members">The size of the cluster, unreachable members included; null: not known yet.</param>
    public ClusterTime Estimate(int? members)
    {
        _estimate = _offsets.Count switch
        {
            1 when members != 1 => _estimate,
            2 when IsTied => _estimate is { } last ? PeerClocks.Median(_offsets.Values.Append(last)) : null,
            _ => PeerClocks.Median(_offsets.Values),
        };
        if (_estimate is { } offset)
            return new ClusterTime(offset, offset, _offsets.Values.Count(o => Agree(o, offset)) > members / 2);
        long[] all = [.. _offsets.Values, .. _announced.Values];
        return new ClusterTime(all.Min(), all.Max(), IsConfirmed: false);
    }

    private bool Agree(long a, long b) => Math.Abs(a - b) <= _maxSkewMs;
}
