using System.Collections.Immutable;
using System.Text;
using Akka.Actor;
using Dynamo.Actors.Settings;
using Dynamo.Actors.Storage;
using Dynamo.Actors.Telemetry;
using Dynamo.Core.DataTypes;
using Dynamo.Core.Quorum;
using Dynamo.Core.Requests;
using Dynamo.Core.Ring;
using Dynamo.Core.Versioning;
using Dynamo.Core.Wire;
using Dynamo.Protocol;

namespace Dynamo.Actors.Coordinator;

/// <summary>The replies queued for each client until the next flush.</summary>
internal sealed class Replies(DynamoSettings settings, ContextToken contexts, TurnClock clock, RequestMeter meter)
{
    private const int ReplyBytes = 64;
    private readonly NodeId _self = settings.Node.Id;

    // By reference: the hash of an actor's path takes longer than all else here. A client that comes as two references gets two messages.
    private readonly Dictionary<IActorRef, BatchQueue<ClientReply>> _waiting = new(ReferenceEqualityComparer.Instance);

    // An empty queue that has grown already, for the next client.
    private BatchQueue<ClientReply>? _spare;
    private (Acks By, ImmutableArray<ReceiptLine> Lines) _lastReceipt;

    public void Add(IActorRef client, ClientReply reply)
    {
        if (reply is RequestFailed failed) NodeMetrics.RequestFailures.Add(failed.Kind);
        QueueOf(client).Add(reply, SizeOf(reply));
    }

    /// <summary>The outcome of a coordination: each request that was coordinated comes here once.</summary>
    public void Add(Pending pending, Outcome outcome)
    {
        meter.Answered(pending.Request, outcome, clock.Now - pending.Came, pending.Count);
        switch (outcome)
        {
            case Outcome.Found found: AddGot(pending.Client, Got(pending.Request, found, clock.NowMs)); break;
            case Outcome.Stored stored: AddDone((PendingPut)pending, stored); break;
            default:
                foreach (var request in pending.Requests) Add(pending.Client, Failed(request.Id, request.Key, outcome));
                break;
        }
    }

    /// <summary>Answers a request lost in a failure. A begun put may be stored, so it must not be resent as a new write; others may be retried.</summary>
    public void AddLost(IActorRef client, ClientRequest request, bool isBegun) => Add(client, request is PutRequest && isBegun
        ? new RequestFailed(request.Id, FailureKind.QuorumNotMet, $"the coordinator of node {_self} failed and lost the request; the write may still take effect")
        : new RequestFailed(request.Id, FailureKind.WrongNode, $"the coordinator of node {_self} failed and lost the request"));

    public void Flush(ulong stateHash, IActorRef self)
    {
        var emptied = _spare;
        foreach (var (client, replies) in _waiting)
        {
            while (replies.Count > 0) client.Tell(new ClientReplies(replies.Take(), stateHash), self);
            emptied = replies;
        }
        _waiting.Clear();
        _spare = emptied;
    }

    private BatchQueue<ClientReply> QueueOf(IActorRef client)
    {
        if (_waiting.TryGetValue(client, out var replies)) return replies;
        _waiting[client] = replies = _spare ?? new BatchQueue<ClientReply>(settings.Limits.BatchBytes);
        _spare = null;
        return replies;
    }

    private void AddGot(IActorRef client, GetReply got)
    {
        if (SizeOf(got) <= RecordSizes.SliceBytes) Add(client, got);
        else foreach (var part in PartsOf(got)) Add(client, part);
    }

    private GetReply Got(ClientRequest request, Outcome.Found found, long nowMs) =>
        new(request.Id, found.Values(nowMs), SealOf(found.Merged, request.Key), found.Answered) { Data = found.Data(nowMs) };

    private void AddDone(PendingPut put, Outcome.Stored stored)
    {
        var receipt = ReceiptOf(stored);
        if (put.Whole is not { } group)
        {
            var counter = put.Request.Terms?.Operation is DataOperation.Add ? CounterOf(put.Coordination.Stored!) : null;
            Add(put.Client, new PutReply(put.Request.Id, contexts.Seal(put.Coordination.Seen, put.Request.Key), stored.Needed, receipt) { Check = put.Check, Counter = counter });
            return;
        }
        var replies = Arrays.New(group.Requests.Length, out Span<ClientReply> places);
        var bytes = places.Length * (ReplyBytes + SizeOf(receipt.AsSpan()));
        for (var i = 0; i < places.Length; i++)
        {
            var context = contexts.Seal(group.SeenBy(i), group.Requests[i].Key);
            places[i] = new PutReply(group.Requests[i].Id, context, stored.Needed, receipt);
            bytes += context.Length;
        }
        if (bytes <= settings.Limits.BatchBytes) QueueOf(put.Client).Add(replies, bytes);
        else foreach (var reply in replies) Add(put.Client, reply);
    }

    // Writes that are answered together were mostly stored by the same nodes.
    private ImmutableArray<ReceiptLine> ReceiptOf(Outcome.Stored stored)
    {
        if (stored.By != _lastReceipt.By) _lastReceipt = (stored.By, stored.Receipt());
        return _lastReceipt.Lines;
    }

    private RequestFailed Failed(long request, StorageKey key, Outcome outcome) => outcome switch
    {
        Outcome.ConditionFailed failed => new RequestFailed(request, FailureKind.ConditionFailed, failed.Reason) { Context = SealOf(failed.Held, key) },
        Outcome.OperationFailed failed => new RequestFailed(request, FailureKind.OperationFailed, failed.Reason),
        Outcome.NotMet notMet => new RequestFailed(request, FailureKind.QuorumNotMet, notMet.Reason, notMet.Needed, notMet.Answered),
        Outcome.OwnStoreLate late => new RequestFailed(request, FailureKind.QuorumNotMet, late.Reason, late.Needed, late.Answered),
        Outcome.NotStored failed => new RequestFailed(request, FailureKind.NotStored, $"node {_self} could not store the write: {failed.Reason}"),
        Outcome.TooLarge held => new RequestFailed(
            request, FailureKind.BadRequest,
            $"the key has {held.Siblings} siblings of {held.Bytes} bytes together, and this value beside them is over the limit of {settings.Limits.RecordBytes} (dynamo.limits.record-bytes): a put with the context of a get replaces them"),
        Outcome.NoRoom => new RequestFailed(
            request, FailureKind.Overloaded,
            $"node {_self} has {settings.Limits.ReplicaQueue} writes waiting for its store: the queue is full (dynamo.limits.replica-queue)"),
        Outcome.NoReplica => new RequestFailed(request, FailureKind.WrongNode, $"node {_self} is not a replica of the key"),
        _ => throw new NotSupportedException($"{outcome} has no reply"),
    };

    private byte[] SealOf(VersionSet held, StorageKey key) => held.IsEmpty ? [] : contexts.Seal(held, key);

    private long? CounterOf(VersionSet set) => TypedSiblings.Of(set, clock.NowMs).Values.Select(v => v.View).OfType<DataView.Counter>().FirstOrDefault()?.Value;

    // What the data types hold is part of the last message, or of one more.
    private static IEnumerable<GetReply> PartsOf(GetReply whole)
    {
        for (int start = 0, end; start < whole.Values.Length; start = end)
        {
            end = ByteSlices.End(whole.Values.AsSpan(), start, RecordSizes.SliceBytes, SizeOf);
            var isLast = end == whole.Values.Length && whole.Data.IsEmpty;
            yield return whole with { Values = whole.Values[start..end], HasMore = !isLast, Data = [] };
        }
        if (!whole.Data.IsEmpty) yield return whole with { Values = [] };
    }

    private static int SizeOf(ClientReply reply) => ReplyBytes + reply switch
    {
        GetReply get => get.Context.Length + SizeOf(get.Values.AsSpan()) + (get.Data.IsEmpty ? 0 : (int)get.Data.Sum(d => d.Bytes)),
        PutReply put => put.Context.Length + SizeOf(put.Took.AsSpan()),
        ListReply list => list.Keys.Sum(k => k.Encoded.Length + 4),
        RequestFailed failed => failed.Context.Length + Encoding.UTF8.GetByteCount(failed.Reason),
        _ => 0,
    };

    private static int SizeOf(ReadOnlySpan<ReceiptLine> lines)
    {
        var size = 0;
        foreach (var line in lines) size += line.Node.Name.Length + (line.FallbackFor?.Name.Length ?? 0) + 4;
        return size;
    }

    private static int SizeOf(ReadOnlySpan<ReadOnlyMemory<byte>> values)
    {
        var size = 0;
        foreach (var value in values) size += SizeOf(value);
        return size;
    }

    private static int SizeOf(ReadOnlyMemory<byte> value) => value.Length + 8;
}
