using System.Collections.Immutable;
using Dynamo.Core.Buckets;
using Dynamo.Core.Errors;
using Dynamo.Core.Listing;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;

namespace Dynamo.Protocol;

/// <summary>Asks a node for the directory by which a client finds replicas.</summary>
/// <param name="KnownHash">The asker's state hash; while it is current, the answer is <see cref="DirectoryUnchanged"/>.</param>
internal sealed record DirectoryRequest(ulong KnownHash) : IWireMessage
{
    /// <summary>Asks for all parts of the state.</summary>
    internal static readonly DirectoryRequest Whole = new(ulong.MaxValue);

    /// <summary>The known hash of a client that must choose a cluster, and so asks for <see cref="ClusterDirectory.IsInMemory"/>.</summary>
    internal const ulong Choosing = ulong.MaxValue - 1;

    /// <summary>
    /// Asks for <see cref="ClusterDirectory.MovingBuckets"/>, as <see cref="Choosing"/> does. Nodes of 0.15.0 reject the flag.
    /// </summary>
    internal bool WantsMoves { get; init; }
}

/// <summary>
/// As <see cref="DirectoryRequest.Whole"/>, but the response waits until the node has saved the state that it
/// shows. A node that cannot save it sends <see cref="AdminRefused"/>.
/// </summary>
internal sealed record SavedDirectoryRequest : IWireMessage;

/// <param name="Limits">The node's limits, so that a client can refuse a request before sending it.</param>
internal sealed record ClusterDirectory(
    string ClusterName, NodeId Node, ClusterState State, ulong StateHash, ImmutableArray<NodeId> Unreachable, BucketOptions Defaults, RequestLimits Limits)
    : IWireMessage
{
    /// <summary>The response to <see cref="DirectoryRequest.Whole"/>.</summary>
    internal bool IsWhole { get; init; }

    /// <summary>The node keeps its data only in memory. Set only in the response to <see cref="DirectoryRequest.Choosing"/>.</summary>
    internal bool IsInMemory { get; init; }

    /// <summary>The buckets whose N is changing. Only for a client that asks, because clients of 0.15.0 reject the list.</summary>
    public ImmutableArray<string> MovingBuckets { get; init; } = [];

    internal bool IsMoving(string bucket) => State.OpenMoveOf(bucket) is not null || MovingBuckets.Contains(bucket);
}

/// <param name="Unreachable">The nodes that requests should avoid: those that the node believes down, and itself while it is being drained.</param>
internal sealed record DirectoryUnchanged(ImmutableArray<NodeId> Unreachable) : IWireMessage;

/// <param name="MaxKeyBytes">From 1.</param>
/// <param name="MaxValueBytes">From 0: an empty value is a value.</param>
internal sealed record RequestLimits(int MaxKeyBytes, int MaxValueBytes)
{
    // A frame has at least 5 MiB, and 1 MiB more than a value.
    private const int MinPutBytes = 4 << 20;
    private const int ContextRoomBytes = 512 << 10;

    /// <returns>The reason why the request is refused, or null.</returns>
    public string? Check(StorageKey key, int valueBytes) => Validate(key, valueBytes)?.Reason;

    public Violation? Validate(StorageKey key, int valueBytes) =>
        key.KeyBytes == 0 ? new("the key is empty: it must have at least 1 byte", "key")
        : key.KeyBytes > MaxKeyBytes ? TooLong("key", key.KeyBytes, MaxKeyBytes, FailureCodes.BadRequest, key.IsItem)
        : valueBytes > MaxValueBytes ? TooLong("value", valueBytes, MaxValueBytes, FailureCodes.ValueTooLarge)
        : null;

    /// <summary>Checks the sizes. A request that passes fits a message.</summary>
    internal Violation? Validate(ClientRequest request) => request switch
    {
        PutRequest put => Validate(put.Key, put.ContentBytes) ?? ValidateContext(put),
        QueryRequest query => ValidateBounds(query.Range) ?? Validate(query.Key, 0),
        GetPageRequest page => Validate(page.Keys.MaxBy(key => key.KeyBytes), 0),
        PutPageRequest page =>
            Validate(page.Items.MaxBy(item => item.Key.KeyBytes).Key, page.Items.Max(item => item.Value.Length)),
        ListRequest list => ValidatePrefix(list.Prefix.Length) ?? ValidatePlace(list.Place),
        _ => Validate(request.Key, 0),
    };

    internal Violation? ValidatePrefix(int bytes) => bytes <= MaxKeyBytes ? null : new(
        $"the prefix has {bytes} bytes: {MaxKeyBytes} is the limit of a key (dynamo.limits.key-bytes)", "prefix",
        $"{MaxKeyBytes} bytes");

    // An inclusive bound travels as an exclusive one, which is a byte longer.
    public Violation? ValidateBounds(SortRange range) =>
        Math.Max(range.Lower.Length, range.Upper?.Length ?? 0) <= MaxKeyBytes + 1 ? null : new(
            $"a bound of the query is over the {MaxKeyBytes} bytes of a key (dynamo.limits.key-bytes)", "sort",
            $"{MaxKeyBytes} bytes");

    private Violation? ValidateContext(PutRequest put) =>
        (long)put.Context.Length + put.ContentBytes <= Math.Max(MaxValueBytes, MinPutBytes) + ContextRoomBytes ? null
            : new($"the context has {put.Context.Length} bytes, and does not fit a message", "context");

    // A stored key may be over today's limit, so only the message bounds it.
    private static Violation? ValidatePlace(ListPlace place) =>
        place.After is { Encoded.Length: > ContextRoomBytes } ? new("the token is not one of a listing", "after") : null;

    private static Violation TooLong(string field, int bytes, int max, string code, bool isItem = false) => new(
        $"the {field}{(isItem ? " with its sort key" : "")} has {bytes} bytes: {max} is the limit (dynamo.limits.{field}-bytes)",
        field, $"{max} bytes", code);
}
