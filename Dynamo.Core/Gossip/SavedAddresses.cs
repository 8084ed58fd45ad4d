using System.Collections.Immutable;
using Dynamo.Core.Membership;
using Dynamo.Core.Replicas;
using Dynamo.Core.Ring;

namespace Dynamo.Core.Gossip;

/// <summary>
/// A member's saved address may lead to another cluster: to the original of a copy, or to a stranger that has taken it over. While a
/// member's address is in doubt, a node hides that address from its clients and its own actors, and shows the member as down
/// (docs/decisions/membership.md).
/// </summary>
/// <param name="isAdmitted">Whether the node has admitted the gossip from an address.</param>
/// <param name="isOfOtherCluster">Whether a node of another cluster responds at an address.</param>
internal sealed class SavedAddresses(Func<NodeAddress, bool> isAdmitted, Func<NodeAddress, bool> isOfOtherCluster)
{
    private ImmutableArray<NodeId> _hidden = [];

    /// <summary>The node is configured with its cluster's former name.</summary>
    public bool HasFormerName { get; init; }

    /// <summary>The cluster as the node's store knew it at the start. A copy's has the original's addresses.</summary>
    public ClusterState Saved { get; init; } = ClusterState.Empty;

    /// <returns>True: the addresses of other members are hidden than at the last call.</returns>
    public bool Update(ClusterView view)
    {
        var former = _hidden;
        _hidden = Hidden(view);
        return !former.SequenceEqual(_hidden);
    }

    /// <summary>A member answers at its saved address after a rename in place. A copy is found through the seeds.</summary>
    public IEnumerable<NodeAddress> ToAsk(ClusterView view, ImmutableArray<NodeAddress> seeds, NodeAddress self)
    {
        NodeAddress[] unanswered = HasFormerName ? [.. Unanswered(view).Select(member => member.Address)] : [];
        return unanswered.Length == 0 ? [] : unanswered.Union(seeds).Where(address => address != self);
    }

    /// <summary>The view in which those members are down and have no port, and its hash.</summary>
    public (ClusterView View, ulong Hash) Shown(ClusterView view, ulong hash)
    {
        var hidden = Hidden(view);
        if (hidden.IsEmpty) return (view, hash);
        var members = view.State.Members;
        foreach (var node in hidden) members = members.SetItem(node, members[node].WithHiddenAddress());
        var shown = view with { State = view.State with { Members = members }, Unreachable = view.Unreachable.Union(hidden) };
        return (shown, hash + (ulong)hidden.Length);
    }

    private ImmutableArray<NodeId> Hidden(ClusterView view)
    {
        var mayBeNewCopy = HasFormerName && view.State.Members.GetValueOrDefault(view.Self) is { } self && !IsAsSaved(self);
        var inDoubt = Unanswered(view).Where(member => (mayBeNewCopy && IsAsSaved(member)) || isOfOtherCluster(member.Address));
        return [.. inDoubt.Select(member => member.Id)];
    }

    // The init of a clone gives its waiting members their new addresses, by which they must find themselves in the directory.
    private bool IsAsSaved(Member member) => Saved.Members.GetValueOrDefault(member.Id)?.Address == member.Address;

    private IEnumerable<Member> Unanswered(ClusterView view) =>
        view.State.Present.Where(member => member.Id != view.Self && !isAdmitted(member.Address));
}
