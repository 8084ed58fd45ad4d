using System.Collections.Concurrent;
using Dynamo.Backup.Format;
using Dynamo.Client.Admin;
using Dynamo.Core.Backup;
using Dynamo.Core.Ring;
using Dynamo.Core.Versioning;
using Dynamo.Protocol;

namespace Dynamo.Backup.Nodes;

/// <summary>
/// Sends records to all their owners, which merge them in. W primaries must store each, during a ring change in both the
/// old and the new ring. Anti-entropy brings the others up to date.
/// </summary>
/// <param name="down">Nodes that are known not to respond.</param>
/// <param name="resume">The advice in an error message.</param>
/// <param name="timeout">Of each answer.</param>
internal sealed class ReplicaWriter(
    NodeQuestions nodes, ClusterTracker tracker, IEnumerable<NodeId> down, string resume, TimeSpan timeout, CancellationToken cancellation)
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

    // The quorum is counted in a ring that is read after the writes. A move that this ring does not show yet has not
    // begun, and so will copy the records.
    private async Task WriteBatchAsync(ClusterDirectory cluster, IReadOnlyList<BackupItem> items)
    {
        var (asked, stored) = (NodesByItem(), NodesByItem());
        var placement = new BatchReplicas(cluster, items.Select(item => item.Key));
        while (Unasked() is { Length: > 0 } requests)
        {
            var responses = await Task.WhenAll(requests.Select(r => StoredAsync(cluster, r.Node, items, r.Places)));
            foreach (var ((node, places), storedPlaces) in requests.Zip(responses))
            {
                foreach (var i in places) asked[i].Add(node);
                foreach (var i in storedPlaces) stored[i].Add(node);
            }
            var latest = await tracker.RefreshAsync();
            if (!ReferenceEquals(latest, cluster)) (cluster, placement) = (latest, new(latest, items.Select(item => item.Key)));
        }
        if (FirstWithoutQuorum() is >= 0 and var failed)
        {
            var (key, w) = (items[failed].Key, placement.WriteQuorum(failed));
            var shortfall = placement.IsChanging(failed)
                ? $"the key {key} is moving, and must be stored by {w} of its old and {w} of its new owners"
                : $"only {stored[failed].Count} of the {w} nodes needed stored the key {key}";
            throw new BackupException($"{shortfall}: {string.Join(", ", Behind)} did not. {resume}");
        }

        List<NodeId>[] NodesByItem() => [.. items.Select(_ => new List<NodeId>())];

        int FirstWithoutQuorum() => Enumerable.Range(0, items.Count).FirstOrDefault(i => !placement.IsWritten(i, stored[i]), -1);

        // Asking a node that is down costs a timeout, so it is the last resort.
        (NodeId Node, List<int> Places)[] Unasked()
        {
            var byBehind = placement.Nodes
                .Select(node => (Node: node, Places: placement.KeysOf(node).FindAll(i => !asked[i].Contains(node))))
                .Where(request => request.Places.Count > 0).ToLookup(request => _behind.ContainsKey(request.Node));
            return [.. byBehind[!byBehind.Contains(false) && FirstWithoutQuorum() >= 0]];
        }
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
