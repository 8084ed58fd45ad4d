using System.Collections.Immutable;
using Akka.Actor;
using Dynamo.Core.Membership;

namespace Dynamo.Actors.Membership;

/// <summary>The addresses of the current <see cref="Core.Gossip.Mismatches"/>.</summary>
internal sealed record MismatchedPeers(ImmutableHashSet<NodeAddress> Addresses);

/// <summary>
/// Addresses of removed or misconfigured nodes, whose writes are refused.
/// A node that was cut off when it was removed does not know so at first when it returns, and its
/// writes may revive keys that were deleted, and their tombstones reaped, while it was away.
/// </summary>
internal sealed class FencedPeers
{
    private HashSet<NodeAddress> _addresses = [];
    private ImmutableHashSet<NodeAddress> _mismatched = [];

    public void Use(MismatchedPeers peers) => _mismatched = peers.Addresses;

    public void Use(ClusterState state) => _addresses =
        [.. state.Members.Values.Where(state.IsFenced).Select(m => m.Address).Except(state.Present.Select(m => m.Address))];

    public bool Has(IActorRef sender) =>
        _addresses.Count + _mismatched.Count > 0 && sender.Path.Address is { Host: { } host, Port: { } port }
        && new NodeAddress(host, port) is var address && (_addresses.Contains(address) || _mismatched.Contains(address));
}
