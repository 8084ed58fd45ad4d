using System.Collections.Immutable;
using Dynamo.Core.Buckets;
using Dynamo.Core.Listing;
using Dynamo.Core.Ring;
using Dynamo.Core.Versioning;

namespace Dynamo.Protocol;

/// <param name="HintFor">Read the hint kept for this node, not the replica's own record.</param>
/// <param name="DigestOnly">Answer with the set's digest.</param>
internal sealed record ReadItem(StorageKey Key, NodeId? HintFor, bool DigestOnly)
{
    /// <summary>The siblings of the set may come with empty values.</summary>
    public bool OmitsValues { get; init; }

    /// <inheritdoc cref="ClientRequest.Trace"/>
    public TraceParent? Trace { get; init; }
}

/// <summary>The reads that gathered for one replica; answered by one <see cref="ReadAnswers"/>, in the same order.</summary>
internal sealed record ReadBatch(ImmutableArray<ReadItem> Items) : StoreRequest;

/// <param name="Set">Null for a digest read, and if the set does not fit the answer: then read it by <see cref="SliceRequest"/>.</param>
/// <param name="IsFailed">The record cannot be read; neither set nor digest is known.</param>
internal readonly record struct ReadAnswer(VersionSet? Set, ulong Digest, bool IsFailed = false)
{
    public static readonly ReadAnswer Failed = new(null, 0, IsFailed: true);
}

internal sealed record ReadAnswers(ImmutableArray<ReadAnswer> Answers) : IWireMessage
{
    /// <summary>The replica refuses writes, and so may lack recent ones for a long time.</summary>
    public bool RefusesWrites { get; init; }
}

/// <summary>Reads one record in slices, each of which fits one message; answered by <see cref="SetSlice"/>.</summary>
/// <param name="HintFor">As in <see cref="ReadItem"/>.</param>
/// <param name="After">The last dot of the slice before; null: the first slice is wanted.</param>
internal sealed record SliceRequest(StorageKey Key, NodeId? HintFor, Dot? After) : StoreRequest;

/// <param name="Set">A valid set of some of the record's siblings; null: the record cannot be read.</param>
/// <param name="Last">Its last dot; null: no slices follow.</param>
internal sealed record SetSlice(VersionSet? Set, Dot? Last) : IWireMessage;

/// <summary>A set for a replica to merge in.</summary>
/// <param name="HintFor">Keep the set as a hint for this node; null: the receiver is a replica itself.</param>
internal readonly record struct WriteItem(
    StorageKey Key, VersionSet Set, NodeId? HintFor, ConflictMode Conflicts, WriteCause Cause)
{
    /// <inheritdoc cref="ClientRequest.Trace"/>
    public TraceParent? Trace { get; init; }
}

/// <summary>Sets for one replica to merge in; answered by one <see cref="WriteAnswers"/>, in the same order.</summary>
internal sealed record WriteBatch(ImmutableArray<WriteItem> Items) : StoreRequest
{
    public int Count => Items.Length;
}

internal enum WriteOutcome : byte
{
    Stored = 0,

    /// <summary>Stored, and on disk.</summary>
    Synced = 1,

    /// <summary>The replica refused it, or its commit failed or timed out. It may be stored all the same.</summary>
    Refused = 2,
}

/// <summary>A write that a last-write-wins record keeps in the place of the one it was sent, for its later stamp.</summary>
/// <param name="Item">The place in the batch.</param>
/// <param name="StampMs">Milliseconds since 1970.</param>
/// <param name="IsCovered">The record's clock already covered the write that it was sent.</param>
internal readonly record struct KeptWrite(int Item, long StampMs, bool IsCovered = false);

/// <param name="Kept">Items that were merged in and did not win; usually none.</param>
internal sealed record WriteAnswers(ImmutableArray<WriteOutcome> Outcomes, ImmutableArray<KeptWrite> Kept) : IWireMessage
{
    public WriteAnswers(ImmutableArray<WriteOutcome> outcomes)
        : this(outcomes, [])
    {
    }

    /// <summary>The replica may lack earlier writes of the batch's last-write-wins keys.</summary>
    internal bool IsIncomplete { get; init; }

    /// <summary>The write that was kept in the item's place; null: the item was taken, or refused.</summary>
    public KeptWrite? KeptOf(int item)
    {
        foreach (var kept in Kept)
            if (kept.Item == item) return kept;
        return null;
    }
}

/// <summary>A listing's question to one replica: its next keys of a range of tokens, both ends included; answered by <see cref="KeysPage"/>.</summary>
/// <param name="After">The last key of the page before; null: the first page is wanted.</param>
/// <param name="Bucket">Empty: one key of each bucket in the page is wanted.</param>
/// <param name="Prefix">The first bytes of the keys wanted.</param>
internal sealed record KeysRequest(Token First, Token Last, StorageKey? After, string Bucket, ReadOnlyMemory<byte> Prefix,
    int Max) : StoreRequest
{
    /// <inheritdoc cref="ListRequest.SpansBuckets"/>
    public bool SpansBuckets { get; init; }

    /// <summary>An incomplete replica lists the keys that it has.</summary>
    public bool AllowsStale { get; init; }

    /// <summary>Only within a <see cref="KeysClaim"/>: the keys without a sort key are left out.</summary>
    public bool IsItemsOnly { get; init; }
}

internal sealed record KeysPage(ReplicaPage Page) : IReplicaPage
{
    /// <inheritdoc cref="ReadAnswers.RefusesWrites"/>
    public bool RefusesWrites { get; init; }
}

/// <summary>Asks one node for the state of some keys.</summary>
internal sealed record KeyStatesRequest(ImmutableArray<StorageKey> Keys) : IWireMessage
{
    /// <summary>Set by a reaper that does not ask every member.</summary>
    internal Core.Tombstones.VouchBasis? Basis { get; init; }
}

/// <param name="IsVetoed">The node keeps a hint of the key for another node, or must keep its tombstone for now.</param>
internal readonly record struct KeyState(ulong Digest, bool IsVetoed);

internal sealed record KeyStates(ImmutableArray<KeyState> States) : IWireMessage;

/// <summary>A key with the set that a replica holds, or held.</summary>
internal sealed record KeySet(StorageKey Key, VersionSet Set);

/// <summary>Tombstones that all primaries hold; each drops those that it still holds unchanged. Answered by one <see cref="WriteAnswers"/>.</summary>
internal sealed record ReapBatch(ImmutableArray<KeySet> Items) : IWireMessage;
