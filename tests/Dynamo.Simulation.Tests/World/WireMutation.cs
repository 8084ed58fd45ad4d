namespace Dynamo.Simulation.Tests.World;

/// <summary>Rules between nodes, broken on purpose between their actors and the wire (docs/testing.md).</summary>
public enum WireMutation
{
    None,

    /// <summary>Every node that the reaper asks answers as the reaper wants, as if it did not ask.</summary>
    AllAgreeToReap,

    /// <summary>An owner answers that it has stored a hint, and has not: the hint is dropped all the same.</summary>
    HintsNotStored,

    /// <summary>A replica answers that it has stored a put, and has not: W copies are promised and one exists.</summary>
    PutsNotStored,

    /// <summary>A fallback answers that it keeps a hint, and does not.</summary>
    FallbacksKeepNothing,

    /// <summary>Other nodes' answers to a read count, but are empty: R is in effect 1.</summary>
    ReadsOfOthersEmpty,

    /// <summary>An owner answers that it has taken what a former owner hands off, and has not: the former owner drops the only copy.</summary>
    HandOffsNotStored,

    /// <summary>New owners are said to have received their partitions as soon as a plan spreads: they count in quorums while they hold nothing.</summary>
    AllReceivedAtOnce,

    /// <summary>Of two plans for one epoch, each node keeps the one that it heard first.</summary>
    BothPlansWin,

    /// <summary>Nodes that hear of a plan by gossip have another table than the node that committed it.</summary>
    TablesDiffer,

    /// <summary>The hash trees of two owners never differ.</summary>
    TreesAgree,

    /// <summary>Replicas other than the coordinator do not know that a value expires.</summary>
    ValuesDoNotExpire,

    /// <summary>A conditional put is carried out whatever the key holds.</summary>
    ConditionsIgnored,

    /// <summary>An update that is sent again has another id, so that it counts twice.</summary>
    ResentUpdatesAreNew,

    /// <summary>A restarted process uses the reply addresses of its predecessor.</summary>
    ReplyAddressesRepeat,

    /// <summary>Every peer seems to have the asker's time, so each node trusts its own clock.</summary>
    OwnClockTrusted,

    /// <summary>Node n1 sends plain digests to verify, as older releases do.</summary>
    ScansWithoutLiveness,

    /// <summary>An update of a data type sees only its coordinator's record.</summary>
    UpdatesDoNotRead,
}
