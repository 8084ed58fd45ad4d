using Dynamo.Core.Ring;

namespace Dynamo.Core.Calls;

/// <summary>Best first.</summary>
internal enum SiteHealth
{
    Healthy,

    /// <summary>It responds, but fails the client's requests, or all primaries of a partition are down.</summary>
    Failing,

    /// <summary>Too few nodes respond for the default quorums.</summary>
    Unreachable,
}

/// <summary>The requests of one kind that ended in a site during one round.</summary>
internal readonly record struct RequestCounts(int Total, int Failed)
{
    public RequestCounts Add(bool hasFailed) => new(Total + 1, Failed + (hasFailed ? 1 : 0));
}

/// <summary>
/// Judges a data centre's health from a client's probes and requests. Detection counts rounds of probes, not time, so that a
/// pause of the client does not look like an outage.
/// </summary>
internal sealed class SiteMonitor
{
    public const int RoundsUntilUnreachable = 4;

    // Longer than a restarted node needs to find out which peers are down.
    private const int SuspectRounds = 30;

    // How long a site must be healthy before the client returns. Each relapse doubles it.
    private static readonly TimeSpan MinHold = TimeSpan.FromSeconds(4), MaxHold = TimeSpan.FromMinutes(2);
    private static readonly TimeSpan RelapseWindow = TimeSpan.FromMinutes(10);

    private readonly Dictionary<NodeId, long> _suspectUntil = [], _respondedIn = [];
    private readonly FailureStreak _reads = new(), _writes = new();
    private long _round, _reachedIn;
    private bool _isHealthy;
    private TimeSpan _hold = MinHold;
    private TimeSpan? _failingUntil, _settledAt;

    public bool IsUnreachable => _round - _reachedIn >= RoundsUntilUnreachable;

    /// <summary>Ends a round. Reads and writes are judged apart, because a site with full disks fails only writes.</summary>
    public void EndRound(RequestCounts reads, RequestCounts writes, TimeSpan now)
    {
        _round++;
        // The client sends no requests to a site that it has left, so the verdict lapses, and the client tries again.
        if (_reads.IsFailingAfter(reads) | _writes.IsFailingAfter(writes)) _failingUntil = now + _hold;
    }

    /// <summary>A quorum of nodes has responded.</summary>
    public void Reached() => _reachedIn = _round;

    public void Responded(NodeId node)
    {
        _respondedIn[node] = _round;
        _suspectUntil.Remove(node);
    }

    /// <summary>The nodes count as down for a while, unless they respond to the client.</summary>
    public void Suspect(IEnumerable<NodeId> nodes)
    {
        foreach (var node in nodes) _suspectUntil[node] = _round + SuspectRounds;
    }

    public bool IsSuspect(NodeId node) => _suspectUntil.GetValueOrDefault(node) > _round;

    /// <param name="n">The default number of replicas.</param>
    /// <returns>The health, and <see cref="SiteView.IsSettled"/>.</returns>
    public (SiteHealth Health, bool IsSettled) Judge(HashRing ring, int n, TimeSpan now)
    {
        var health = IsUnreachable ? SiteHealth.Unreachable
            : now < _failingUntil || LacksPartition(ring, n) ? SiteHealth.Failing : SiteHealth.Healthy;
        (var wasHealthy, _isHealthy) = (_isHealthy, health == SiteHealth.Healthy);
        if (_isHealthy) return (health, !(now < _settledAt));
        if (wasHealthy) _hold = now - _settledAt < RelapseWindow ? TimeSpan.FromTicks(Math.Min(2 * _hold.Ticks, MaxHold.Ticks)) : MinHold;
        _settledAt = now + _hold;
        return (health, false);
    }

    // Fallbacks answer for such a partition, with errors or with "not found".
    private bool LacksPartition(HashRing ring, int n)
    {
        var down = _suspectUntil.Keys.Where(
            node => IsSuspect(node) && !(_respondedIn.TryGetValue(node, out var round) && _round - round < RoundsUntilUnreachable))
            .ToHashSet();
        return down.Count > 0 && ring.Owners.Any(owners => owners.Take(n).All(down.Contains));
    }

    /// <summary>Outlasts the burst of timeouts that the crash of one node causes. Rounds without requests change nothing.</summary>
    private sealed class FailureStreak
    {
        private const int MinFailedPercent = 10, MinBadRounds = 3, MinRounds = 6;

        private int _badRounds, _rounds;

        public bool IsFailingAfter(RequestCounts round)
        {
            if (_badRounds > 0) _rounds = Math.Min(_rounds + 1, MinRounds);
            if (round.Total == 0) return false;
            var isBad = round.Failed * 100L >= round.Total * (long)MinFailedPercent;
            var isFailing = isBad && ++_badRounds >= MinBadRounds && _rounds >= MinRounds;
            if (!isBad || isFailing) (_badRounds, _rounds) = (0, 0);
            return isFailing;
        }
    }
}
