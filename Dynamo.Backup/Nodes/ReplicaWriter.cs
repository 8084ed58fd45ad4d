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
        while (Unasked() is var recipients && recipients.Any(unasked => unasked.Length > 0))
        {
            var writes = items.Select(item =>
                new WriteItem(item.Key, item.Set, null, cluster.State.ModeOf(item.Key, cluster.Defaults), WriteCause.Transfer));
            var holders = await ReplicaWrites.SendAsync(
                [.. writes], i => recipients[i], (node, batch) => SendAsync(cluster, node, batch));
            for (var i = 0; i < items.Count; i++)
            {
                asked[i].AddRange(recipients[i]);
                stored[i].AddRange(holders[i]);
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
        NodeId[][] Unasked()
        {
            var all = asked.Select((done, i) => Array.FindAll(placement.RecipientsOf(i), node => !done.Contains(node))).ToArray();
            var up = Array.ConvertAll(all, unasked => Array.FindAll(unasked, node => !_behind.ContainsKey(node)));
            return up.Any(unasked => unasked.Length > 0) || FirstWithoutQuorum() < 0 ? up : all;
        }
    }

    private async Task<WriteOutcome[]> SendAsync(ClusterDirectory cluster, NodeId node, WriteItem[] items)
    {
        var outcomes = Array.ConvertAll(items, _ => WriteOutcome.Refused);
        // A node that failed before is not waited for again.
        for (var attempt = _behind.ContainsKey(node) ? Attempts : 1; attempt <= Attempts; attempt++)
        {
            int[] left = [.. Enumerable.Range(0, items.Length).Where(i => outcomes[i] == WriteOutcome.Refused)];
            var response = !cluster.State.Members.TryGetValue(node, out var member) ? null
                : await NodeQuestions.MaybeAsync(() => nodes.AskAsync<WriteAnswers>(
                    member, NodePaths.Replica, new WriteBatch([.. left.Select(i => items[i])]), timeout, cancellation));
            if (response?.Outcomes.Length == left.Length)
                foreach (var (i, outcome) in left.Zip(response.Outcomes)) outcomes[i] = outcome;
            if (!outcomes.Contains(WriteOutcome.Refused)) return outcomes;
            if (attempt < Attempts) await nodes.Pause(attempt * Pause, cancellation);
        }
        _behind[node] = true;
        return outcomes;
    }
}
