using System.Collections.Immutable;
using Akka.Actor;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;
using Dynamo.Protocol;
using Dynamo.Remoting;

namespace Dynamo.Client.Proxy;

/// <summary>Numbers and sends the requests for calls, and keeps each attempt until its reply.</summary>
internal sealed class Attempts(ClusterAccess cluster, Outbox outbox, long counterStart)
{
    private long _lastId = counterStart;

    public Dictionary<long, Attempt> Open { get; } = [];

    public void Send(Call call, NodeId node, TimeSpan timeout, bool isAgain)
    {
        Open[++_lastId] = call.Open = new Attempt(_lastId, node, call, call.Open);
        call.Tries++;
        var level = cluster.Directory?.State.Level;
        var request = call.Request with
        {
            Id = _lastId,
            TimeoutMs = (int)timeout.TotalMilliseconds,
            WantsCodes = level >= FeatureLevel.V060,
            Stale = level >= FeatureLevel.V070 ? call.Request.Stale : StaleReads.Never,
        };
        outbox.Add(node, isAgain && request is PutRequest { Terms: { Operation: not null } terms } update
            ? update with { Terms = terms with { IsAgain = true } } : request);
    }

    /// <returns>The batches for nodes that have left the cluster; null: none.</returns>
    public List<ClientBatch>? Flush(TimeSpan now)
    {
        List<ClientBatch>? unsent = null;
        foreach (var (node, batch) in outbox.Flush(now))
        {
            if (cluster.CoordinatorOf(node) is { } coordinator) coordinator.Tell(coordinator.IsLocal() ? WithOwnValues(batch) : batch);
            else (unsent ??= []).Add(batch);
        }
        return unsent;
    }

    public Attempt? Close(long id)
    {
        if (!Open.Remove(id, out var attempt)) return null;
        outbox.Answered(attempt.Node, id);
        if (ReferenceEquals(attempt.Call.Open, attempt)) attempt.Call.Open = attempt.Before;
        return attempt;
    }

    public void Forget(Call call)
    {
        for (var attempt = call.Open; attempt is not null; attempt = attempt.Before) Open.Remove(attempt.Id);
    }

    // A local node gets no serialized copy, and may still replicate a value after the caller has reused its buffer.
    private static ClientBatch WithOwnValues(ClientBatch batch) =>
        new(ImmutableArray.CreateRange(batch.Requests, request => request is PutRequest put ? put with { Value = put.Value.ToArray() } : request));
}
