using System.Collections.Immutable;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;

namespace Dynamo.Core.Gossip;

/// <summary>Chooses the peers of each gossip round (section 4.8 of the paper), and notes which did not answer.</summary>
internal sealed class GossipRounds(TimeSpan interval, ImmutableArray<NodeAddress> seeds, Random random)
{
    private const long SilenceMs = 10_000;
    private readonly Dictionary<NodeAddress, long> _seedsAskedAtMs = [];
    private (NodeId Peer, long AtMs)? _asked;

    /// <summary>The peer of the last round, if it has not answered within half an interval. Reported once.</summary>
    public NodeId? TakeUnanswered(long nowMs)
    {
        var asked = _asked;
        _asked = null;
        return asked is { } last && nowMs - last.AtMs >= interval.TotalMilliseconds / 2 ? last.Peer : null;
    }

    /// <summary>The addresses to send a syn to, in order.</summary>
    /// <param name="peers">The members that are neither gone nor this node.</param>
    public ImmutableArray<NodeAddress> Next(ImmutableArray<Member> peers, Func<NodeId, bool> isUnreachable, ClusterState state, NodeAddress self, long nowMs)
    {
        var to = ImmutableArray.CreateBuilder<NodeAddress>();
        var (peer, lost) = PeerChoice.OfRound(peers, isUnreachable, random);
        if (peer is not null)
        {
            _asked = (peer.Id, nowMs);
            to.Add(peer.Address);
        }
        if (lost is not null) to.Add(lost.Address);
        // Two nodes that met cannot know whether others met too: until every founder is here, seeds are asked as if this node were alone.
        var isAlone = peer is null || state.Ring.Serving.Nodes.Any(state.IsUnmetOwner);
        // A node without a ring serves nobody, so it asks all at once.
        var asked = state.Ring.Serving.IsNone ? seeds : PeerChoice.Seed(seeds, isAlone, random) is { } seed ? [seed] : [];
        to.AddRange(asked.Where(s => s != self && !to.Contains(s)));
        foreach (var stranger in to.Where(address => isAlone && !IsOfMember(address, state)))
            _seedsAskedAtMs.TryAdd(stranger, nowMs);
        return to.ToImmutable();
    }

    /// <summary>
    /// The seeds that have been asked for a while and are still unknown. Their connections need renewing, and the failure
    /// detector does that only for members.
    /// </summary>
    internal NodeAddress[] TakeSilentSeeds(ClusterState state, long nowMs)
    {
        NodeAddress[] due = [.. _seedsAskedAtMs.Where(seed => nowMs - seed.Value >= SilenceMs).Select(seed => seed.Key)];
        foreach (var seed in due) _seedsAskedAtMs.Remove(seed);
        return Array.FindAll(due, seed => !IsOfMember(seed, state));
    }

    /// <returns>Whether the node is the peer of the open round.</returns>
    public bool Answered(NodeId from)
    {
        if (_asked?.Peer != from) return false;
        _asked = null;
        return true;
    }

    private static bool IsOfMember(NodeAddress address, ClusterState state) =>
        state.Members.Values.Any(member => member.Address == address);
}
