namespace Dynamo.Simulation.Tests.Known;

/// <summary>The circumstances of a known fault. The code that brings them about notes them in the cluster.</summary>
public enum Hazard
{
    /// <summary>A node has run on a disk of a recovery that was given up before it could make a store old.</summary>
    YoungRecovery,

    /// <summary>The members refuse such a recovery only because it would discard a change of the ring.</summary>
    RefusalForPlan,

    /// <summary>The members that are up, and not on a stray disk, are no majority.</summary>
    TooFewRefusals,

    /// <summary>A member starts empty beside a stray disk, and shares no partition with a healthy member.</summary>
    EmptyMemberWithoutReplicas,

    /// <summary>A member restarts, and reaches only stray disks that are a majority of their own ring.</summary>
    RestartBesideSmallerRing,

    /// <summary>In a rebuilt ring of three, one node starts on its old disk and another one starts empty.</summary>
    OldMachineDuringRefill,

    /// <summary>A linearizable collection is queried while no majority of its primaries can store a vote.</summary>
    TooFewVoters,

    /// <summary>A node loses its disk while a put's coordinator has a hung disk, and its third replica a slow one.</summary>
    RefillBesideTwoSlowDisks,
}
