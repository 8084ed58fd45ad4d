using System.Collections.Immutable;
using Dynamo.Core.Buckets;
using Dynamo.Core.Calls;
using Dynamo.Core.DataTypes;
using Dynamo.Core.Errors;
using Dynamo.Core.Gossip;
using Dynamo.Core.Listing;
using Dynamo.Core.Membership;
using Dynamo.Core.Requests;
using Dynamo.Core.Ring;
using Dynamo.Core.Versioning;
using Dynamo.Remoting;

namespace Dynamo.Protocol;

/// <param name="Id">The client's own number for the request; the reply carries it.</param>
/// <param name="TimeoutMs">The coordinator's time limit; it answers by then, with a failure if need be.</param>
/// <param name="IsForwarded">A node that is no replica of the key has passed the request on; it is not passed on twice.</param>
internal abstract record ClientRequest(long Id, StorageKey Key, QuorumOverrides Quorum, int TimeoutMs, bool IsForwarded)
{
    /// <summary>Its name in metrics and traces.</summary>
    public abstract string Operation { get; }

    /// <summary>Null: its client does not trace it.</summary>
    public TraceParent? Trace { get; init; }

    /// <summary>For gets, listings and queries.</summary>
    public StaleReads Stale { get; init; }

    /// <summary>
    /// A node refuses the request unless it knows the bucket as linearizable.
    /// </summary>
    internal bool RequiresLinearizable { get; init; }

    /// <summary>The client refuses the request if it knows the bucket as last-write-wins. The flag is not sent.</summary>
    internal bool RequiresSiblings { get; init; }

    /// <summary>What the request counts for in a node's limit of requests in flight.</summary>
    internal virtual int Weight => 1;

    /// <summary>Empty for a listing of all buckets.</summary>
    internal string BucketName => (this as ListRequest)?.Bucket ?? Key.Bucket;

    /// <summary>Null: the request does not go around a slow replica.</summary>
    internal Steering? SteeringIn(BucketOptions bucket)
    {
        var quorum = Quorum.UncheckedOver(bucket.Quorum);
        return this switch
        {
            GetRequest => Steering.OfGet(quorum),
            PutRequest { IsForwarded: false } put => Steering.OfPut(
                quorum, isConditional: put.Terms is { Condition: not PutCondition.None },
                isPlain: !put.IsDelete && put.Terms?.Operation is null && bucket.Conflicts == ConflictMode.Siblings),
            _ => null,
        };
    }

    /// <summary>How many of the key's first replicas can each hold the request up for its whole timeout.</summary>
    /// <returns>0: the request can go around any one replica.</returns>
    internal int AwaitedReplicas(BucketOptions bucket)
    {
        var quorum = Quorum.UncheckedOver(bucket.Quorum);
        var needed = this switch
        {
            // An update of a data type reads first.
            PutRequest { Terms.Operation: not null } => Math.Max(quorum.NodesPerWrite, quorum.NodesPerRead),
            WriteRequest => quorum.NodesPerWrite,
            _ => quorum.NodesPerRead,
        };
        if (needed >= quorum.N) return quorum.N;
        // Only the first replica decides a condition.
        return this is PutRequest { Terms.Condition: not PutCondition.None } ? 1 : 0;
    }
}

internal sealed record GetRequest(long Id, StorageKey Key, QuorumOverrides Quorum, int TimeoutMs, bool IsForwarded = false)
    : ClientRequest(Id, Key, Quorum, TimeoutMs, IsForwarded)
{
    public override string Operation => "get";

    /// <summary>The client can read <see cref="GetReply.Metadata"/>.</summary>
    public bool WantsMetadata { get; init; }

    /// <summary>The reply has no values.</summary>
    public bool IsContextOnly { get; init; }

    /// <summary>The get reads an item on which the replicas of a query differ.</summary>
    internal bool IsQueried { get; init; }
}

/// <summary>A request that may change keys, and so is not repeated as freely as a read.</summary>
/// <param name="WriteId">Drawn at random by the client for each write; a resend keeps it.</param>
internal abstract record WriteRequest(
    long Id, StorageKey Key, ulong WriteId, QuorumOverrides Quorum, int TimeoutMs, bool IsForwarded)
    : ClientRequest(Id, Key, Quorum, TimeoutMs, IsForwarded);

/// <summary>A put, or with <paramref name="IsDelete"/> a delete.</summary>
/// <param name="Context">A sealed context as a get or put returned it; empty: the write has seen nothing and replaces nothing.</param>
/// <param name="Terms">Null for a plain put or delete.</param>
internal sealed record PutRequest(
    long Id, StorageKey Key, ReadOnlyMemory<byte> Context, ReadOnlyMemory<byte> Value, bool IsDelete, ulong WriteId,
    QuorumOverrides Quorum, int TimeoutMs, bool IsForwarded = false, PutTerms? Terms = null)
    : WriteRequest(Id, Key, WriteId, Quorum, TimeoutMs, IsForwarded)
{
    public override string Operation => IsDelete ? "delete" : Terms?.Operation is null ? "put" : "update";

    public ContentHeaders? Content { get; init; }

    /// <summary>The size of the value, or of the update of a data type.</summary>
    internal int ContentBytes => (int)Math.Min(Terms?.Operation?.Bytes ?? Value.Length, int.MaxValue);

    /// <inheritdoc cref="LargePuts"/>
    public bool IsLarge => Value.Length >= LargePuts.LeastBytes;
}

/// <summary>The next keys of a bucket that begin with some bytes; answered by <see cref="ListReply"/>.</summary>
/// <param name="Bucket">Empty: the names of buckets are wanted, each shown by one of its keys.</param>
/// <param name="Max">The largest number of keys in the answer. A node may answer with fewer, or none, before the end.</param>
internal sealed record ListRequest(long Id, ListPlace Place, string Bucket, ReadOnlyMemory<byte> Prefix, int Max, QuorumOverrides Quorum, int TimeoutMs)
    : ClientRequest(Id, StorageKey.At(Place.After?.Token ?? Place.From), Quorum, TimeoutMs, IsForwarded: false)
{
    public override string Operation => "list";

    /// <summary>With no bucket: lists the keys of all buckets, some deleted ones too.</summary>
    public bool SpansBuckets { get; init; }

    /// <summary>A wish. A page that the replicas must compare has all keys and no records, as has one from 0.15.0.</summary>
    public ListContent Content { get; init; }
}

/// <summary>What the pages of a listing hold.</summary>
internal enum ListContent
{
    Keys = 0,

    /// <summary>Only the keys that have a sort key.</summary>
    Items = 1,

    /// <summary>The keys, and <see cref="ListReply.Gots"/>.</summary>
    Records = 2,
}

/// <summary>What few puts ask for.</summary>
/// <param name="TtlMs">Milliseconds until the value expires; 0: never; null: as the bucket says.</param>
/// <param name="Operation">An update of a data type, in place of a value.</param>
/// <param name="IsAgain">Another node was sent this update before, and may have taken it.</param>
internal sealed record PutTerms(
    PutCondition Condition = PutCondition.None, long? TtlMs = null, DataOperation? Operation = null, bool IsAgain = false)
{
    /// <summary>For an update of a data type, and for a put with a conditional context.</summary>
    internal ExpiryRule Expiry { get; init; }

    /// <summary>The delete is a <see cref="DataRemoval"/>.</summary>
    internal bool RemovesData { get; init; }

    /// <summary>An update of a data type that names no TTL extends the expiry without asking for it.</summary>
    internal ExpiryRule ExpiryInForce =>
        this is { Operation: not null, TtlMs: null, Expiry: ExpiryRule.Set } ? ExpiryRule.Extend : Expiry;
}

/// <summary>The requests that gathered for one node while the last batch to it was being sent.</summary>
internal sealed record ClientBatch(ImmutableArray<ClientRequest> Requests) : IWireMessage, ICountedMessage
{
    internal QueuedFrame? Frame { get; set; }

    QueuedFrame? ICountedMessage.Frame { set => Frame = value; }
}

internal abstract record ClientReply(long Id)
{
    /// <summary>The get or listing missed its quorum, and was served because it allows that.</summary>
    public bool MayBeStale { get; init; }

    /// <summary>Why the node did nothing of the request, so that another one may; null: the reply is the client's.</summary>
    public virtual RefusalKind? Refusal() => null;
}

/// <param name="Values">The siblings' values without tombstones; empty when the key does not exist.</param>
/// <param name="Context">Sealed; empty when the key was never written.</param>
/// <param name="Answered">The number of replicas that had answered when the reply was sent.</param>
/// <param name="HasMore">The values do not fit one message: more replies follow, each with its own values.</param>
internal sealed record GetReply(long Id, ImmutableArray<ReadOnlyMemory<byte>> Values, ReadOnlyMemory<byte> Context, int Answered, bool HasMore = false) : ClientReply(Id)
{
    /// <summary>The values of data types, one of each kind: usually none, or the only value.</summary>
    public ImmutableArray<DataView> Data { get; init; } = [];

    /// <summary>In the last reply, for the values of all replies. Null: not requested.</summary>
    public ReadMetadata? Metadata { get; init; }

    /// <summary>A majority of the primaries holds this state. Set only if the request asked for a settled read.</summary>
    internal bool IsSettled { get; init; }

    /// <summary>The reply for a set that was read outside a get.</summary>
    /// <param name="isSettled">Every later read meets a replica that has the set's updates.</param>
    public static GetReply Of(StorageKey key, Outcome.Found found, bool isSettled, ContextToken tokens, long nowMs)
    {
        var set = found.Merged.Committed();
        var unsettled = isSettled || set.Updates.IsEmpty ? [] : UnsettledUpdates.Of(set, _ => false);
        return new(0, found.Values(nowMs), set.IsEmpty ? [] : tokens.Seal(set.Clock, key, unsettled), found.Answered)
        {
            Data = found.Data(nowMs),
            Metadata = ReadMetadata.Of(set, nowMs),
        };
    }
}

/// <param name="W">The number of nodes needed.</param>
internal sealed record PutReply(long Id, ReadOnlyMemory<byte> Context, int W, ImmutableArray<ReceiptLine> Took) : ClientReply(Id)
{
    /// <summary>A counter's value after the update, as the coordinator knows it.</summary>
    public long? Counter { get; init; }

    /// <summary>How the condition of a conditional put was checked.</summary>
    public ConditionCheck? Check { get; init; }
}

/// <param name="By">The node that checked the condition and coordinated the put.</param>
/// <param name="IsFirst">It is the first node of the key's preference list that it believes up, as all conditional puts need to exclude each other.</param>
/// <param name="Answered">The number of replicas that it had asked for what the key holds.</param>
internal sealed record ConditionCheck(NodeId By, bool IsFirst, int Answered);

/// <param name="Next">Null: the listing is at its end.</param>
internal sealed record ListReply(long Id, ImmutableArray<StorageKey> Keys, ListPlace? Next) : ClientReply(Id)
{
    /// <summary>Empty, or one for each key. Null: the key needs a get.</summary>
    public ImmutableArray<GetReply?> Gots { get; init; } = [];

    /// <summary>The client's clock when the reply arrived, from which its TTLs count. It is not sent.</summary>
    public TimeSpan ArrivedAt { get; init; }
}

internal enum FailureKind : byte
{
    /// <summary>The request itself is wrong: an empty key, a value over the limit, an impossible quorum.</summary>
    BadRequest = 0,

    /// <summary>The context is forged, truncated, or of another key or cluster.</summary>
    BadContext = 1,

    /// <summary>The node has as many requests in flight as it may; nothing was done.</summary>
    Overloaded = 2,

    /// <summary>Too few replicas answered. A write may still take effect.</summary>
    QuorumNotMet = 3,

    /// <summary>The node has no ring yet, or is no replica of the key; another one may serve.</summary>
    WrongNode = 4,

    /// <summary>The node's own store refused the write (a full disk, the bound of hints); nothing was done, and another replica may have room.</summary>
    NotStored = 5,

    /// <summary>The put's condition does not hold; nothing was done.</summary>
    ConditionFailed = 6,

    /// <summary>The update does not fit what the key holds; nothing was done.</summary>
    OperationFailed = 7,
}

/// <param name="Needed">Answers needed; with <see cref="FailureKind.QuorumNotMet"/>.</param>
/// <param name="Had">Answers received.</param>
internal sealed record RequestFailed(long Id, FailureKind Kind, string Reason, int Needed = 0, int Had = 0) : ClientReply(Id)
{
    /// <summary>With <see cref="FailureKind.BadRequest"/>.</summary>
    public Violation? Violation { get; init; }

    /// <summary>The quorum that failed was that of the read before a write.</summary>
    public bool IsBeforeWrite { get; init; }

    /// <summary>The request was a write that had begun, and may have taken effect.</summary>
    public bool MayBeWritten => Kind == FailureKind.QuorumNotMet && !IsBeforeWrite;

    public static RequestFailed Of(long id, Violation bad) => new(id, FailureKind.BadRequest, bad.Reason) { Violation = bad };

    /// <summary>With <see cref="FailureKind.ConditionFailed"/>: the context of what the key holds, sealed.</summary>
    public ReadOnlyMemory<byte> Context { get; init; }

    public override RefusalKind? Refusal() => Kind switch
    {
        FailureKind.Overloaded => RefusalKind.Overloaded,
        FailureKind.WrongNode => RefusalKind.WrongNode,
        FailureKind.NotStored => RefusalKind.NotStored,
        _ => null,
    };
}

/// <param name="StateHash">The hash of the node's cluster state: when it changes, the client asks for the directory again.</param>
internal sealed record ClientReplies(ImmutableArray<ClientReply> Replies, ulong StateHash) : IWireMessage;
