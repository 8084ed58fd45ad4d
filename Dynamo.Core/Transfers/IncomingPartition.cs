using System.Collections.Immutable;
using Dynamo.Core.Replicas;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;

namespace Dynamo.Core.Transfers;

/// <summary>
/// The fill of one partition, with its progress. Chunks from one source bring the bulk, and a comparison of hash trees
/// with each source brings the rest.
/// </summary>
/// <param name="owners">The sources. The first sends the chunks of a move.</param>
internal sealed class IncomingPartition(
    int partition, HashRing ring, ImmutableArray<NodeId> owners, StorageKey? resumeAfter, TimeSpan began,
    FillCause cause = FillCause.Move)
{
    private readonly Queue<NodeId> _toCompare = new(ComparisonsOf(owners, cause));
    private readonly Dictionary<NodeId, StoreGaps> _compared = [];
    private NodeId? _streamedFrom;

    public int Partition => partition;

    public FillCause Cause => cause;

    /// <summary>The store's gaps when the fill began. A gap that opens later needs another fill.</summary>
    public StoreGaps OwnGaps { get; init; } = StoreGaps.None;

    public NodeId Source => NextToCompare ?? owners.FirstOrDefault();

    /// <summary>The last key received; null before the first.</summary>
    public StorageKey? Cursor { get; private set; } = resumeAfter;

    /// <summary>No stream is running. A refill may lack little, so it begins with a comparison.</summary>
    public bool IsCopied { get; private set; } = cause == FillCause.Gap || owners.IsEmpty;

    public long Keys { get; private set; }

    public long Bytes { get; private set; }

    /// <summary>The owner to compare with next; null when all have been compared.</summary>
    public NodeId? NextToCompare => _toCompare.TryPeek(out var owner) ? owner : null;

    /// <summary>The next comparison may end early and ask for a stream, once for each source of a refill.</summary>
    public bool MayStream => cause == FillCause.Gap && _streamedFrom != NextToCompare;

    /// <summary>The gaps that each source had during its first comparison.</summary>
    public IReadOnlyDictionary<NodeId, StoreGaps> SourceGaps => _compared;

    /// <summary>A source whose gap may only mean that it is a founder which has just started.</summary>
    internal NodeId? UndecidedSource =>
        _compared.Where(source => source.Value.IsUndecided).Select(source => (NodeId?)source.Key).FirstOrDefault();

    public void Stored(StoredChunk chunk)
    {
        Keys += chunk.Keys;
        Bytes += chunk.Bytes;
        Cursor = chunk.Last ?? Cursor;
        IsCopied = chunk.IsLast;
    }

    /// <summary>Streams the partition from the source that is being compared, before that comparison is repeated.</summary>
    public void BeginStream() => (_streamedFrom, Cursor, IsCopied) = (NextToCompare, null, false);

    /// <summary>This node is an owner already, so the comparisons suffice.</summary>
    internal void SkipStream() => IsCopied = true;

    public void Compared(StoreGaps sourceGaps) => _compared.TryAdd(_toCompare.Dequeue(), sourceGaps);

    public PartitionProgress Progress(TimeSpan now) => new(
        partition, owners.IsEmpty ? null : Source, Keys, Bytes, IsCopied ? 1 : ring.Covered(partition, Cursor), now - began, "");

    // A put that this node acknowledged before it lost its disk may still be in flight, and reach its quorum on a source that
    // has been compared. The comparison with its coordinator outlasts the put, so a refill then asks the earlier sources again.
    private static ImmutableArray<NodeId> ComparisonsOf(ImmutableArray<NodeId> owners, FillCause cause) => cause switch
    {
        FillCause.Lag => [],
        FillCause.Gap => [.. owners, .. owners.SkipLast(1)],
        _ => owners,
    };
}

/// <summary>A received chunk; those of its records that belong to this node are stored.</summary>
/// <param name="Last">Its last key; null: it was empty.</param>
/// <param name="IsLast">The source has no more.</param>
internal readonly record struct StoredChunk(int Keys, long Bytes, StorageKey? Last, bool IsLast);
