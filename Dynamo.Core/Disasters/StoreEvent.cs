using Dynamo.Core.Membership;
using Dynamo.Core.Storage;
using Dynamo.Core.Tombstones;
using Dynamo.Core.Versioning;

namespace Dynamo.Core.Disasters;

/// <summary>What the storage engine says about its store at the time of an event.</summary>
/// <param name="IsVolatile">The memory engine, whose stores never come back.</param>
/// <param name="IsCopy">The operator has marked the store with the file is-a-copy, and it had joined no cluster since.</param>
internal readonly record struct StoreFacts(StoreId Id, StoreGaps Gaps, bool IsVolatile, bool IsCopy, bool HasSetAside);

/// <summary>
/// An input of <see cref="StoreLifecycle"/>. Each comes with a cluster state, by default the node's own.
/// </summary>
internal closed record StoreEvent
{
    /// <summary>The node is about to gossip for the first time.</summary>
    public sealed record Opened : StoreEvent;

    /// <summary>A peer knows an earlier life of this node.</summary>
    public sealed record FormerLifeMet : StoreEvent;

    /// <summary>Comes with the merge of the node's own state and a peer's difference.</summary>
    public sealed record Merged(ClusterState Own) : StoreEvent;

    /// <summary>Comes with any state that is to replace the node's own, which an old store must not adopt.</summary>
    public sealed record Proposed(ClusterState Own) : StoreEvent;

    /// <summary>Comes with a state that the node adopts. Each round repeats it, in case a write has failed.</summary>
    public sealed record Adopting : StoreEvent;

    /// <summary>The node is about to begin or answer a roll call.</summary>
    public sealed record RollCallDue : StoreEvent;

    /// <summary>The store has synced an answer to a roll call.</summary>
    public sealed record Answered(AnswerLog Answers) : StoreEvent;

    /// <summary>The write of <see cref="StoreEffect.MarkRolledBack"/> has ended.</summary>
    public sealed record RollbackWriteEnded(bool HasSucceeded) : StoreEvent;
}
