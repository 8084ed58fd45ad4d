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
    /// <summary>Null: the violation concerns no single bucket.</summary>
    public string? Bucket { get; init; }

    /// <summary>The data centre that gave the response; null: the only one, or any.</summary>
    public string? Site { get; init; }

    /// <summary>When the response and the requests that it contradicts ran, in seconds.</summary>
    public IReadOnlyList<(double Start, double End)> Times { get; init; } = [];

    public override string ToString() => $"{Rule}: {Text}";
}
