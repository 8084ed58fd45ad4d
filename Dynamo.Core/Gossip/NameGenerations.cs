using Dynamo.Core.Membership;
using Dynamo.Core.Ring;

namespace Dynamo.Core.Gossip;

/// <summary>The successive member names of a machine whose own name is fixed: n, n.2, n.3, …</summary>
internal static class NameGenerations
{
    /// <summary>The first generation of the name that has neither left nor been removed.</summary>
    public static NodeId UsableName(this ClusterState state, NodeId name)
    {
        var usable = name;
        for (var generation = 2; state.IsGone(usable); generation++) usable = new NodeId($"{name}.{generation}");
        return usable;
    }

    public static bool IsGenerationOf(this NodeId member, NodeId name) =>
        member == name || member.Name.StartsWith($"{name}.", StringComparison.Ordinal);
}
