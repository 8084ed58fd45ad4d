using System.Collections.Immutable;
using Dynamo.Core.Membership;

namespace Dynamo.Core.Tests.Identity;

/// <summary>Clusters in which one letter is both a node's name and its host.</summary>
internal static class Clusters
{
    public static Member MemberAt(char node) => new(new($"{node}"), new($"{node}", 1), 1, MemberStatus.Joining, "", 1);

    public static ImmutableArray<NodeAddress> AddressesOf(string nodes) => [.. nodes.Select(node => MemberAt(node).Address)];

    public static ClusterState Of(long id, string nodes) => Of(id, [.. nodes.Select(MemberAt)]);

    public static ClusterState Of(long id, Member[] members) => members.Aggregate(
        ClusterState.Empty.With(new ClusterHeader(FeatureLevel.V0150, id)).With(FirstRing.Of(members, 2, 3)),
        (state, member) => state.With(member));
}
