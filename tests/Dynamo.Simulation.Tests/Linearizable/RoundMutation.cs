using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using Dynamo.Core.Linearizable;
using Dynamo.Core.Quorum;
using Dynamo.Core.Ring;
using Dynamo.Core.Versioning;

namespace Dynamo.Simulation.Tests.Linearizable;

/// <summary>The rules of docs/decisions/linearizable.md. A <see cref="RoundModel"/> can run without one of them.</summary>
public enum RoundRule
{
    None,
    PromisesBind,
    BallotsAreUnique,
    ProposalsAreAdopted,
    OneRoundPerNode,
    DotIsTheBallot,
    RetryFindsItsWrite,
    ProposedMeansUnknown,
    ReadsClosePromises,
    RefusalsAreAccepted,
    GapsAbstain,
    OwnVoteIsNeeded,
    FillsAwaitTheQueue,
    LateVotesAreVoid,
    RoundKeepsItsTables,
    JointQuorum,
    LaterRingAbstains,
    FormerOwnersAbstain,
    CoordinatorStays,
    MoveChecksEpoch,
    RefillAsksIncoming,
    BallotsFollowTime,
    ReapedContextFails,
    ExpiryIsAWrite,
    PlainWritesHaveACondition,
    RestoresDescend,
    OnlyEarlierWaitersShare,
}

/// <summary>The private state that a mutation changes, so that the product needs no switch for it.</summary>
internal static class RoundInternals
{
    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_electorate")]
    public static extern ref Electorate ElectorateOf(Round round);

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_proposed")]
    public static extern ref List<(Dot Dot, VersionSet State)> ProposedOf(Round round);

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_proposal")]
    public static extern ref VersionSet ProposalOf(Round round);

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_request")]
    public static extern ref StepRequest RequestOf(Round round);

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_result")]
    public static extern ref (VersionSet State, string? Refusal) ResultOf(Round round);

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_needsOwnVote")]
    public static extern ref bool NeedsOwnVoteOf(Round round);

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_tables")]
    public static extern ref QuorumGroup[] TablesOf(Electorate electorate);

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "<Coordinators>k__BackingField")]
    public static extern ref ImmutableArray<NodeId> CoordinatorsOf(Electorate electorate);
}

internal static class TurnInternals<T>
{
    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_arrivalsBeforeTurn")]
    public static extern ref long ArrivalsBeforeTurnOf(TurnQueue<T> queue);
}
