using System.Collections.Concurrent;
using Dynamo.Backup.Format;
using Dynamo.Backup.Nodes;
using Dynamo.Backup.Targets;
using Dynamo.Client;
using Dynamo.Client.Admin;
using Dynamo.Core.Access;
using Dynamo.Core.Backup;
using Dynamo.Core.Indexes;
using Dynamo.Core.Links;
using Dynamo.Core.Membership;
using Dynamo.Core.Planning;
using Dynamo.Core.Replicas;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Protocol;

namespace Dynamo.Backup;

/// <summary>A backup that was written.</summary>
/// <param name="NewParts">Files that the target did not have before.</param>
/// <param name="BytesRead">Bytes of records that came from the nodes' snapshots.</param>
/// <param name="Lost">Nodes that are not in it, with the reason.</param>
/// <param name="Unreadable">Damaged records that were skipped; other replicas may have them.</param>
public sealed record BackupReport(
    string Name, Manifest Backup, int NewParts, long BytesRead, IReadOnlyDictionary<NodeId, string> Lost, int Unreadable)
{
    /// <summary>Lifecycle rules of the target that endanger backups, one sentence each.</summary>
    public IReadOnlyList<string> Warnings { get; init; } = [];
}

/// <summary>
/// Backs up a cluster while it serves. Hints are read first, and then all nodes fix what their stores hold: a write that moves from a fallback to its owner meanwhile
/// is met at one of them. What replicas hold equally is read and kept once (docs/decisions/backups.md).
/// </summary>
/// <param name="contact">The node to ask for the members.</param>
/// <param name="timeout">How long to wait for each answer; each question is asked three times.</param>
/// <param name="isPartial">Accepts a backup that may lack acknowledged writes, and marks it so.</param>
public sealed class ClusterBackup(
    DynamoAdmin admin, NodeAddress contact, IBackupTarget target, TimeSpan timeout, bool isPartial, IProgress<BackupProgress>? progress, CancellationToken cancellation)
{
    private const string Advice = "See 'dynamo admin status', or accept that with --partial";

    /// <summary>Reuses the parts of unchanged partitions without reading them back, so a damaged part stays damaged.</summary>
    public bool TrustsParts { get; init; }

    /// <summary>Begins the backup's points, at the places of its snapshots in the stores' logs. A retake calls it again.</summary>
    internal Func<Dictionary<NodeId, LogPlace>, PointRun>? BeginRun { get; init; }

    /// <exception cref="BackupException">
    /// The target cannot be used, or too many replicas are missing or incomplete. In that case,
    /// <see cref="BackupException.StoredBackup"/> has what could be read, and older backups of that kind are pruned to three.
    /// </exception>
    public async Task<BackupReport> RunAsync()
    {
        var (report, failure) = await SaveAsync();
        if (failure is null) return report;
        await ((Task)new OldBackups(target, cancellation) { SparesOrphans = true }
            .RemoveAsync(report.Backup.Cluster, keep: int.MaxValue, report.Name))
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        throw new BackupException(
            $"no complete backup was made: {failure} What could be read is in the backup {report.Name}, which is restored only "
            + $"by name, and may lack {Shortfall.TextOf(report.Backup.Doubts)}. {Advice}")
        { StoredBackup = report.Name };
    }

    // That of AkkaDynamo.Persistence.
    private static TimeSpan DefaultPurgeDelay => TimeSpan.FromMinutes(10);

    /// <returns>The backup, and the reason if it is in doubt.</returns>
    private async Task<(BackupReport Report, string? Failure)> SaveAsync()
    {
        await using var use = await TargetUse.BeginAsync(target, cancellation, progress);
        var cluster = await admin.DirectoryAsync(contact, timeout, cancellation);
        if (cluster.State.Ring.Serving.IsNone)
            throw new BackupException($"no backup was made: node {cluster.Node} has no ring yet");
        // A rolling restart costs at most one retake for each node.
        var (node, retakesLeft) = (contact, cluster.State.Holders.Count());
        PartStore? parts = null;
        while (true)
        {
            var settings = new ClusterSettings(cluster, await SiteOfAsync(node, cluster));
            parts ??= await PartStore.OfAsync(
                target, TrustsParts, cancellation, cluster.ClusterName,
                IndexBucket.AllOf(settings.Site.Links, [cluster.ClusterName, .. settings.OtherSites]));
            try
            {
                return await SaveAsync(node, settings, parts, mayRetake: retakesLeft-- > 0);
            }
            // All snapshots are taken again: an old one may hold a value whose tombstone a new one has reaped.
            catch (SnapshotsLostException lost)
            {
                progress?.Report(new BackupProgress("starting again, because nodes have restarted", 0, 0));
                var tracker = TrackerOf(node, cluster);
                var founding = cluster.State.Header.FoundingId;
                cluster = await tracker.RefreshAsync();
                if (cluster.State.Header.FoundingId != founding)
                    throw new BackupException(
                        "no backup was made: the nodes are of a new cluster now", lost);
                node = tracker.Contact;
            }
        }
    }

    private ClusterTracker TrackerOf(NodeAddress node, ClusterDirectory cluster) =>
        new(admin.Nodes, node, cluster, "Run the backup again", timeout, cancellation);

    private async Task<SiteCompleteness> SiteOfAsync(NodeAddress node, ClusterDirectory cluster)
    {
        var site = await admin.Nodes.SiteAsync(node, timeout, cancellation);
        if (site.WhySeeding is { } seeding && site.IsSeeding)
            throw new BackupException($"no backup was made: {seeding}. Wait, or back up another data centre");
        return site;
    }

    /// <summary>Saves one set of snapshots.</summary>
    /// <exception cref="SnapshotsLostException">Only if <paramref name="mayRetake"/>.</exception>
    private async Task<(BackupReport Report, string? Failure)> SaveAsync(
        NodeAddress node, ClusterSettings settings, PartStore parts, bool mayRetake)
    {
        var (cluster, siteLack) = (settings.Cluster, settings.WhyIncomplete);
        var (began, startedAt) = (TimeProvider.System.GetUtcNow(), admin.Nodes.Now);
        using var stores = new ClusterStores(admin.Nodes, cluster, timeout, cancellation);

        progress?.Report(new BackupProgress("reading hints", 0, 0));
        await stores.HoldReapingAsync();
        var hintParts = new HintParts(stores, parts, cancellation);
        var hints = await hintParts.SaveAsync();
        var places = BeginRun is null ? null : await stores.LogKeysAsync();
        var span = await stores.TakeSnapshotsAsync();
        var run = BeginRun?.Invoke(places!.Where(place => !stores.IsLost(place.Key)).ToDictionary());
        var copies = await AwaitSnapshotsAsync(node, stores, mayRetake);
        var spread = admin.Nodes.Now - startedAt;
        var partitions = new PartitionParts(stores, copies, parts, progress, cancellation);
        var saved = await partitions.SaveAsync();
        await CheckCoverageAsync(stores, mayRetake);

        var doubts = Shortfall.DoubtsOf(stores, siteLack);
        var isInDoubt = doubts.Length > 0 && !isPartial;
        var form = isInDoubt || saved.Any(chain => chain.Layers.Length > 1) ? Manifest.DeltasForm
            : hintParts.HasItems || copies.Any(copy => copy.State.HasItems) ? Manifest.ItemsForm : Manifest.CurrentForm;
        var chains = hints.Concat(saved).OrderBy(chain => chain.Top.Partition).ThenBy(chain => chain.Top.Hash, StringComparer.Ordinal);
        var backup = settings.ToManifest(form, began) with
        {
            Nodes = [.. copies.Where(c => !stores.IsLost(c.Node)).Select(c => new ManifestNode(c.Node.Name, $"{c.State.Store}"))],
            Missing = [.. stores.Lost.Keys.Order().Select(n => n.Name)],
            MayLackWrites = doubts.Length > 0,
            Parts = [.. chains.SelectMany(chain => chain.Layers)],
            Doubts = isInDoubt ? doubts : [],
            Span = span,
            Run = run is not null && doubts is [] ? await run.ConfirmAsync(stores.Whole) : null,
        };
        var catalog = new BackupCatalog(target);
        var name = await catalog.WriteAsync(backup, cancellation);
        List<string> warnings =
            [.. LifecycleWarnings.Of(catalog.Expires, parts.Archived, await target.ArchiveRulesAsync(cancellation))];
        if (backup.FollowsPossibleLoss)
            warnings.Add("status reports that writes may be lost, so pruning keeps the last backup from before");
        if (!backup.MayLackWrites && !await stores.TryAnnounceAsync(new LastBackup((long)(admin.Nodes.Now - startedAt).TotalMilliseconds)))
            warnings.Add("no node has confirmed this backup, so status may show the age of an older one");
        if (spread > DefaultPurgeDelay)
        {
            warnings.Add($"the nodes took {spread.TotalMinutes:0} minutes to take their snapshots, so restored persistent "
                + "actors may fail to recover unless their journal's purge-delay is longer");
        }
        if (GrantKeeper.WhyUnreadable(cluster) is { } unreadable) warnings.Add($"{unreadable}, so the backup has none");
        var report = new BackupReport(
            name, backup, parts.Written, partitions.BytesRead, stores.Lost, copies.Sum(c => c.State.Unreadable))
        {
            Warnings = warnings,
        };
        return (report, isInDoubt ? Shortfall.CauseOf(stores) ?? $"{siteLack}." : null);
    }

    private async Task<IReadOnlyList<StoreCopy>> AwaitSnapshotsAsync(NodeAddress node, ClusterStores stores, bool mayRetake)
    {
        await CheckCoverageAsync(stores, mayRetake);
        stores.RequireNoNewcomer(await TrackerOf(node, stores.Cluster).RefreshAsync());
        var shares = new ConcurrentDictionary<NodeId, double>();
        var copies = await stores.AskAllAsync(store => stores.CopyOfAsync(store, share =>
        {
            shares[store.Node] = share;
            progress?.Report(new BackupProgress("waiting for the nodes' snapshots", shares.Values.Min(), 0));
        }));
        await CheckCoverageAsync(stores, mayRetake);
        return copies;
    }

    private async Task CheckCoverageAsync(ClusterStores stores, bool mayRetake)
    {
        if (mayRetake && stores.Coverage.Uncovered.Any() && await stores.HasLostNodeRestartedAsync())
            throw new SnapshotsLostException();
        if (isPartial || stores.IsAnyLeft) return;
        if (Shortfall.CauseOf(stores) is { } cause) throw new BackupException($"no backup was made: {cause} {Advice}");
    }
}
