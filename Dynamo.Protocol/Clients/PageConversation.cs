using System.Collections.Immutable;
using Dynamo.Core.Buckets;
using Dynamo.Core.Ring;
using Dynamo.Core.Versioning;

namespace Dynamo.Protocol;

/// <summary>
/// Gets keys of one bucket in one request; answered by <see cref="GetPageReply"/>. The node serves the plain cases, and
/// leaves all others to single gets. Nodes of 0.15.0 reject the request.
/// </summary>
/// <param name="Keys">From 1 to <see cref="MaxKeys"/>.</param>
internal sealed record GetPageRequest(long Id, ImmutableArray<StorageKey> Keys, QuorumOverrides Quorum, int TimeoutMs)
    : ClientRequest(Id, Keys[0], Quorum, TimeoutMs, IsForwarded: false)
{
    public const int MaxKeys = 256;

    /// <summary>The keys of a request end once they have this size.</summary>
    public const int MaxKeyBytes = 128 << 10;

    public override string Operation => "get-page";

    /// <inheritdoc cref="GetRequest.IsContextOnly"/>
    public bool IsContextOnly { get; init; }

    /// <summary>The client has chosen the keys for the first primary of the first one. The flag is not sent.</summary>
    internal bool NeedsFirstPrimary { get; init; }

    internal override int Weight => 1 + (Keys.Length / 16);
}

/// <param name="Gots">For the first keys, as many as fit one reply. Null: the key needs a get.</param>
internal sealed record GetPageReply(long Id, ImmutableArray<GetReply?> Gots) : ClientReply(Id);

/// <summary>A plain put or delete within a page.</summary>
/// <param name="Context">As in a <see cref="PutRequest"/>.</param>
internal readonly record struct PageItem(StorageKey Key, ReadOnlyMemory<byte> Context, ReadOnlyMemory<byte> Value, bool IsDelete)
{
    /// <inheritdoc cref="PutTerms" path="/param[@name='TtlMs']/node()"/>
    public long? TtlMs { get; init; }

    public ContentHeaders? Content { get; init; }

    /// <summary>Upper bound of the encoded size.</summary>
    public int Bytes => 24 + Key.Encoded.Length + Context.Length + Value.Length + (Content?.Bytes ?? 0);
}

/// <summary>
/// Writes keys of one bucket and partition under one quorum; answered by <see cref="PutPageReply"/>. Each item is a
/// write of its own, whose id is the page's plus its index. Nodes of 0.15.0 reject the request.
/// </summary>
/// <param name="Items">From 1 to <see cref="MaxItems"/>.</param>
internal sealed record PutPageRequest(long Id, ImmutableArray<PageItem> Items, ulong WriteId, QuorumOverrides Quorum, int TimeoutMs)
    : WriteRequest(Id, Items[0].Key, WriteId, Quorum, TimeoutMs, IsForwarded: false)
{
    public const int MaxItems = GetPageRequest.MaxKeys;

    /// <summary>Larger values and contexts need single puts, which take turns.</summary>
    public const int MaxItemBytes = 16 << 10;

    public override string Operation => "put-page";

    public int Bytes { get; } = Items.Sum(item => item.Bytes);

    internal override int Weight => 1 + (Items.Length / 8) + (Bytes / MaxItemBytes);
}

/// <param name="AreStored">For each item, or empty. An item that is not stored had no effect, and needs a single write.</param>
internal sealed record PutPageReply(long Id, ImmutableArray<bool> AreStored) : ClientReply(Id);

/// <summary>A page whose rows a <see cref="RowWriter"/> has encoded.</summary>
internal sealed record EncodedReply(long Id, ReadOnlyMemory<byte> Bytes) : ClientReply(Id);
