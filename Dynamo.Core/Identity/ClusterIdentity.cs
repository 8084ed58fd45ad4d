using Dynamo.Core.Membership;

namespace Dynamo.Core.Identity;

/// <summary>A cluster as clients and backups know it. They lack the roll calls, and so go by the state's header.</summary>
/// <param name="Founding">Differs from the <see cref="ClusterId"/> only after an earlier release's merge or recovery.</param>
internal readonly record struct ClusterIdentity(string Name, long Founding)
{
    public static ClusterIdentity Of(string name, ClusterState state) => new(name, state.Header.FoundingId);

    public override string ToString() => $"'{Name}' (id {Founding})";
}
