using Dynamo.Backup.Format;
using Dynamo.Backup.Nodes;
using Dynamo.Backup.Restore;
using Dynamo.Backup.Targets;
using Dynamo.Client.Admin;
using Dynamo.Client.Bulk;
using Dynamo.Client.Syntax;
using Dynamo.Core.Backup;
using Dynamo.Core.Buckets;
using Dynamo.Core.Identity;
using Dynamo.Core.Indexes;
using Dynamo.Core.Membership;
using Dynamo.Core.Patches;
using Dynamo.Core.Ring;
using Dynamo.Core.Wire;
using Dynamo.Protocol;

namespace Dynamo.Backup.Undo;

/// <summary>An undo that was made, or the forecast of a dry run.</summary>
/// <param name="Behind">Nodes that have not stored all that they should; anti-entropy brings them the rest.</param>
internal sealed record UndoReport(
    (string Name, DateTimeOffset Began) From, (string Name, DateTimeOffset Began) Until,
    IReadOnlyDictionary<UndoOutcome, ReportedKeys> Keys, IReadOnlyCollection<NodeId> Behind);

/// <summary>
/// Undoes the changes of a bucket between two backups (docs/decisions/backups.md#undo). A first pass verifies both, and a
/// second one writes. An interrupted undo is resumed by running it again.
/// </summary>
/// <param name="timeout">How long to wait for each answer.</param>
internal sealed class ClusterUndo(
    DynamoAdmin admin, NodeAddress contact, IBackupTarget target, TimeSpan timeout, IProgress<BackupProgress>? progress,
    CancellationToken cancellation)
{
    private const string Resume = "Run the undo again";
    private const int BatchesAtOnce = 4;

    // One time for both passes, so that they find the same changes.
    private readonly long _nowMs = admin.Nodes.Clock.UtcNow.ToUnixTimeMilliseconds();

    public Random Random { get; init; } = Random.Shared;

    /// <param name="keys">Its bucket is set.</param>
    /// <exception cref="BackupException">A backup or the bucket does not allow an undo, or nodes have failed midway.</exception>
    public Task<UndoReport> RunAsync(string from, string until, RestoreOptions keys)
    {
        var audit = new AuditedCommand(admin.Nodes, contact, $"undo --from {from} --until {until}{keys.Flags}", timeout, cancellation);
        return audit.FinishAsync(
            RunAsync(from, until, keys, audit),
            report => Plural.Keys(report.Keys[UndoOutcome.Reverted].Count + report.Keys[UndoOutcome.Deleted].Count));
    }

    private static BackupException Refusal(string reason) => new($"nothing was undone: {reason}");

    private static void CheckPair((string Name, Manifest Backup) from, (string Name, Manifest Backup) until, ClusterIdentity cluster)
    {
        foreach (var (name, backup) in new[] { from, until })
        {
            if (backup.MayLackWrites || backup.IsSalvage)
                throw Refusal($"the backup {name} is incomplete, so a key that it lacks would look changed");
            if (backup.Owner != cluster) throw Refusal($"the backup {name} is of {backup.Owner}, and this is {cluster}");
        }
        if (from.Backup.Began >= until.Backup.Began) throw Refusal($"the backup {from.Name} is not older than {until.Name}");
    }

    private async Task<UndoReport> RunAsync(string from, string until, RestoreOptions keys, AuditedCommand audit)
    {
        await using var use = await TargetUse.TryBeginReadingAsync(target, cancellation, progress);
        var (catalog, bucket) = (new BackupCatalog(target), keys.Bucket!);
        var (earlier, later) = (await catalog.ReadAnyAsync(from, cancellation), await catalog.ReadAnyAsync(until, cancellation));
        var cluster = await admin.DirectoryAsync(contact, timeout, cancellation);
        CheckPair((from, earlier), (until, later), ClusterIdentity.Of(cluster.ClusterName, cluster.State));
        if (IndexBucket.Is(bucket, cluster.State, cluster.ClusterName))
            throw Refusal($"the bucket {bucket} holds index entries, which follow their records: undo the records' bucket");
        await new ProtectionCheck(admin.Nodes, timeout, cancellation).RequireUnprotectedAsync(cluster, [bucket]);
        var sites = new LinkedSites(admin, contact, timeout, cancellation);
        await sites.CheckDatacenterAsync([bucket]);
        using RecordSpool before = new(), after = new();
        await SurveyAsync(earlier, later, keys, cluster, (before, after));
        var changes = (before.Complete(ReportUndoing), after.Complete((_, _) => { })) is ({ } befores, { } afters)
            ? KeyChange.BetweenAsync(befores, afters, _nowMs)
            : KeyChange.BetweenAsync(RecordsOf(earlier, keys, "undoing"), RecordsOf(later, keys, step: null), _nowMs);

        // The survey may have taken long.
        cluster = await admin.DirectoryAsync(contact, timeout, cancellation);
        if (!keys.IsDryRun) await audit.StartAsync(cluster, bucket);
        var down = await admin.Nodes.DownAsync(cluster, timeout, cancellation);
        var tracker = new ClusterTracker(admin.Nodes, contact, cluster, Resume, timeout, cancellation);
        var writer = new ReplicaWriter(admin.Nodes, tracker, down, Resume, timeout, cancellation);
        var rounds = new RoundWriter(admin.Nodes, tracker, Resume, timeout, cancellation);
        var reader = new LiveRecords(admin.Nodes, down, timeout, cancellation);
        var undoer = new KeyUndoer(reader, writer, rounds, Random.NextInt64(1, 1L << 56), _nowMs) { IsDryRun = keys.IsDryRun };
        await UndoAsync(changes, undoer, tracker);
        if (!keys.IsDryRun) await sites.HoldRecoveryPointsAsync(Resume);
        return new((from, earlier.Began), (until, later.Began), undoer.Keys, writer.Behind);

        void ReportUndoing(double share, long bytes) => progress?.Report(new("undoing", share, bytes));
    }

    // Keeps the changed keys in the spools.
    private async Task SurveyAsync(
        Manifest earlier, Manifest later, RestoreOptions keys, ClusterDirectory cluster, (RecordSpool Before, RecordSpool After) spools)
    {
        var (bucket, hasKeys) = (keys.Bucket!, false);
        var linearizable = later.Options.Where(option => option.Name == BucketOption.Linearizable.Name)
            .Select(option => option.Bucket).Union(cluster.State.AllLinearizable()).ToHashSet(StringComparer.Ordinal);
        var survey = new BackupSurvey(cluster.Limits, _nowMs);
        try
        {
            await foreach (var change in KeyChange.BetweenAsync(Checked(earlier, "checking the backups"), Checked(later, null), _nowMs))
            {
                survey.Add(new(change.Key, change.Before));
                if (!change.Before.IsEmpty) spools.Before.Add(new(change.Key, change.Before));
                if (!change.After.IsEmpty) spools.After.Add(new(change.Key, change.After));
            }
        }
        catch (MalformedBytesException e)
        {
            throw Refusal($"a backup is damaged: {e.Message}");
        }
        if (!hasKeys)
            throw Refusal($"neither backup has keys{(keys.Prefix.IsEmpty ? "" : " with this prefix")} in the bucket {bucket}");
        if (survey.Excesses.Any()) throw Refusal($"{string.Join("; ", survey.Excesses)}. Raise the cluster's limits first");
        if (cluster.State.IsLinearizable(bucket) && survey.NoRegisters.GetValueOrDefault(bucket) is { } reason)
            throw Refusal($"the bucket {bucket} is linearizable, but in the earlier backup {reason}");

        // A key outside the prefix, or a ledger's document in another bucket, may show what the bucket is used for.
        async IAsyncEnumerable<BackupItem> Checked(Manifest backup, string? step)
        {
            await foreach (var record in RecordsOf(backup, keys with { Prefix = default }, step, linearizable))
            {
                if (DependentKeys.KindOf(bucket, record, linearizable.Contains(record.Key.Bucket)) is { } kind)
                    throw Refusal($"the bucket {bucket} holds {kind}, whose keys depend on each other");
                if (record.Key.Bucket != bucket || !record.Key.Key.StartsWith(keys.Prefix.Span)) continue;
                hasKeys = true;
                yield return record;
            }
        }
    }

    private async Task UndoAsync(IAsyncEnumerable<KeyChange> changes, KeyUndoer undoer, ClusterTracker tracker)
    {
        try
        {
            var batches = Batches.OfAsync(
                changes, change => change.Key.Encoded.Length + change.Before.Bytes + change.After.Bytes, LiveRecords.KeysPerRead);
            await Concurrently.ForEachAsync(
                batches, BatchesAtOnce, async batch => await undoer.UndoAsync(await tracker.RefreshAsync(), batch), cancellation);
        }
        catch (MalformedBytesException e)
        {
            throw new BackupException($"a backup was damaged during the undo: {e.Message}", e);
        }
    }

    /// <param name="step">Null: the progress is not reported.</param>
    private IAsyncEnumerable<BackupItem> RecordsOf(Manifest backup, RestoreOptions keys, string? step, HashSet<string>? also = null)
    {
        double total = backup.Bytes;
        return new BackupRecords(target, backup, keys) { AlsoBuckets = also ?? [] }.ReadAsync(
            done =>
            {
                if (step is not null) progress?.Report(new(step, done / total, done));
            },
            cancellation);
    }
}
