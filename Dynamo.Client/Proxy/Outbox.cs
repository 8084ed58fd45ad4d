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
    // Batches in flight to a node from which the next one waits. Fewer add only delay, more save no messages (docs/decisions/flow-control.md).
    private const int Window = 4;

    // A free node gets the next batch too, but only so many times. Then a key chooses the node, so all coordinate their share over time. Each such change slows some batches.
    private const int BatchesInARow = 1024;

    // A node that takes longer is delayed by something, so its batches in flight say nothing about its pace.
    private static readonly TimeSpan MaxWait = TimeSpan.FromMilliseconds(20);
    private const int BatchBytes = 512 << 10;
    private const int RequestBytes = 128;
    private const int LargeBytes = 32 << 10;
    private readonly NodeTable<Lane> _lanes = new();

    /// <summary>Number of requests not sent yet.</summary>
    public int Waiting { get; private set; }

    /// <summary>What is queued for the node.</summary>
    public Backlog BacklogOf(NodeId node)
    {
        if (_lanes.Find(node) is not { } lane) return new Backlog(Waiting: 0);
        return lane.IsOpen && !lane.HasLarge ? new Backlog(lane.Requests.Count, lane.IsFree) : Backlog.Full;
    }

    /// <summary>Other requests that shared its message would wait for it.</summary>
    public static bool IsLarge(ClientRequest request) => request is PutRequest { Value.Length: > LargeBytes };

    public void Add(NodeId node, ClientRequest request)
    {
        var lane = _lanes.Find(node) ?? _lanes.Add(node, new Lane());
        lane.Requests.Add(request, SizeOf(request));
        lane.HasLarge |= IsLarge(request);
        Waiting++;
    }

    /// <summary>Notes that a request was answered, or will not be.</summary>
    public void Answered(NodeId node, long id) => _lanes.Find(node)?.Answered(id);

    /// <summary>Empties the lanes that are ready into messages of bounded size.</summary>
    public IEnumerable<(NodeId Node, ClientBatch Batch)> Flush(TimeSpan now)
    {
        if (Waiting == 0) yield break;
        foreach (var (node, lane) in _lanes)
        {
            lane.IsFree = false;
            if (!lane.IsReady(now)) continue;
            Waiting -= lane.Requests.Count;
            lane.Sent(now);
            while (lane.Requests.Count > 0) yield return (node, new ClientBatch(lane.Requests.Take()));
            lane.HasLarge = false;
        }
    }

    private static int SizeOf(ClientRequest request) =>
        RequestBytes + request.Key.Encoded.Length + (request is PutRequest put ? put.Context.Length + put.Value.Length : 0);

    private sealed class Lane
    {
        private readonly List<Batch> _underWay = [];
        private long _sent;

        public BatchQueue<ClientRequest> Requests { get; } = new(BatchBytes);

        public bool HasLarge { get; set; }

        /// <summary>Its last batch was answered since the last flush.</summary>
        public bool IsFree { get; set; }

        public bool IsOpen => _underWay.Count < Window;

        public bool IsReady(TimeSpan now) => Requests.Count > 0 && (IsOpen || now - _underWay[^1].SentAt >= MaxWait);

        public void Sent(TimeSpan now)
        {
            // A batch that takes this long says nothing about the pace.
            _underWay.RemoveAll(batch => now - batch.SentAt >= MaxWait);
            _underWay.Add(new Batch(Requests[0].Id, Requests[^1].Id, Requests.Count, now));
            _sent++;
        }

        // Ids only grow, so a batch is a range of ids. Three quarters of the answers free its place: a few requests may have to wait for a node that is down.
        public void Answered(long id)
        {
            for (var i = 0; i < _underWay.Count; i++)
            {
                var batch = _underWay[i];
                if (id < batch.First || id > batch.Last) continue;
                if (--batch.Unanswered <= batch.Requests / 4) _underWay.RemoveAt(i);
                IsFree = _underWay.Count == 0 && _sent % BatchesInARow != 0;
                return;
            }
        }
    }

    private sealed record Batch(long First, long Last, int Requests, TimeSpan SentAt)
    {
        public int Unanswered { get; set; } = Requests;
    }
}
