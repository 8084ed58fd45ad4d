namespace Dynamo.Tests.Checker;

/// <summary>One rule for each row of docs/internals/rules.md.</summary>
public enum Rule
{
    Durable,
    ReadsSeeWrites,
    StrictQuorums,
    DeletedStaysDeleted,
    NoFalseSibling,
    NothingWritten,
    LastWriteWins,
    UpdatesApplyOnce,
    AtomicMaps,
    TrueConditions,
    OneWinner,
    Linearizable,
    Expiry,
    KeptTtl,
    CompleteListing,
    CompleteQueries,
    OrderedQueries,
    FeedMirrors,
    FeedOrder,
    FeedCaughtUp,
    FeedCursors,
    TrueLookups,
    OptionsHold,
    DropHolds,
    GrantsHold,
    BackupHolds,
    BackupEnds,
    RestoreHolds,
    Sessions,
    BulkOrder,
    TrueReplays,
    OneOrder,
    Convergence,
    Available,
    Progress,
    TrueLosses,
    NothingHidden,
    NothingDestroyed,
    RecoveryHolds,
    NotOutvoted,
    SafeStops,
    RecoveryPoint,
    AwaitedWrites,
    SeededReads,
    BucketStays,
    TrueCommands,
    HonestSites,
    SafeOptions,
}

public sealed record Violation(Rule Rule, string Text)
{
    public override string ToString() => $"{Rule}: {Text}";
}
