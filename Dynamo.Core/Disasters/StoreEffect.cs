using Dynamo.Core.Membership;

namespace Dynamo.Core.Disasters;

/// <summary>What a node must do to its store after a <see cref="StoreEvent"/>.</summary>
internal enum StoreEffect
{
    None,

    /// <summary>Save <see cref="StoreLifecycle.Answers"/>.</summary>
    SaveAnswers,

    /// <summary>Open a gap over all tokens, so that the store refills.</summary>
    OpenGap,

    /// <summary>Close the gap that the store was created with.</summary>
    CloseGap,

    /// <summary>
    /// Give the store a new id and a gap over all tokens, and report the end of that write as an event.
    /// </summary>
    MarkRolledBack,

    /// <summary>Stop the node's actors, set all records aside, and only then save the step's state.</summary>
    SetAside,
}

/// <summary>The result of a <see cref="StoreEvent"/>.</summary>
/// <param name="State">The cluster's state with which the node goes on.</param>
internal readonly record struct StoreStep(
    StoreLifecycle Store, ClusterState State, StoreEffect Effect = StoreEffect.None);
