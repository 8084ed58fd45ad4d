using System.Collections.Concurrent;
using Dynamo.Backup.Format;
using Dynamo.Client.Admin;
using Dynamo.Core.Backup;
using Dynamo.Core.Ring;
using Dynamo.Core.Versioning;
using Dynamo.Protocol;

namespace Dynamo.Backup.Nodes;

/// <summary>Sends records to all their primaries, which merge them in. W of them must store each; anti-entropy brings the others up to date.</summary>
/// <param name="down">Nodes that are known not to respond.</param>
/// <param name="resume">The advice in an error message.</param>
/// <param name="timeout">Of each answer.</param>
internal sealed class ReplicaWriter(
    NodeQuestions nodes, IEnumerable<NodeId> down, string resume, TimeSpan timeout, CancellationToken cancellation)
{
    private const int Attempts = 5;
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(500);
    private readonly ConcurrentDictionary<NodeId, bool> _behind = new(down.Select(n => KeyValuePair.Create(n, true)));

    /// <summary>Nodes that have not stored all that they should.</summary>
    public IReadOnlyCollection<NodeId> Behind => [.. _behind.Keys.Order()];

    /// <exception cref="BackupException">Too few replicas stored a record.</exception>
    public async Task WriteAsync(ClusterDirectory cluster, IEnumerable<BackupItem> records)
    {
        var slices = records.SelectMany(r => SetSlices.Of(r.Set, BackupItem.SliceBytes), (r, set) => r with { Set = set });
        await foreach (var batch in Batches.OfAsync(slices.ToAsyncEnumerable())) await WriteBatchAsync(cluster, batch);
    }

    private async Task WriteBatchAsync(ClusterDirectory cluster, IReadOnlyList<BackupItem> items)
    {
        var placement = new BatchReplicas(cluster, items.Select(item => item.Key));
        var stored = new int[items.Count];
        var byBehind = placement.Nodes.ToLookup(_behind.ContainsKey);
        await SendAsync(byBehind[false]);
        // Asking a node that is down costs a timeout, so it is the last resort.
        if (FirstWithoutQuorum() >= 0) await SendAsync(byBehind[true]);
        if (FirstWithoutQuorum() is >= 0 and var failed)
        {
            throw new BackupException(
                $"only {stored[failed]} of the {placement.WriteQuorum(failed)} nodes needed stored the key "
                + $"{items[failed].Key}: {string.Join(", ", Behind)} did not. {resume}");
        }

        int FirstWithoutQuorum() =>
            Enumerable.Range(0, items.Count).FirstOrDefault(i => stored[i] < placement.WriteQuorum(i), -1);

        Task SendAsync(IEnumerable<NodeId> replicas) => Task.WhenAll(replicas.Select(async node =>
        {
            foreach (var i in await StoredAsync(cluster, node, items, placement.KeysOf(node)))
                Interlocked.Increment(ref stored[i]);
        }));
    }

    /// <returns>The places of the items that the node has stored.</returns>
    private async Task<List<int>> StoredAsync(ClusterDirectory cluster, NodeId node, IReadOnlyList<BackupItem> items, List<int> places)
    {
        var stored = new List<int>();
        // A node that failed before is not waited for again.
        for (var attempt = _behind.ContainsKey(node) ? Attempts : 1; ; attempt++)
        {
            var outcomes = cluster.State.Members.TryGetValue(node, out var member)
                ? await NodeQuestions.MaybeAsync(() => nodes.AskAsync<WriteAnswers>(member, NodePaths.Replica, BatchOf(cluster, places.Select(p => items[p])), timeout, cancellation)) : null;
            var left = new List<int>();
            for (var i = 0; i < places.Count; i++)
            {
                var isStored = outcomes?.Outcomes.Length == places.Count && outcomes.Outcomes[i] != WriteOutcome.Refused;
                (isStored ? stored : left).Add(places[i]);
            }
            if (left.Count == 0) return stored;
            if (attempt >= Attempts)
            {
                _behind[node] = true;
                return stored;
            }
            places = left;
            await nodes.Pause(attempt * Pause, cancellation);
        }
    }

    private static WriteBatch BatchOf(ClusterDirectory cluster, IEnumerable<BackupItem> items) =>
        new([.. items.Select(i => new WriteItem(i.Key, i.Set, null, cluster.State.ModeOf(i.Key, cluster.Defaults), WriteCause.Transfer))]);
}
