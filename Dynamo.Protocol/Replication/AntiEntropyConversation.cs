using System.Collections.Immutable;
using Dynamo.Core.Ring;

namespace Dynamo.Protocol;

internal readonly record struct PartitionRoot(int Partition, ulong Root);

/// <summary>Opens an exchange: the roots of all partitions that both nodes own in the ring of this epoch.</summary>
internal sealed record TreeRoots(NodeId From, long Epoch, ImmutableArray<PartitionRoot> Roots) : IWireMessage;

/// <param name="Partitions">Partitions whose roots differ.</param>
/// <param name="NotCompared">Partitions whose trees the answerer is still building, or that it does not own in its ring.</param>
internal sealed record TreeDifferences(ImmutableArray<int> Partitions, ImmutableArray<int> NotCompared) : IWireMessage;

/// <summary>Asks for the hashes below some nodes of one level of a partition's tree.</summary>
internal sealed record TreeNodes(int Partition, int Level, ImmutableArray<int> Indexes) : IWireMessage;

/// <summary>Sixteen hashes for each tree node asked for, in order.</summary>
internal sealed record TreeHashes(ImmutableArray<ulong> Hashes) : IWireMessage;

/// <summary>Asks for the keys of some leaves.</summary>
internal sealed record LeafKeys(int Partition, ImmutableArray<int> Leaves) : IWireMessage
{
    /// <summary>The <see cref="KeyDigests.CutAt"/> of the page before.</summary>
    public StorageKey? After { get; init; }
}

/// <summary>
/// One of the three requests above, from a ring that no longer has the configured number of partitions. Without this
/// number, a peer that has not heard of the split would answer for other tokens.
/// </summary>
internal sealed record SplitTreeRequest(int Partitions, IWireMessage Request) : IWireMessage;

internal readonly record struct KeyDigest(StorageKey Key, ulong Digest);

/// <param name="Leaves">How many of the leaves that were asked for, from the first, these keys are of: as many as fit the message.</param>
internal sealed record KeyDigests(ImmutableArray<KeyDigest> Keys, int Leaves) : IWireMessage
{
    /// <summary>The last key, if not even the first leaf fits.</summary>
    public StorageKey? CutAt { get; init; }
}

/// <summary>Asks a node what its anti-entropy does, for an operator.</summary>
internal sealed record ExchangeQuery : IWireMessage
{
    public static readonly ExchangeQuery Instance = new();
}

/// <param name="Peer">The node that it compares with now; null: none.</param>
/// <param name="IsBuilding">It still builds its hash trees, and compares only what it has.</param>
/// <param name="KeysDiffering">Keys that differed in the exchanges that it opened since its start.</param>
internal sealed record ExchangeReport(NodeId? Peer, bool IsBuilding, long KeysDiffering) : IWireMessage;
