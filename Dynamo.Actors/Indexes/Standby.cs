using Dynamo.Core.Ring;

namespace Dynamo.Actors.Indexes;

/// <summary>Decides when a node takes over a duty of a peer that seems up, but is silent or failing.</summary>
internal sealed class Standby
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(3);

    private Dictionary<NodeId, TimeSpan> _servedAt = [];

    /// <param name="peers">Those that this node stands by for, each with the time of its last report if that shows progress.</param>
    /// <returns>The peers to take over from.</returns>
    public HashSet<NodeId> Review(IEnumerable<(NodeId Peer, TimeSpan? ServedAt)> peers, TimeSpan now)
    {
        _servedAt = peers.ToDictionary(of => of.Peer, of => Later(of.ServedAt, _servedAt.GetValueOrDefault(of.Peer, now)));
        return [.. _servedAt.Where(entry => now - entry.Value >= Patience).Select(entry => entry.Key)];

        static TimeSpan Later(TimeSpan? one, TimeSpan other) => one > other ? one.Value : other;
    }
}
