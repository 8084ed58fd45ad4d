using System.Collections.Immutable;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;
using Dynamo.Core.Versioning;

namespace Dynamo.Core.Identity;

/// <summary>A node as it has described itself to the node that carries out an <see cref="Init"/>.</summary>
/// <param name="Store">The id with which its store began to wait. A crash does not change it.</param>
/// <param name="Founders">As it is configured.</param>
/// <param name="Id">The id of the cluster that it has, or is joining.</param>
/// <param name="Copy">The state in its store, if that is a copy.</param>
internal sealed record Candidate(
    Member Member, StoreId Store, ImmutableArray<NodeId> Founders, bool HoldsLevel, long? Id, ClusterState? Copy);
