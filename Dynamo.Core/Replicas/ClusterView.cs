using System.Collections.Immutable;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;

namespace Dynamo.Core.Replicas;

/// <summary>One node's view of the cluster: the agreed state, and the nodes that it believes down now.</summary>
internal sealed record ClusterView(NodeId Self, ClusterState State, ImmutableHashSet<NodeId> Unreachable)
{
    // By partition. Chosen on first use: two threads may both choose, with equal results.
    private Choice?[] _choices = [];

    // What was chosen may not hold for a changed copy.
    private ClusterView(ClusterView original)
    {
        (Self, State, Unreachable, IsReversed, IsInDoubt) = (original.Self, original.State, original.Unreachable, original.IsReversed, original.IsInDoubt);
        _choices = [];
    }

    /// <summary>
    /// Requests ask their other replicas in the order of the names, or in reverse. The order is the same for all keys, so that the answers which requests of one moment wait for
    /// come from few nodes, in few messages (docs/decisions/overload.md).
    /// </summary>
    public bool IsReversed { get; init; }

    /// <summary>The node may have been removed, and asks (<see cref="Gossip.Lifecycle"/>): until it knows, it takes no requests.</summary>
    public bool IsInDoubt { get; init; }

    /// <summary>The owners that serve each partition now.</summary>
    public HashRing Ring => State.Ring.Serving;

    public FeatureLevel Level => State.Level;

    /// <summary>The node is a member, not gone, and not believed down. A removed node may still be an owner until its partitions have moved.</summary>
    public bool IsHealthy(NodeId node) => !Unreachable.Contains(node) && State.Members.TryGetValue(node, out var member) && !member.IsGone;

    /// <summary>The participants of a request for a key of the partition. All its requests get the same ones until the view changes.</summary>
    /// <param name="n">The bucket's N.</param>
    public Choice ParticipantsOf(int partition, int n)
    {
        var choices = _choices;
        if (choices.Length != Ring.PartitionCount) _choices = choices = new Choice?[Ring.PartitionCount];
        return choices[partition] is { } made && made.N == n ? made : choices[partition] = Choose(partition, n);
    }

    public bool Equals(ClusterView? other) =>
        other is not null && Self == other.Self && IsReversed == other.IsReversed && IsInDoubt == other.IsInDoubt
        && State.Equals(other.State) && Unreachable.Equals(other.Unreachable);

    public override int GetHashCode() => HashCode.Combine(Self, State, Unreachable);

    public NodeAddress? AddressOf(NodeId node) => State.Members.TryGetValue(node, out var member) ? member.Address : null;

    private Choice Choose(int partition, int n)
    {
        var chosen = Placement.For(State, partition, n).Choose(this);
        return new Choice(n, chosen[0].Node, InOrder(chosen));
    }

    // Fallbacks, which may hold nothing to read, and nodes that are believed down come last.
    private ImmutableArray<Participant> InOrder(ImmutableArray<Participant> chosen)
    {
        var first = chosen.FirstOrDefault(p => p.Node == Self, chosen[0]);
        var others = chosen.Remove(first);
        var primaries = others.RemoveAll(p => !p.IsPrimary || !IsHealthy(p.Node)).Sort((a, b) => IsReversed ? b.Node.CompareTo(a.Node) : a.Node.CompareTo(b.Node));
        return [first, .. primaries, .. others.RemoveRange(primaries)];
    }

    /// <param name="First">The first in the order of the preference list: all nodes that agree on the ring and on who is up name the same one.</param>
    /// <param name="Participants">The node itself first, if it is one of them.</param>
    public sealed record Choice(int N, NodeId First, ImmutableArray<Participant> Participants);
}
