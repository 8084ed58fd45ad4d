using Dynamo.Backup.Nodes;
using Dynamo.Backup.Restore;
using Dynamo.Client.Bulk;
using Dynamo.Core.Backup;
using Dynamo.Core.Membership;
using Dynamo.Protocol;

namespace Dynamo.Backup.Undo;

/// <summary>Compares batches of changes with the cluster, undoes them and counts outcomes. Thread-safe.</summary>
/// <param name="run">Positive and unique to this undo.</param>
internal sealed class KeyUndoer(LiveRecords reader, ReplicaWriter writer, RoundWriter rounds, long run, long nowMs)
{
    public required bool IsDryRun { get; init; }

    public IReadOnlyDictionary<UndoOutcome, ReportedKeys> Keys { get; } =
        Enum.GetValues<UndoOutcome>().ToDictionary(outcome => outcome, _ => new ReportedKeys());

    /// <exception cref="Format.BackupException">Too few replicas responded.</exception>
    public async Task UndoAsync(ClusterDirectory cluster, IReadOnlyList<KeyChange> batch)
    {
        var lives = await reader.ReadAsync(cluster, [.. batch.Select(change => change.Key)], needsQuorum: true);
        var writes = new List<(BackupItem Item, UndoOutcome Outcome)>();
        foreach (var (change, live) in batch.Zip(lives))
        {
            live.RequireQuorum(change.Key, "run the undo again");
            var (outcome, write) = KeyUndo.Of(change, live.Set, run, nowMs);
            if (write is null || IsDryRun) Keys[outcome].Add(change.Key);
            else writes.Add((new(change.Key, write), outcome));
        }
        if (cluster.State.IsLinearizable(batch[0].Key.Bucket))
        {
            await Concurrently.ForEachAsync(writes, RoundWriter.MaxInFlight, async write =>
            {
                var isAdopted = await rounds.AdoptAsync(cluster, write.Item);
                Keys[isAdopted ? write.Outcome : UndoOutcome.ChangedAgain].Add(write.Item.Key);
            }, CancellationToken.None);
            return;
        }
        await writer.WriteAsync(cluster, writes.Select(write => write.Item));
        foreach (var (item, outcome) in writes) Keys[outcome].Add(item.Key);
    }
}
