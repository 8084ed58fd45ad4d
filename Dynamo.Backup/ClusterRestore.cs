using System.Collections.Immutable;
using Dynamo.Backup.Format;
using Dynamo.Backup.Nodes;
using Dynamo.Backup.Restore;
using Dynamo.Backup.Targets;
using Dynamo.Client;
using Dynamo.Client.Admin;
using Dynamo.Client.Bulk;
using Dynamo.Client.Syntax;
using Dynamo.Core.Backup;
using Dynamo.Core.Indexes;
using Dynamo.Core.Linearizable;
using Dynamo.Core.Membership;
using Dynamo.Core.Patches;
using Dynamo.Core.Ring;
using Dynamo.Core.Wire;
using Dynamo.Protocol;

namespace Dynamo.Backup;

/// <summary>A backup that was restored, or the forecast of a dry run.</summary>
/// <param name="Records">The selected keys of the backup, whatever their outcome.</param>
/// <param name="Behind">Nodes that have not stored all that they should; anti-entropy brings them the rest.</param>
public sealed record RestoreReport(string Name, Manifest Backup, long Records, IReadOnlyCollection<NodeId> Behind)
{
    /// <summary>The number of keys with each outcome.</summary>
    public IReadOnlyDictionary<RestoreOutcome, long> Outcomes { get; init; } = ImmutableDictionary<RestoreOutcome, long>.Empty;

    /// <summary>Buckets that took their options from the backup.</summary>
    public IReadOnlyList<string> OptionsSet { get; init; } = [];

    /// <summary>Buckets that have other options in the backup, and kept those of the cluster.</summary>
    public IReadOnlyList<string> OptionsKept { get; init; } = [];

    /// <summary>Buckets that the restore limited to some data centres, with their names.</summary>
    public IReadOnlyDictionary<string, IReadOnlyList<string>> DatacentersSet { get; init; } =
        ImmutableDictionary<string, IReadOnlyList<string>>.Empty;

    /// <summary>The backup's index entries. They are not restored, since indexes are built from the records.</summary>
    public long SkippedIndexEntries { get; init; }

    /// <summary>
    /// The number of linearizable keys that keep a write which is concurrent with the backup's value. They count as
    /// <see cref="RestoreOutcome.LostToValue"/>.
    /// </summary>
    public long Concurrent { get; init; }

    /// <summary>Up to 10,000 of the <see cref="Concurrent"/> keys, as the backup names them.</summary>
    public IReadOnlyList<DynamoKey> ConcurrentKeys { get; init; } = [];

    /// <summary>Up to 10,000 of the <see cref="RestoreOutcome.TooLarge"/> keys, as the backup names them.</summary>
    internal IReadOnlyList<DynamoKey> TooLargeKeys { get; init; } = [];

    internal IReadOnlyList<string> Warnings { get; init; } = [];
}

/// <summary>
/// Restores a backup into a running cluster of any shape. A first pass verifies the backup and compares options and
/// limits, and a second pass writes. A restore is idempotent, so an interrupted one is resumed by running it again.
/// </summary>
/// <param name="contact">The node to ask for the members.</param>
/// <param name="timeout">How long to wait for each answer.</param>
/// <param name="merges">Lets a whole backup merge into a cluster with data. Keys with reaped tombstones return.</param>
public sealed class ClusterRestore(
    DynamoAdmin admin, NodeAddress contact, IBackupTarget target, TimeSpan timeout, bool merges, IProgress<BackupProgress>? progress, CancellationToken cancellation)
{
    private const int BatchesAtOnce = 4;

    internal Random Random { get; init; } = Random.Shared;

    /// <param name="name">The name of the backup, or of one of its points.</param>
    /// <exception cref="BackupException">
    /// The backup is damaged, or the cluster cannot take it. Nothing was written, unless nodes or the target failed
    /// midway, or the message names a key that is <see cref="RestoreOutcome.TooLarge"/>.
    /// </exception>
    public Task<RestoreReport> RunAsync(string name) => RunAsync(name, new RestoreOptions());

    /// <inheritdoc cref="RunAsync(string)"/>
    /// <exception cref="ArgumentException">The options are invalid.</exception>
    public async Task<RestoreReport> RunAsync(string name, RestoreOptions options)
    {
        var report = await RunSkippingAsync(name, options);
        RequireNoneSkipped(report);
        return report;
    }

    /// <summary>Also returns the report of a restore that has skipped keys as too large.</summary>
    internal async Task<RestoreReport> RunSkippingAsync(string name, RestoreOptions options)
    {
        if (options.WhyInvalid() is { } invalid) throw new ArgumentException(invalid, nameof(options));
        var audit = new AuditedCommand(
            admin.Nodes, contact, $"restore {name}{options.Flags}{(merges ? " --merge" : "")}", timeout, cancellation);
        return await CommandSteps.RunAsync(async steps =>
        {
            try
            {
                return await audit.FinishAsync(
                    RunAsync(name, options, steps, audit),
                    report => Plural.Keys(report.Outcomes[RestoreOutcome.Restored]));
            }
            catch (BackupException e) when (steps.HasEffect)
            {
                throw new BackupException(steps.Explain(e), e);
            }
        });
    }

    /// <exception cref="BackupException">A key is <see cref="RestoreOutcome.TooLarge"/>.</exception>
    internal static void RequireNoneSkipped(RestoreReport report)
    {
        if (report.TooLargeKeys is not [var first, ..]) return;
        var others = report.Outcomes[RestoreOutcome.TooLarge] - 1;
        var keys = others == 0 ? $"the key {first}" : $"the key {first} and {others} more";
        throw new BackupException(
            $"{keys} cannot be restored, since the values of a linearizable key must fit "
            + $"{RegisterOperation.MaxValueBytes} bytes together: run 'dynamo admin bucket COPY --linearizable off', "
            + $"and restore with '--backup {report.Name} --bucket {first.Bucket} --into COPY'");
    }

    private async Task<RestoreReport> RunAsync(string name, RestoreOptions options, CommandSteps steps, AuditedCommand audit)
    {
        await using var use = await TargetUse.TryBeginReadingAsync(target, cancellation, progress);
        var backup = await new BackupCatalog(target).ReadAnyAsync(name, cancellation);
        var cluster = await CheckClusterAsync(options);
        using var spool = options.Bucket is not null || backup.Point is not null || backup.Parts.Any(part => part.Result is not null)
            ? new RecordSpool()
            : null;
        var indexBuckets = IndexBucket.AllOf(
            await admin.Nodes.LinksAsync(cluster, timeout, cancellation),
            [backup.Cluster, .. backup.OtherIndexSites ?? [], cluster.ClusterName, .. FormerNames.Of(cluster.State)]);
        var survey = await SurveyAsync(name, backup, options, cluster.Limits, spool, indexBuckets);

        // The cluster is inspected after the survey, which may take long.
        string[] destinations = [.. survey.Buckets.Select(bucket => options.Into ?? bucket)];
        var sites = new LinkedSites(admin, contact, timeout, cancellation);
        await sites.CheckDatacenterAsync(destinations);
        var contents = await ClusterContents.ReadAsync(admin, contact, cluster.Defaults.Quorum.W, timeout, cancellation);
        cluster = await DirectoryAsync();
        var plan = BucketPlan.Of(backup, survey.Buckets, cluster, contents.Buckets, options);
        var links = await admin.Nodes.LinksAsync(cluster, timeout, cancellation);
        var scopes = ScopePlan.Of(backup, survey.Buckets, cluster.ClusterName, links, options);
        options.Approve?.Invoke(plan.Adopted);
        // A recovery must not depend on the nodes of another site.
        var patcher = new BucketPatcher(admin.Nodes, contact, timeout, cancellation) { NeedsExcludedSites = false };
        var setup = new BucketSetup(patcher, [.. plan.Patches(scopes)]);
        await setup.ValidateAsync(cluster);
        var linearizable = new LinearizableSetup(admin.Nodes, contact, plan.Linearizable, timeout, cancellation);
        await linearizable.ValidateAsync(cluster, backup, survey, options);
        if (options.IsDryRun)
            await new ProtectionCheck(admin.Nodes, timeout, cancellation).RequireUnprotectedAsync(cluster, destinations);
        var warnings = new List<string>();
        if (!options.IsDryRun)
        {
            await audit.StartAsync(cluster, destinations);
            var grants = new GrantRestore(new(admin.Nodes, contact, timeout, cancellation), new(target), cancellation);
            if (options.Bucket is null) warnings.AddRange(await grants.RunAsync(name, backup, cluster.State, steps));
            var owners = cluster.State.Present.Where(member => member.Status != MemberStatus.Joining);
            await setup.ApplyAsync([.. owners.Select(member => member.Id).Except(contents.Down)], steps);
            await linearizable.ApplyAsync(steps);
        }

        var reader = options.Bucket is null && contents.Buckets is { Count: 0 } ? null
            : new LiveRecords(admin.Nodes, contents.Down, timeout, cancellation);
        var resume = options.Bucket is null ? "Resume the restore with --merge" : "Run the restore again";
        var tracker = new ClusterTracker(admin.Nodes, contact, cluster, resume, timeout, cancellation);
        var writer = new ReplicaWriter(admin.Nodes, tracker, contents.Down, resume, timeout, cancellation);
        var rounds = new RoundWriter(admin.Nodes, tracker, resume, timeout, cancellation);
        var restorer = new RecordRestorer(
            options, survey, plan.Linearizable, reader, writer, rounds, Random.NextInt64(1, 1L << 56));
        var step = options.IsDryRun ? "comparing" : "restoring";
        var records = spool?.Complete((share, done) => progress?.Report(new BackupProgress(step, share, done)));
        records ??= RecordsAsync(backup, options, step).Where(item => !IndexBucket.IsEntry(item.Key, indexBuckets));
        // In a bucket in use, restored keys are ordinary writes, which its indexes follow while they serve.
        var filled = IndexFence.IsRebuild(backup, options, cluster) ? destinations : destinations.Except(contents.WithValues);
        var fenced = options.IsDryRun ? [] : IndexFence.BucketsOf(cluster, filled, plan);
        await new IndexFence(admin.Nodes, cluster, fenced, timeout, cancellation).RunAsync(async () =>
        {
            plan = await SetOptionalAsync(plan, SetAsync, protects: false);
            await RestoreAsync(name, records, restorer, tracker);
        });
        if (!options.IsDryRun) await sites.HoldRecoveryPointsAsync(resume);
        // Any earlier, protection would keep an interrupted restore from resuming.
        plan = await SetOptionalAsync(plan, SetAsync, protects: true);
        return new RestoreReport(name, backup, restorer.Outcomes.Values.Sum(), writer.Behind)
        {
            Outcomes = restorer.Outcomes,
            Concurrent = restorer.Concurrent.Count,
            ConcurrentKeys = restorer.Concurrent.Sorted(),
            TooLargeKeys = restorer.TooLarge.Sorted(),
            DatacentersSet = scopes,
            OptionsSet = [.. plan.Changed.Order(StringComparer.Ordinal)],
            OptionsKept = plan.Kept,
            SkippedIndexEntries = survey.IndexEntries,
            Warnings = warnings,
        };

        async Task SetAsync(BucketPatch patch)
        {
            await (options.IsDryRun ? patcher.ValidateAsync(cluster, patch) : patcher.RunAsync(patch, change: null));
            if (!options.IsDryRun) steps.Done($"{patch}");
        }
    }

    private static async Task<BucketPlan> SetOptionalAsync(BucketPlan plan, Func<BucketPatch, Task> set, bool protects)
    {
        foreach (var patch in plan.Optional.Where(patch => patch[BucketOption.Protected].HasValue == protects))
        {
            try
            {
                await set(patch);
            }
            catch (DynamoBadRequestException)
            {
                // Such as too many feeds, or a retention too short for this cluster's max-skew. The data is restored anyway.
                plan = plan.Without(patch);
            }
        }
        return plan;
    }

    private async Task<ClusterDirectory> CheckClusterAsync(RestoreOptions options)
    {
        var cluster = await DirectoryAsync();
        if (cluster.State.Ring.Serving.IsNone) throw new BackupException($"the cluster {cluster.ClusterName} has no ring yet: run 'dynamo admin init'");
        if (merges || options.Bucket is not null) return cluster;
        var statuses = await admin.Nodes.StatusesAsync(cluster, timeout, cancellation);
        var keys = statuses.Values.Max(s => s?.Keys ?? 0);
        return keys == 0 || await HasOnlyIndexesAsync(cluster) ? cluster : throw new BackupException(
            $"the cluster {cluster.ClusterName} has data ({Plural.Keys(keys)} on one node): "
            + "use --bucket to undo deletes, or "
            + "--merge to resume a restore or merge into it; keys deleted since the backup may reappear");
    }

    // The follower of an index saves its cursor even in an empty cluster.
    private async Task<bool> HasOnlyIndexesAsync(ClusterDirectory cluster) =>
        (await ClusterContents.ReadAsync(admin, contact, cluster.Defaults.Quorum.W, timeout, cancellation))
            .Buckets is { Count: > 0 } used
        && used.All(bucket => IndexBucket.Is(bucket, cluster.State, cluster.ClusterName));

    private async Task<BackupSurvey> SurveyAsync(
        string name, Manifest backup, RestoreOptions options, RequestLimits limits, RecordSpool? spool,
        HashSet<string> indexBuckets)
    {
        var survey = new BackupSurvey(limits, TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds());
        try
        {
            await foreach (var item in RecordsAsync(backup, options, "checking the backup"))
            {
                if (IndexBucket.IsEntry(item.Key, indexBuckets))
                {
                    survey.IndexEntries++;
                    continue;
                }
                survey.Add(item);
                spool?.Add(item);
            }
        }
        catch (MalformedBytesException e)
        {
            throw new BackupException($"the backup {name} is damaged, and nothing was restored: {e.Message}", e);
        }
        if (survey.Excesses.Any())
            throw new BackupException($"nothing was restored: {string.Join("; ", survey.Excesses)}. Raise the cluster's limits first");
        return options.Bucket is null || survey.HasValues ? survey : throw new BackupException(
            $"the backup {name} has no keys{(options.Prefix.IsEmpty ? "" : " with this prefix")} in the bucket "
            + $"{options.Bucket}: check the spelling, or choose an older backup with --backup");
    }

    private async Task RestoreAsync(string name, IAsyncEnumerable<BackupItem> records, RecordRestorer restorer, ClusterTracker tracker)
    {
        try
        {
            await Concurrently.ForEachAsync(
                Batches.OfAsync(records), BatchesAtOnce,
                async batch => await restorer.RestoreAsync(await tracker.RefreshAsync(), batch), cancellation);
        }
        catch (MalformedBytesException e)
        {
            throw new BackupException($"the backup {name} was damaged during the restore: {e.Message}", e);
        }
    }

    private IAsyncEnumerable<BackupItem> RecordsAsync(Manifest backup, RestoreOptions options, string step)
    {
        double total = backup.Bytes;
        return new BackupRecords(target, backup, options)
            .ReadAsync(done => progress?.Report(new BackupProgress(step, done / total, done)), cancellation);
    }

    private Task<ClusterDirectory> DirectoryAsync() => admin.DirectoryAsync(contact, timeout, cancellation);
}
