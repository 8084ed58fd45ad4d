using Dynamo.Backup.Format;
using Dynamo.Backup.Nodes;
using Dynamo.Client;
using Dynamo.Client.Bulk;
using Dynamo.Client.Syntax;
using Dynamo.Core.Backup;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;
using Dynamo.Core.Versioning;
using Dynamo.Protocol;

namespace Dynamo.Backup.Restore;

/// <summary>Compares batches of saved records with the cluster, writes them and counts outcomes. Thread-safe.</summary>
/// <param name="linearizable">Buckets that the restore makes linearizable, which a dry run does not.</param>
/// <param name="reader">Null: the cluster was empty, so there is nothing to compare with.</param>
/// <param name="run">Positive and unique to this restore.</param>
internal sealed class RecordRestorer(
    RestoreOptions options, BackupSurvey survey, IReadOnlyList<string> linearizable, LiveRecords? reader,
    ReplicaWriter writer, RoundWriter rounds, long run)
{
    private readonly long[] _counts = new long[Enum.GetValues<RestoreOutcome>().Length];
    private readonly HashSet<string> _linearizable = [.. linearizable];

    public Dictionary<RestoreOutcome, long> Outcomes =>
        Enum.GetValues<RestoreOutcome>().ToDictionary(outcome => outcome, outcome => _counts[(int)outcome]);

    public ReportedKeys Concurrent { get; } = new();

    public ReportedKeys TooLarge { get; } = new();

    /// <exception cref="BackupException">Too few replicas responded.</exception>
    public async Task RestoreAsync(ClusterDirectory cluster, IReadOnlyList<BackupItem> batch)
    {
        var writes = new List<BackupItem>(batch.Count);
        var adoptions = new List<(StorageKey Source, RegisterRestore Decision)>();
        foreach (var chunk in batch.Chunk(LiveRecords.KeysPerRead))
        {
            StorageKey[] keys = [.. chunk.Select(saved => options.Destination(saved.Key))];
            var live = reader is null ? null : await reader.ReadAsync(cluster, keys, options.Bucket is not null);
            foreach (var (i, key) in keys.Index())
            {
                var current = live?[i] ?? new LiveRecord(VersionSet.Empty, 0, 0);
                var nowMs = TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds();
                var (outcome, write) = Decide(cluster, chunk[i], key, current, nowMs);
                var set = write is null ? null : survey.WithinLimits(new(key, write));
                if (set is not null && (cluster.State.IsLinearizable(key.Bucket) || _linearizable.Contains(key.Bucket)))
                {
                    var decision = RegisterRestore.Of(outcome, set, current.Set, nowMs);
                    if (decision.Write is null || options.IsDryRun) Count(chunk[i].Key, decision);
                    else adoptions.Add((chunk[i].Key, decision));
                    continue;
                }
                Count(outcome);
                if (set is not null) writes.Add(new(key, set));
            }
        }
        if (!options.IsDryRun) await writer.WriteAsync(cluster, writes);
        await Concurrently.ForEachAsync(adoptions, RoundWriter.MaxInFlight, async adoption =>
        {
            var (source, decision) = adoption;
            var isAdopted = await rounds.AdoptAsync(cluster, new(options.Destination(source), decision.Write!));
            Count(source, isAdopted ? decision : RegisterRestore.Refused(decision.Outcome));
        }, CancellationToken.None);
    }

    private void Count(StorageKey source, RegisterRestore decision)
    {
        Count(decision.Outcome);
        if (decision.IsConcurrent) Concurrent.Add(source);
        if (decision.Outcome == RestoreOutcome.TooLarge) TooLarge.Add(source);
    }

    private void Count(RestoreOutcome outcome) => Interlocked.Increment(ref _counts[(int)outcome]);

    private KeyRestore Decide(ClusterDirectory cluster, BackupItem saved, StorageKey key, LiveRecord live, long nowMs)
    {
        // A merge is safe without a read quorum, and must work then: it is the remedy for lost replicas.
        if (options.Bucket is null)
        {
            var merge = KeyRestore.Merge(saved.Set, live.Set, cluster.State.ModeOf(key, cluster.Defaults), nowMs);
            return live.HasQuorum || saved.Set.IsGone(nowMs) ? merge : merge with { Outcome = RestoreOutcome.Unverified };
        }
        live.RequireQuorum(key, "run the restore again");
        // The saved clock is the history of the source key, and says nothing about a key of another bucket.
        var set = key == saved.Key ? saved.Set
            : new VersionSet(CausalContext.Empty, saved.Set.Siblings) { Updates = saved.Set.Updates };
        return KeyRestore.Undelete(set, live.Set, run, nowMs);
    }
}
