using Dynamo.Core.Ring;

namespace Dynamo.Core.Calls;

/// <summary>
/// Finds the nodes that are much slower than the others. As in TCP's round-trip estimation, one request per node is timed
/// at a time. A node's lag is its second-highest recent latency, so a stall is remembered only if it recurs. While a stall
/// lasts, the age of the timed request shows it. All times are from one monotonic clock.
/// </summary>
/// <param name="timeout">The age at which a timed request counts as lost.</param>
/// <param name="stallFactor">A node stalls once its timed request is older than this multiple of the median lag.</param>
internal sealed class NodeLags(TimeSpan timeout, int stallFactor)
{
    // A node is an outlier from this multiple of the median lag.
    private const int OutlierFactor = 4;

    // A node whose own store hangs may never time its peers again.
    private static readonly TimeSpan PeakLifetime = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan HalfLife = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan ProbeInterval = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan MedianInterval = TimeSpan.FromMilliseconds(20);
    private readonly NodeTable<Peer> _peers = new();
    private readonly Dictionary<long, Peer> _timed = [];
    private TimeSpan _median;
    private TimeSpan _medianUntil;
    private Peer? _avoided;

    /// <summary>The node has responded to a timed request.</summary>
    public bool IsMeasured(NodeId node) => _peers.Find(node) is { IsMeasured: true };

    /// <summary>Whether requests that accept <paramref name="minLag"/> should go around the node.</summary>
    public bool Avoids(NodeId node, TimeSpan minLag, TimeSpan now)
    {
        if (_peers.Find(node) is not { } peer) return false;
        var age = peer.Timed is null ? TimeSpan.Zero : now - peer.SentAt;
        var stalls = age > minLag && age > Median(now) * stallFactor;
        if (!stalls && (peer.Second <= minLag || peer.Second <= Median(now) * OutlierFactor)) return false;
        if (IsProbeDue(peer, now)) _avoided = peer;
        return true;
    }

    /// <summary>The latency of a node's slowest recent request, or the age of its timed one; zero if unknown.</summary>
    public TimeSpan WorstLatencyOf(NodeId node, TimeSpan now)
    {
        if (_peers.Find(node) is not { } peer) return TimeSpan.Zero;
        var peak = now - peer.AgedAt < PeakLifetime ? peer.Peak : TimeSpan.Zero;
        return peer.Timed is null ? peak : Max(peak, now - peer.SentAt);
    }

    public bool IsProbeDue(NodeId node, TimeSpan now) => _peers.Find(node) is { } peer && IsProbeDue(peer, now);

    /// <summary>Call after routing a request. Probes replace the avoiding requests, and never outnumber them.</summary>
    /// <returns>The node to probe, which the caller reports as <see cref="Sent"/>; null: none.</returns>
    public NodeId? TakeProbe(TimeSpan now)
    {
        (var peer, _avoided) = (_avoided, null);
        return peer is not null && IsProbeDue(peer, now) ? peer.Node : null;
    }

    /// <returns>False: an earlier request is still being timed.</returns>
    public bool Sent(NodeId node, long id, TimeSpan now)
    {
        var peer = _peers.Find(node) ?? _peers.Add(node, new Peer(node));
        if (peer.Timed is { } earlier)
        {
            if (now - peer.SentAt < timeout) return false;
            Answered(earlier, peer.SentAt + timeout);
            // The next request starts at age zero, so the loss must count without a recurrence.
            peer.Second = peer.Peak;
        }
        (peer.Timed, peer.SentAt, _timed[id]) = (id, now, peer);
        return true;
    }

    /// <summary>Takes any response; only those to timed requests count.</summary>
    public void Answered(long id, TimeSpan now)
    {
        if (!_timed.Remove(id, out var peer)) return;
        var (latency, decay) = (now - peer.SentAt, Math.Pow(0.5, Math.Max(0, (peer.SentAt - peer.AgedAt) / HalfLife)));
        var peak = peer.Peak * decay;
        peer.Second = Max(peer.Second * decay, latency < peak ? latency : peak);
        peer.Peak = Max(peak, latency);
        // The time that a slow request took is no evidence of recovery.
        peer.AgedAt = latency > peer.Second / 2 ? now : peer.SentAt;
        (peer.Timed, peer.IsMeasured) = (null, true);
    }

    /// <summary>Drops the nodes that are no members any more.</summary>
    public void Keep(Func<NodeId, bool> isMember)
    {
        foreach (var peer in _peers.Values.Where(peer => !isMember(peer.Node)).ToArray())
        {
            _peers.Remove(peer.Node);
            if (peer.Timed is { } id) _timed.Remove(id);
        }
        _avoided = null;
    }

    private static TimeSpan Max(TimeSpan a, TimeSpan b) => a > b ? a : b;

    private bool IsProbeDue(Peer peer, TimeSpan now) => now - peer.SentAt >= (peer.Timed is null ? ProbeInterval : timeout);

    // The lower median. A lone measured node must not be its own baseline.
    private TimeSpan Median(TimeSpan now)
    {
        if (now < _medianUntil) return _median;
        TimeSpan[] lags = [.. _peers.Values.Where(peer => peer.IsMeasured).Select(peer => peer.Second).Order()];
        _medianUntil = now + MedianInterval;
        return _median = lags.Length < 2 ? TimeSpan.Zero : lags[(lags.Length - 1) / 2];
    }

    private sealed class Peer(NodeId node)
    {
        public NodeId Node => node;

        public bool IsMeasured { get; set; }

        /// <summary>The id of the timed request in flight, or null.</summary>
        public long? Timed { get; set; }

        public TimeSpan SentAt { get; set; }

        /// <summary>The highest latency, decayed up to <see cref="AgedAt"/>.</summary>
        public TimeSpan Peak { get; set; }

        /// <summary>The second-highest latency, decayed likewise.</summary>
        public TimeSpan Second { get; set; }

        public TimeSpan AgedAt { get; set; }
    }
}
