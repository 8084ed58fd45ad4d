using Dynamo.Core.Calls;
using Dynamo.Core.Ring;
using Dynamo.Core.Wire;
using Dynamo.Protocol;

namespace Dynamo.Client.Proxy;

/// <summary>
/// The requests queued for each node. Requests that are ready at the same moment share one message, and while a few messages are in flight the next one
/// fills: the busier a node is, the fewer messages per request. A lone request never waits.
/// </summary>
internal sealed class Outbox
{
    // Max batches in flight per node. Fewer add latency; more save no messages (docs/decisions/overload.md).
    private const int Window = 4;

    // An idle node is preferred for this many batches. Then a key picks the node, which spreads coordination.
    private const int BatchesInARow = 1024;

    // A batch older than this no longer counts against the window.
    private static readonly TimeSpan MaxWait = TimeSpan.FromMilliseconds(20);
    private const int BatchBytes = 512 << 10;
    private const int RequestBytes = 128;
    private const int LargeBytes = 32 << 10;
    private readonly NodeTable<PeerQueue> _queues = new();

    /// <summary>Number of requests not sent yet.</summary>
    public int Waiting { get; private set; }

    /// <summary>What is queued for the node.</summary>
    public Backlog BacklogOf(NodeId node)
    {
        if (_queues.Find(node) is not { } queue) return new Backlog(Waiting: 0);
        return queue.IsOpen && !queue.HasLarge ? new Backlog(queue.Requests.Count, queue.IsFree) : Backlog.Full;
    }

    /// <summary>A large request would delay the others in its batch.</summary>
    public static bool IsLarge(ClientRequest request) => request is PutRequest { ContentBytes: > LargeBytes };

    public void Add(NodeId node, ClientRequest request)
    {
        var queue = _queues.Find(node) ?? _queues.Add(node, new PeerQueue());
        queue.Requests.Add(request, SizeOf(request));
        queue.HasLarge |= IsLarge(request);
        Waiting++;
    }

    /// <summary>Notes that a request was answered, or will not be.</summary>
    public void Answered(NodeId node, long id) => _queues.Find(node)?.Answered(id);

    /// <summary>Empties the queues that are ready into messages of bounded size.</summary>
    public IEnumerable<(NodeId Node, ClientBatch Batch)> Flush(TimeSpan now)
    {
        if (Waiting == 0) yield break;
        foreach (var (node, queue) in _queues)
        {
            queue.IsFree = false;
            if (!queue.IsReady(now)) continue;
            Waiting -= queue.Requests.Count;
            queue.Sent(now);
            while (queue.Requests.Count > 0) yield return (node, new ClientBatch(queue.Requests.Take()));
            queue.HasLarge = false;
        }
    }

    private static int SizeOf(ClientRequest request) =>
        RequestBytes + request.Key.Encoded.Length + request switch
        {
            PutRequest put => put.Context.Length + put.ContentBytes + (put.Content?.Bytes ?? 0),
            QueryRequest query => query.Range.Lower.Length + (query.Range.Upper?.Length ?? 0),
            PutPageRequest page => page.Bytes,
            GetPageRequest page => page.Keys.Sum(key => key.Encoded.Length + 2),
            ListRequest list => list.Prefix.Length + (list.Place.After?.Encoded.Length ?? 0),
            _ => 0,
        };

    private sealed class PeerQueue
    {
        private readonly List<Batch> _inFlight = [];
        private long _sent;

        public BatchQueue<ClientRequest> Requests { get; } = new(BatchBytes);

        public bool HasLarge { get; set; }

        /// <summary>Its last batch was answered since the last flush.</summary>
        public bool IsFree { get; set; }

        public bool IsOpen => _inFlight.Count < Window;

        public bool IsReady(TimeSpan now) => Requests.Count > 0 && (IsOpen || now - _inFlight[^1].SentAt >= MaxWait);

        public void Sent(TimeSpan now)
        {
            _inFlight.RemoveAll(batch => now - batch.SentAt >= MaxWait);
            _inFlight.Add(new Batch(Requests[0].Id, Requests[^1].Id, Requests.Count, now));
            _sent++;
        }

        // Ids only grow, so a batch is a range of ids. Three quarters of the answers free its place: a few requests may have to wait for a node that is down.
        public void Answered(long id)
        {
            for (var i = 0; i < _inFlight.Count; i++)
            {
                var batch = _inFlight[i];
                if (id < batch.First || id > batch.Last) continue;
                if (--batch.Unanswered <= batch.Requests / 4) _inFlight.RemoveAt(i);
                IsFree = _inFlight.Count == 0 && _sent % BatchesInARow != 0;
                return;
            }
        }
    }

    private sealed record Batch(long First, long Last, int Requests, TimeSpan SentAt)
    {
        public int Unanswered { get; set; } = Requests;
    }
}
