using Dynamo.Backup.Format;
using Dynamo.Backup.Points;
using Dynamo.Backup.Targets;
using Dynamo.Client;
using Dynamo.Client.Bulk;
using Dynamo.Core.Backup;
using Dynamo.Core.Identity;

namespace Dynamo.Backup;

/// <summary>What was removed from a target.</summary>
/// <param name="Backups">Their names.</param>
/// <param name="Parts">Files that no other backup names.</param>
public sealed record Removal(IReadOnlyList<string> Backups, int Parts)
{
    /// <summary>One sentence for each backup of the last week that has shrunk by over a quarter.</summary>
    public IReadOnlyList<string> Warnings { get; init; } = [];

    /// <summary>The backups that were kept only because of a <see cref="Shrinkage"/>, oldest first.</summary>
    internal IReadOnlyList<string> Held { get; init; } = [];

    /// <summary>Files that no backup names, and that were left for an interrupted backup to resume with.</summary>
    internal int Orphans { get; init; }

    /// <summary>The backups that were kept because another cluster of the same name made them, oldest first.</summary>
    internal IReadOnlyList<string> Unowned { get; init; } = [];
}

/// <summary>Removes old backups. A backup's list goes before its parts, so one that is still listed is whole, also after an interruption.</summary>
public sealed class OldBackups(IBackupTarget target, CancellationToken cancellation)
{
    private const int RemovalsAtOnce = 8;

    // Not only the newest, which may have met a worse outage than the one before.
    private const int MaxInDoubt = 3;

    /// <summary>
    /// By default, a backup that has lost over a quarter of its predecessor's live records stays for a week, and so does
    /// that predecessor. True: both are removed like any other.
    /// </summary>
    public bool AcceptsShrinkage { get; init; }

    /// <summary>Also keeps the backups that are needed to go back this far from the newest complete one.</summary>
    internal TimeSpan KeepsFor { get; init; }

    /// <summary>Removes only the parts of the backups that it removes.</summary>
    internal bool SparesOrphans { get; init; }

    /// <summary>The cluster that prunes. Null: the one that made the spared backup, or else the newest.</summary>
    internal ClusterIdentity? Owner { get; init; }

    /// <summary>Keeps the newest backups of a cluster, all of other clusters, and the parts that these name.</summary>
    /// <remarks>Of several clusters with that name, it prunes the one that made the spared or else the newest backup.</remarks>
    /// <returns>Null: nothing was removed, for a backup or a restore is using the target.</returns>
    /// <exception cref="BackupException">The target failed. If a backup is unreadable or may be unlisted, nothing was removed.</exception>
    public Task<Removal?> RemoveAsync(string cluster, int keep) => RemoveAsync(cluster, keep, spared: null);

    /// <inheritdoc cref="RemoveAsync(string, int)"/>
    /// <param name="spared">A backup that stays in any case: the one just made looks old if a clock was wrong.</param>
    public Task<Removal?> RemoveAsync(string cluster, int keep, string? spared) => RemoveAsync(_ => cluster, keep, spared);

    /// <inheritdoc cref="RemoveAsync(string, int, string)"/>
    /// <param name="choose">Picks the cluster, given those that have backups in the target.</param>
    internal async Task<Removal?> RemoveAsync(Func<string[], string> choose, int keep, string? spared)
    {
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(keep);
        await using var use = await BeforeRemovalAsync(TargetUse.TryBeginRemovalAsync(target, cancellation));
        if (use is null) return null;
        var catalog = new BackupCatalog(target);
        var all = new List<(string Name, Manifest Backup)>();
        foreach (var name in await BeforeRemovalAsync(catalog.AllNamesAsync(spared, cancellation)))
            all.Add((name, await BeforeRemovalAsync(catalog.ReadAsync(name, cancellation))));
        var prunable = all.Where(b => TargetLayout.BackupName.IsMatch(b.Name) && !b.Backup.IsSalvage)
            .OrderBy(b => b.Backup.Taken).ToArray();
        var cluster = choose([.. prunable.Select(b => b.Backup.Cluster).Distinct().Order(StringComparer.Ordinal)]);
        var named = prunable.Where(b => b.Backup.Cluster == cluster).ToArray();
        var owner = Owner ?? named.OrderBy(b => b.Name == spared).Select(b => b.Backup.Owner).LastOrDefault();
        var own = named.Where(b => b.Backup.Owner == owner);
        keep = Math.Max(keep, CountToReach(own.Select(b => b.Backup), KeepsFor));
        Shrinkage[] shrinkages = AcceptsShrinkage ? [] : [.. Shrinkage.Recent(own, TimeProvider.System.GetUtcNow())];
        var old = Surplus(named, owner, keep, shrinkages).Where(name => name != spared).ToArray();
        var needed = all.Where(b => !old.Contains(b.Name)).SelectMany(b => b.Backup.Parts).Select(p => p.Hash).ToHashSet();
        var unneeded = (await target.ListAsync(BackupCatalog.Parts, cancellation)).Keys
            .Where(p => TargetLayout.PartFile.IsMatch(p) && !needed.Contains(p)).ToArray();
        string[] parts = SparesOrphans
            ? [.. unneeded.Intersect(all.SelectMany(b => b.Backup.Parts).Select(p => p.Hash), StringComparer.Ordinal)] : unneeded;

        foreach (var name in old) await catalog.RemoveAsync(name, cancellation);
        await Concurrently.ForEachAsync(parts, RemovalsAtOnce, async part =>
        {
            use.ThrowIfLapsed();
            await target.RemoveAsync(BackupCatalog.Parts, part, cancellation);
        }, cancellation);
        var kept = all.Where(b => !old.Contains(b.Name)).Select(b => b.Backup);
        var points = await new PointCatalog(target, cancellation).KeepOnlyAsync(kept, use.ThrowIfLapsed);
        return new Removal(old, parts.Length + points)
        {
            Warnings = [.. shrinkages.Select(shrinkage => shrinkage.Warning)],
            Held = [.. Surplus(named, owner, keep).Where(name => name != spared && !old.Contains(name))],
            Orphans = unneeded.Length - parts.Length,
            Unowned = [.. named.Where(b => b.Backup.Owner != owner).Select(b => b.Name)],
        };
    }

    // The age counts from the newest backup, so that none ages out while backups fail.
    private static int CountToReach(IEnumerable<Manifest> backups, TimeSpan age)
    {
        DateTimeOffset[] times = [.. backups.Where(backup => !backup.MayLackWrites).Select(backup => backup.Began).OrderDescending()];
        return 1 + times.Count(time => times[0] - time < age);
    }

    private static async Task<T> BeforeRemovalAsync<T>(Task<T> step)
    {
        try
        {
            return await step;
        }
        catch (BackupException e)
        {
            throw new BackupException($"no older backup was removed: {e.Message}", e);
        }
    }

    /// <summary>The backups that are too many. One that may lack writes counts for none, so that it never displaces a whole one.</summary>
    /// <param name="all">Oldest first.</param>
    /// <param name="shrinkages">Both backups of each stay.</param>
    internal static IReadOnlyList<string> Surplus(
        IReadOnlyList<(string Name, Manifest Backup)> all, ClusterIdentity owner, int keep, params IEnumerable<Shrinkage> shrinkages)
    {
        var own = all.Where(b => b.Backup.Owner == owner).ToArray();
        var held = shrinkages.SelectMany(pair => new[] { pair.Predecessor.Name, pair.Successor.Name }).ToHashSet();
        return [.. own.Where((b, at) => IsDisplaced(b.Backup, at) && !held.Contains(b.Name)).Select(b => b.Name)];

        bool IsDisplaced(Manifest backup, int at)
        {
            var newer = own.Skip(at + 1).Select(b => b.Backup).ToArray();
            var complete = newer.Count(b => !b.MayLackWrites);
            if (backup.IsInDoubt) return complete > 0 || newer.Count(b => b.IsInDoubt) >= MaxInDoubt;
            var isLastBeforeLoss = !backup.FollowsPossibleLoss && newer.All(b => b.MayLackWrites || b.FollowsPossibleLoss);
            return complete >= keep && !isLastBeforeLoss;
        }
    }
}
