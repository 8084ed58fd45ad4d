using Dynamo.Core.Membership;
using Dynamo.Core.Ring;

namespace Dynamo.Actors.Gossip;

/// <summary>The gossiper as its parts see it. Its state may change while they carry out effects.</summary>
internal interface IGossipNode
{
    Member Self { get; }

    /// <summary>Heads every message that this node sends.</summary>
    Origin Origin { get; }

    ClusterState State { get; }

    /// <summary>Time without this node's pauses.</summary>
    long NowMs { get; }

    void Change(ClusterState state);

    /// <summary>Raises this node's incarnation above the suspected one.</summary>
    void Refute(long incarnation);

    bool IsUnreachable(NodeId peer);
}
