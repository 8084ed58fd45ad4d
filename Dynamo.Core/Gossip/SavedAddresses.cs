using System.Collections.Immutable;
using Dynamo.Core.Membership;

namespace Dynamo.Core.Gossip;

/// <summary>
/// The store of a renamed node may be a copy, whose saved addresses lead to the original's nodes. So the node hides each
/// member from its clients and its own actors until that member has answered there (docs/decisions/admission.md).
/// </summary>
/// <param name="isRenamed">The node has a former cluster name. Otherwise it hides nobody.</param>
/// <param name="isAdmitted">Whether the node has admitted the gossip from an address.</param>
internal sealed class SavedAddresses(bool isRenamed, Func<NodeAddress, bool> isAdmitted)
{
    private ImmutableArray<NodeAddress> _unanswered = [];

    /// <returns>True: other members are hidden than at the last call.</returns>
    public bool Update(ClusterView view)
    {
        if (!isRenamed) return false;
        var former = _unanswered;
        _unanswered = [.. Unanswered(view).Select(member => member.Address)];
        return !former.SequenceEqual(_unanswered);
    }

    /// <summary>A member answers at its saved address after a rename in place. A copy is found through the seeds.</summary>
    public IEnumerable<NodeAddress> ToAsk(ImmutableArray<NodeAddress> seeds, NodeAddress self) =>
        _unanswered.IsEmpty ? [] : _unanswered.Union(seeds).Where(address => address != self);

    /// <summary>The view in which the hidden members look like founders that have not started, and its hash.</summary>
    public (ClusterView View, ulong Hash) Shown(ClusterView view, ulong hash)
    {
        if (!isRenamed) return (view, hash);
        var hidden = Unanswered(view).Select(member => member.Id).ToArray();
        if (hidden.Length == 0) return (view, hash);
        var state = view.State with { Members = view.State.Members.RemoveRange(hidden) };
        return (view with { State = state, Unreachable = view.Unreachable.Except(hidden) }, hash + (ulong)hidden.Length);
    }

    private IEnumerable<Member> Unanswered(ClusterView view) =>
        view.State.Present.Where(member => member.Id != view.Self && !isAdmitted(member.Address));
}
