namespace Dynamo.Tests.Checker;

/// <summary>
/// Every reason for which a rule lets a wrong response pass. Each is a named limit in docs/reference/guarantees.md, which says what
/// it covers, and each use goes through <see cref="Tally"/>.
/// </summary>
public enum Excuse
{
    UnknownOutcome,
    ResentPut,
    SplitViews,
    HiddenVersion,
    ConcurrentDelete,
    LostStamp,
    WrongClocks,
    WeakQuorumInMove,
    RemovedNode,
    UnreachedNode,
    LostMajority,
    LateConsumer,
    FeedTurnedOff,
    OldCopy,
    StrayDisk,
    UnseenRollback,
    TooFewPrimaries,
    ForgottenPut,
}
