using Dynamo.Core.Calls;
using Dynamo.Core.Ring;

namespace Dynamo.Core.Requests;

/// <summary>Decides, for all gets of one coordinator, which replicas are spares and when the spares are asked.</summary>
/// <remarks>All times are from one monotonic clock.</remarks>
internal sealed class SpareReads
{
    private const int MinGetsPerFullRead = 4;
    private static readonly TimeSpan MinDelay = TimeSpan.FromMilliseconds(4);
    private static readonly TimeSpan MaxDelay = TimeSpan.FromMilliseconds(25);
    private static readonly TimeSpan Penalty = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan FullReadInterval = TimeSpan.FromMilliseconds(100);

    // Its delay follows the 99th percentile, so that a busy cluster gets few extra reads.
    private readonly Hedging _latency = new(budget: 0.02, MaxDelay);
    private readonly Dictionary<NodeId, TimeSpan> _avoidedUntil = [];
    private TimeSpan _nextFullRead;
    private long _getsUntilFullRead;

    /// <summary>Call once per get. A few gets ask all replicas, so read repair reaches each of them.</summary>
    public bool TakeFullRead(TimeSpan now)
    {
        if (--_getsUntilFullRead > 0 || now < _nextFullRead) return false;
        (_nextFullRead, _getsUntilFullRead) = (now + FullReadInterval, MinGetsPerFullRead);
        foreach (var (node, until) in _avoidedUntil)
            if (until <= now) _avoidedUntil.Remove(node);
        return true;
    }

    public void Answered(TimeSpan latency) => _latency.Answered(latency);

    public bool IsLate(TimeSpan age) => age > MinDelay && age > _latency.Delay;

    /// <summary>The node was late, failed or abstained.</summary>
    public void Avoid(NodeId node, TimeSpan now) => _avoidedUntil[node] = now + Penalty;

    /// <summary>Nodes with a lower rank are asked first.</summary>
    public long RankOf(NodeId node) =>
        _avoidedUntil.Count > 0 && _avoidedUntil.TryGetValue(node, out var until) ? until.Ticks : 0;
}
