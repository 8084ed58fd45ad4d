using Dynamo.Backup;
using Dynamo.Backup.Format;
using Dynamo.Backup.Points;
using Dynamo.Backup.Restore;
using Dynamo.Backup.Targets;
using Dynamo.Cli.Output;
using Dynamo.Cli.Shared;
using Dynamo.Client.Admin;
using Dynamo.Client.Syntax;
using Dynamo.Core.Identity;
using Dynamo.Core.Wire;
using NamedBackup = (string Name, Dynamo.Backup.Format.Manifest Backup);

namespace Dynamo.Cli.Commands.Admin;

/// <summary>Finds the backups that a restore or an undo means.</summary>
internal sealed class BackupChoice(IReadOnlyList<NamedBackup> all, PointCatalog points, ClusterIdentity cluster)
{
    /// <summary>Warns of the backups that cannot be read.</summary>
    public static async Task<BackupChoice> ReadAsync(IBackupTarget target, ClusterInfo cluster, CancellationToken cancellation)
    {
        var (catalog, all) = (new BackupCatalog(target), new List<(string, Manifest)>());
        foreach (var name in await catalog.NamesWithDoubtsAsync(cancellation))
        {
            try
            {
                all.Add((name, await catalog.ReadAsync(name, cancellation)));
            }
            catch (BackupException e)
            {
                LiveLine.Warn($"warning: {e.Message}");
            }
        }
        return new(all, new(target, cancellation), ClusterIdentity.Of(cluster.Name, cluster.Directory.State));
    }

    public async Task<string> NewestAsync()
    {
        var name = PointCatalog.Parse(DefaultBackup.Choose(await WithLastPointsAsync(), cluster.Name)).Backup;
        var backup = all.First(named => named.Name == name);
        return await TimelineOf(backup.Backup.Owner).NewerThanAsync(backup);
    }

    /// <summary>The state to restore for a time: this cluster's own, if it had any by then.</summary>
    /// <param name="text">A time, or the name of a backup or a point.</param>
    public async Task<string> AtAsync(string option, string text)
    {
        if (Has(text)) return text;
        var (time, latest) = (TimeOf(option, text), await WithLastPointsAsync());
        NamedBackup[] earlier = [.. latest.Where((_, index) => all[index].Backup.Span?.Ended <= time)];
        var owner = earlier.Any(named => named.Backup.Owner == cluster && DefaultBackup.HasRecords(named.Backup))
            ? cluster
            : DefaultBackup.CandidatesOf(earlier is [] ? latest : earlier, cluster.Name)[^1].Backup.Owner;
        return await TimelineOf(owner).EndedByAsync(time);
    }

    /// <summary>The bounds of an undo, among this cluster's own backups and points. Each text is a time or a name.</summary>
    public async Task<(string From, string Until)> AroundAsync(string from, string until)
    {
        DateTimeOffset? start = Has(from) ? null : TimeOf("--from", from), end = Has(until) ? null : TimeOf("--until", until);
        if (start > end) throw new UsageException("--from is later than --until");
        var timeline = TimelineOf(cluster);
        return (
            start is null ? from : await timeline.EndedByAsync(start.Value), end is null ? until : await timeline.BegunFromAsync(end.Value));
    }

    // A time without an offset could be off by hours.
    private static DateTimeOffset TimeOf(string option, string text) => TimeText.Parse(text) is { Kind: DateTimeKind.Utc } time
        ? new DateTimeOffset(time)
        : throw new UsageException(
            $"{option} {text}: expected a time with its zone, such as 2030-01-31T09:30Z or 2030-01-31T10:30+01:00, "
            + "or a backup that 'dynamo admin backup --list' names");

    private Timeline TimelineOf(ClusterIdentity owner) =>
        new(points, all.Where(named => named.Backup.Owner == owner && !named.Backup.IsSalvage));

    // A follower's backup of a rebuilt cluster is empty, and only its points show that the cluster has records by now.
    private async Task<NamedBackup[]> WithLastPointsAsync()
    {
        var latest = new List<NamedBackup>();
        foreach (var (name, backup) in all)
        {
            var last = await points.LastAsync(backup);
            try
            {
                latest.Add((PointCatalog.NameOf(name, last), await points.ReadAsync(backup, last)));
            }
            catch (MalformedBytesException)
            {
                // It may have any records. The timeline reports the damage, if this run is chosen.
                latest.Add((name, backup with { Point = new(last, Previous: "", Changes: 1) }));
            }
        }
        return [.. latest];
    }

    private bool Has(string name) => all.Any(backup => backup.Name == PointCatalog.Parse(name).Backup);
}
