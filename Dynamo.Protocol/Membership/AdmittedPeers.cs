using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using Akka.Actor;
using Dynamo.Core.Membership;

namespace Dynamo.Protocol;

/// <summary>
/// The addresses whose gossip a node has admitted since its start, except those that have since refused it or been
/// refused. Only its gossiper writes them; the node's own clients read them on any thread.
/// </summary>
internal sealed class AdmittedPeers
{
    private static readonly ConditionalWeakTable<ActorSystem, AdmittedPeers> BySystem = [];
    private volatile ImmutableHashSet<NodeAddress> _addresses = [];

    public static AdmittedPeers Of(ActorSystem system) => BySystem.GetOrCreateValue(system);

    public bool Contains(NodeAddress address) => _addresses.Contains(address);

    public void Add(NodeAddress address) => _addresses = _addresses.Add(address);

    public void Remove(IEnumerable<NodeAddress> addresses) => _addresses = _addresses.Except(addresses);
}
