using Dynamo.Core.Ring;

namespace Dynamo.Core.Linearizable;

/// <summary>The replicas that have been asked for one step of a <see cref="Round"/>, and their votes.</summary>
internal sealed class StepTally
{
    private readonly List<NodeId> _awaited = [];
    private readonly List<(NodeId Node, VoteKind Kind)> _votes = [];

    /// <summary>In the order of their votes.</summary>
    public IEnumerable<NodeId> InFavour => _votes.Where(vote => vote.Kind == VoteKind.Counts).Select(vote => vote.Node);

    /// <summary>Some replica has promised a higher ballot.</summary>
    public bool IsOutbid => _votes.Exists(vote => vote.Kind == VoteKind.Outbid);

    public bool IsAwaited(NodeId node) => _awaited.Contains(node);

    public bool HasVoted(NodeId node) => _votes.Exists(vote => vote.Node == node);

    public bool IsInFavour(NodeId node) => _votes.Contains((node, VoteKind.Counts));

    public bool IsFull(NodeId node) => _votes.Contains((node, VoteKind.Full));

    public void Await(NodeId node)
    {
        if (!IsAwaited(node)) _awaited.Add(node);
    }

    public void Count(NodeId node, VoteKind kind)
    {
        _awaited.Remove(node);
        _votes.Add((node, kind));
    }

    public void Clear()
    {
        _awaited.Clear();
        _votes.Clear();
    }
}
