using Dynamo.Core.Membership;
using Dynamo.Core.Replicas;
using Dynamo.Core.Ring;

namespace Dynamo.Core.Identity;

/// <summary>A cluster as one of its nodes has described it.</summary>
internal sealed record ClusterSighting(string Name, NodeId Node, ClusterState State)
{
    private const int MaxAddressesShown = 3;

    /// <summary>The node has said that it keeps its data only in memory.</summary>
    public bool IsInMemory { get; init; }

    public ClusterIdentity Identity => ClusterIdentity.Of(Name, State);

    /// <summary>The address of the node that has responded.</summary>
    public NodeAddress Source => State.Members.GetValueOrDefault(Node)?.Address ?? default;

    /// <summary>False for a node that waits for a cluster.</summary>
    public bool IsFormed => Completeness.IsFormed(State);

    /// <summary>Whether a present or a gone member has the address.</summary>
    public bool Lists(NodeAddress address) => State.Members.Values.Any(member => member.Address == address);

    public bool ListsMost(IReadOnlyCollection<NodeAddress> addresses) => 2 * addresses.Count(Lists) > addresses.Count;

    public override string ToString()
    {
        var addresses = State.Present.Select(member => member.Address.ToString()).Order(StringComparer.Ordinal).ToArray();
        var shown = string.Join(", ", addresses.Take(MaxAddressesShown));
        return $"{Identity} at {shown}{(addresses.Length > MaxAddressesShown ? " and others" : "")}";
    }
}
