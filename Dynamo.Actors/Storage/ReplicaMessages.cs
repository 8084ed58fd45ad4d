using System.Collections.Immutable;
using Akka.Actor;
using Dynamo.Core.Buckets;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Core.Versioning;
using Dynamo.Protocol;

namespace Dynamo.Actors.Storage;

/// <summary>A write that this node coordinates; its store mints the dot. Never leaves the process.</summary>
public readonly record struct MintItem(Mint Mint)
{
    /// <summary>
    /// Whether other replicas may get the write before it is on this node's disk. If that fails, the write exists elsewhere alone; only a plain one does no harm then,
    /// since nothing depends on what this store holds.
    /// </summary>
    public bool MaySpreadEarly => Mint is { Conflicts: ConflictMode.Siblings, Terms: null, Again: null };

    /// <inheritdoc cref="ClientRequest.Trace"/>
    public TraceParent? Trace { get; init; }
}

/// <param name="Notify">Gets <see cref="DotsAssigned"/> before the fsync.</param>
public sealed record MintBatch(ImmutableArray<MintItem> Items, IActorRef? Notify = null);

/// <summary>The store has applied the batch and is syncing it. <see cref="Minted"/> or a failure follows.</summary>
internal sealed record DotsAssigned(MintBatch Batch, ImmutableArray<Applied> Applied);

/// <summary>The result of each write of a <see cref="MintBatch"/>, in the same order.</summary>
public sealed record Minted(ImmutableArray<Applied> Applied, bool Synced);


/// <summary>The node is about to stop, and is to get no record that no peer has. Returned once it holds.</summary>
internal sealed record RefuseWrites;
