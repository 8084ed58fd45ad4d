using System.Text;
using Akka.Actor;
using Dynamo.Actors.Settings;
using Dynamo.Actors.Storage;
using Dynamo.Actors.Telemetry;
using Dynamo.Core.Errors;
using Dynamo.Core.Requests;
using Dynamo.Core.Ring;
using Dynamo.Core.Versioning;
using Dynamo.Core.Wire;
using Dynamo.Protocol;

namespace Dynamo.Actors.Coordinator;

/// <summary>Batches the replies for each client until the next flush, and words failures.</summary>
internal sealed class Replies(DynamoSettings settings, ClientMemory memory)
{
    public const string MayTakeEffect = "; the write may still take effect";
    private const int ReplyBytes = 64;
    private const int MaxReceiptLineBytes = (2 * NodeId.MaxLength) + 4;
    private readonly NodeId _self = settings.Node.Id;

    // Keyed by reference, because hashing an actor path is slow.
    private readonly Dictionary<IActorRef, BatchQueue<ClientReply>> _queues = new(ReferenceEqualityComparer.Instance);

    public void Add(ClientCall call, ClientReply reply)
    {
        var bytes = SizeOf(reply);
        if (memory.TrySettle(call, reply, bytes)) Add(call.Client, call.Request, reply, bytes);
    }

    private void Add(IActorRef client, ClientRequest request, ClientReply reply, int bytes)
    {
        if (reply is RequestFailed failed) NodeMetrics.RequestFailures.Add(failed.Kind);
        if (!_queues.TryGetValue(client, out var queue)) _queues[client] = queue = new(settings.Limits.BatchBytes);
        if (bytes <= RecordSizes.SliceBytes || reply is not GetReply large) queue.Add(reply, bytes);
        else foreach (var part in PartsOf(large)) queue.Add(part, SizeOf(part));
    }

    /// <summary>Fails a request lost in a restart. The client may retry, unless it is a put that has begun.</summary>
    public void AddLost(IActorRef client, ClientRequest request, bool isBegun)
    {
        var reason = $"the coordinator of node {_self} failed and lost the request";
        var lost = request is WriteRequest && isBegun
            ? new RequestFailed(request.Id, FailureKind.QuorumNotMet, reason + MayTakeEffect)
            : new RequestFailed(request.Id, FailureKind.WrongNode, reason);
        Add(client, request, lost, SizeOf(lost));
    }

    /// <summary>Fails a listing, a query or a relayed request.</summary>
    public void AddFailure(ClientCall call, Exception e) => Add(call, new RequestFailed(
        call.Request.Id, FailureKind.QuorumNotMet,
        call.Request switch
        {
            PutRequest => $"relaying failed: {e.Message}{MayTakeEffect}",
            QueryRequest => $"the query failed: {e.Message}",
            ListRequest => $"the listing failed: {e.Message}",
            _ => $"relaying failed: {e.Message}",
        }));

    public void Flush(ulong stateHash, IActorRef self)
    {
        foreach (var (client, queue) in _queues)
            while (queue.Count > 0) client.Tell(new ClientReplies(queue.Take(), stateHash), self);
        _queues.Clear();
        memory.Flushed();
    }

    /// <param name="held">For a failed condition: the sealed context of the key's current value.</param>
    public RequestFailed FailureOf(long id, Outcome outcome, byte[]? held = null) => outcome switch
    {
        Outcome.ConditionFailed o => new(id, FailureKind.ConditionFailed, o.Reason) { Context = held },
        Outcome.OperationFailed o => new(id, FailureKind.OperationFailed, o.Reason),
        Outcome.NotMet o => new(id, FailureKind.QuorumNotMet, o.Reason, o.Needed, o.Answered),
        Outcome.OwnStoreLate o => new(id, FailureKind.QuorumNotMet, o.Reason, o.Needed, o.Answered),
        Outcome.NotStored o => new(id, FailureKind.NotStored, $"node {_self} could not store the write: {o.Reason}"),
        Outcome.NoReplica => new(id, FailureKind.WrongNode, $"node {_self} is not a replica of the key"),
        Outcome.TooLarge o => RequestFailed.Of(id, new Violation(
            $"the key has {o.Siblings} siblings of {o.Bytes} bytes together, and this value beside them is over the "
            + $"limit of {settings.Limits.RecordBytes} (dynamo.limits.record-bytes): a put with the context of a get "
            + "replaces them", "value", $"{settings.Limits.RecordBytes} bytes with its siblings", FailureCodes.RecordTooLarge)),
        Outcome.NoRoom => new(
            id, FailureKind.Overloaded,
            $"node {_self} has {settings.Limits.ReplicaQueue} writes waiting for its "
            + "store: the queue is full (dynamo.limits.replica-queue)"),
        _ => throw new NotSupportedException($"{outcome} is not a failure"),
    };

    public static int SizeOf(QueriedItem item) => SizeOf(item.SortKey) + (item.Got is { } got ? SizeOf(got) : 0);

    // Data type values and metadata follow the plain values, in a message of their own.
    public static IEnumerable<GetReply> PartsOf(GetReply whole)
    {
        for (int start = 0, end; start < whole.Values.Length; start = end)
        {
            end = ByteSlices.End(whole.Values.AsSpan(), start, RecordSizes.SliceBytes, SizeOf);
            var isLast = end == whole.Values.Length && whole is { Data.IsEmpty: true, Metadata: null };
            yield return whole with { Values = whole.Values[start..end], HasMore = !isLast, Data = [], Metadata = null };
        }
        if (whole is not { Data.IsEmpty: true, Metadata: null }) yield return whole with { Values = [] };
    }

    public static int SizeOf(ClientReply reply) => ReplyBytes + reply switch
    {
        GetReply get => get.Context.Length + get.Values.Aggregate(0, (sum, value) => sum + SizeOf(value))
            + (int)get.Data.Aggregate(0L, (sum, data) => sum + data.Bytes) + (get.Metadata?.Bytes ?? 0),
        PutReply put => put.Context.Length + (put.Took.Length * MaxReceiptLineBytes),
        ListReply list => list.Keys.Sum(key => key.Encoded.Length + 4),
        PutPageReply page => page.AreStored.Length,
        EncodedReply encoded => encoded.Bytes.Length,
        GetPageReply page => page.Gots.Sum(got => got is null ? 1 : SizeOf(got)),
        QueryReply page => page.ScannedTo.Length + page.Items.Sum(SizeOf),
        RequestFailed failed => failed.Context.Length + Encoding.UTF8.GetByteCount(failed.Reason)
            + (failed.Violation is { } bad ? $"{bad.Code}{bad.Field}{bad.Limit}".Length : 0),
        _ => 0,
    };

    private static int SizeOf(ReadOnlyMemory<byte> value) => value.Length + 8;
}
