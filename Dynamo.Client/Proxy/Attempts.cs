using Akka.Actor;
using Dynamo.Core.Buckets;
using Dynamo.Core.Ring;
using Dynamo.Protocol;
using Dynamo.Remoting;

namespace Dynamo.Client.Proxy;

/// <summary>Numbers and sends the requests for calls, and keeps each attempt until its reply.</summary>
internal sealed class Attempts(ClusterAccess cluster, Outbox outbox, long counterStart)
{
    private readonly Dictionary<NodeId, long> _probes = [];
    private long _lastId = counterStart;

    public Dictionary<long, Attempt> Open { get; } = [];

    public void Send(Call call, NodeId node, TimeSpan timeout, bool isAgain, TimeSpan now)
    {
        Open[++_lastId] = call.Open = new Attempt(_lastId, node, call, call.Open);
        call.Tries++;
        call.Node = node;
        // A large put is slow at any node.
        if (call.Steering is not null && !Outbox.IsLarge(call.Request)) cluster.Router.Lags.Sent(node, _lastId, now);
        var request = call.Request with
        {
            Id = _lastId,
            TimeoutMs = (int)timeout.TotalMilliseconds,
            Stale = cluster.StaleOf(call.Request),
        };
        outbox.Add(node, isAgain && request is PutRequest { Terms: { Operation: not null } terms } update
            ? update with { Terms = terms with { IsAgain = true } } : request);
    }

    /// <summary>Sends a get that no call waits for, if a request for the key has just gone around a node that lags.</summary>
    public void Probe(StorageKey key, TimeSpan timeout, TimeSpan now)
    {
        if (cluster.Router.Lags.TakeProbe(now) is not { } node) return;
        cluster.Router.Lags.Sent(node, ++_lastId, now);
        _probes[node] = _lastId;
        outbox.Add(node, new GetRequest(_lastId, key, QuorumOverrides.None, (int)timeout.TotalMilliseconds)
        {
            IsContextOnly = true,
        });
    }

    /// <returns>The batches for nodes that have left the cluster; null: none.</returns>
    public List<ClientBatch>? Flush(TimeSpan now)
    {
        List<ClientBatch>? unsent = null;
        foreach (var (node, batch) in outbox.Flush(now))
        {
            if (cluster.CoordinatorOf(node) is { } coordinator) coordinator.Tell(batch);
            else (unsent ??= []).Add(batch);
        }
        return unsent;
    }

    public Attempt? Close(long id)
    {
        if (!Open.Remove(id, out var attempt))
        {
            foreach (var (node, probe) in _probes)
                if (probe == id && _probes.Remove(node)) outbox.Answered(node, id);
            return null;
        }
        outbox.Answered(attempt.Node, id);
        if (ReferenceEquals(attempt.Call.Open, attempt)) attempt.Call.Open = attempt.Before;
        return attempt;
    }

    /// <summary>The ids of the reads that the node has not responded to, oldest first.</summary>
    public long[] ReadsAt(NodeId node) =>
        [.. Open.Values.Where(open => open.Node == node && open.Call.Request is not WriteRequest).Select(open => open.Id).Order()];

    /// <summary>Whether a node that owes the call a response is sending over a slow link.</summary>
    public bool IsArriving(Call call, SlowTransfers transfers)
    {
        for (var attempt = call.Open; attempt is not null; attempt = attempt.Before)
        {
            if (Open.ContainsKey(attempt.Id) && cluster.CoordinatorOf(attempt.Node) is { } node && transfers.IsReceivingFrom(node))
                return true;
        }
        return false;
    }

    public void Forget(Call call)
    {
        for (var attempt = call.Open; attempt is not null; attempt = attempt.Before) Open.Remove(attempt.Id);
    }
}
