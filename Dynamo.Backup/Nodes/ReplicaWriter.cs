using System.Collections.Concurrent;
using Dynamo.Backup.Format;
using Dynamo.Client.Admin;
using Dynamo.Core.Backup;
using Dynamo.Core.Ring;
using Dynamo.Protocol;

namespace Dynamo.Backup.Nodes;

/// <summary>Sends records to all their primaries, which merge them in. W of them must store each; anti-entropy brings the others up to date.</summary>
/// <param name="timeout">Of each answer.</param>
internal sealed class ReplicaWriter(NodeQuestions nodes, ClusterDirectory cluster, TimeSpan timeout, CancellationToken cancellation)
{
    private const int Attempts = 5;
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(500);
    private readonly ConcurrentDictionary<NodeId, bool> _behind = [];

    /// <summary>Nodes that have not stored all that they should.</summary>
    public IReadOnlyCollection<NodeId> Behind => [.. _behind.Keys.Order()];

    /// <exception cref="BackupException">Too few replicas stored a record.</exception>
    public async Task WriteAsync(IReadOnlyList<BackupItem> items)
    {
        var (state, ring) = (cluster.State, cluster.State.Ring.Serving);
        var primaries = items.Select(i => ring.Primaries(ring.PartitionOf(i.Key.Token), state.ReplicasOf(i.Key, cluster.Defaults)).ToArray()).ToArray();
        var stored = new int[items.Count];
        await Task.WhenAll(primaries.SelectMany(p => p).Distinct().Select(async node =>
        {
            foreach (var place in await StoredAsync(node, items, [.. Enumerable.Range(0, items.Count).Where(i => primaries[i].Contains(node))]))
                Interlocked.Increment(ref stored[place]);
        }));
        for (var i = 0; i < items.Count; i++)
        {
            var needed = Math.Min(state.OptionsOf(items[i].Key.Bucket, cluster.Defaults).Quorum.W, primaries[i].Length);
            if (stored[i] < needed)
                throw new BackupException($"only {stored[i]} of the {needed} nodes needed stored the key {items[i].Key}: {string.Join(", ", Behind)} did not. Resume the restore with --merge");
        }
    }

    /// <returns>The places of the items that the node has stored.</returns>
    private async Task<List<int>> StoredAsync(NodeId node, IReadOnlyList<BackupItem> items, List<int> places)
    {
        var stored = new List<int>();
        // A node that failed before is not waited for again.
        for (var attempt = _behind.ContainsKey(node) ? Attempts : 1; ; attempt++)
        {
            var outcomes = cluster.State.Members.TryGetValue(node, out var member)
                ? await NodeQuestions.MaybeAsync(() => nodes.AskAsync<WriteAnswers>(member, NodePaths.Replica, BatchOf(places.Select(p => items[p])), timeout, cancellation)) : null;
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

    private WriteBatch BatchOf(IEnumerable<BackupItem> items) =>
        new([.. items.Select(i => new WriteItem(i.Key, i.Set, null, cluster.State.ModeOf(i.Key, cluster.Defaults), WriteCause.Transfer))]);
}
