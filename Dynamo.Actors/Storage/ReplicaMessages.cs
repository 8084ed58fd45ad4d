using System.Collections.Immutable;
using Akka.Actor;
using Dynamo.Core.Linearizable;
using Dynamo.Core.Storage;
using Dynamo.Protocol;

namespace Dynamo.Actors.Storage;

/// <summary>A write that this node coordinates; its store mints the dot. Never leaves the process.</summary>
internal readonly record struct MintItem(Mint Mint)
{
    /// <summary>Whether other replicas may get the write before it is on this node's disk.</summary>
    public bool MaySpreadEarly => Mint.MaySpreadEarly;

    /// <inheritdoc cref="ClientRequest.Trace"/>
    public TraceParent? Trace { get; init; }
}

/// <param name="Notify">Gets <see cref="DotsAssigned"/> before the fsync.</param>
internal sealed record MintBatch(ImmutableArray<MintItem> Items, IActorRef? Notify = null);

/// <summary>The store has applied the batch and is syncing it. <see cref="Minted"/> or a failure follows.</summary>
internal sealed record DotsAssigned(MintBatch Batch, ImmutableArray<Applied> Applied);

/// <summary>The store has applied the steps and is syncing them. Its real votes follow.</summary>
/// <param name="Votes">Those that the replica gives if its commit succeeds.</param>
internal sealed record StepsApplied(StepBatch Batch, Vote[] Votes);

/// <summary>The result of each write of a <see cref="MintBatch"/>, in the same order.</summary>
internal sealed record Minted(ImmutableArray<Applied> Applied, bool Synced);

/// <summary>
/// The node is about to stop, and is to get no record that no peer has. Returned once the store has committed every write that
/// it will ever take; a store that has failed gives <see cref="AdminRefused"/>.
/// </summary>
internal sealed record BeginHandoff;
