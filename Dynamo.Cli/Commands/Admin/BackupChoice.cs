using Dynamo.Backup;
using Dynamo.Backup.Format;
using Dynamo.Backup.Points;
using Dynamo.Backup.Restore;
using Dynamo.Backup.Targets;
using Dynamo.Cli.Output;
using Dynamo.Cli.Shared;
using Dynamo.Client.Syntax;

namespace Dynamo.Cli.Commands.Admin;

/// <summary>Finds the backups that a restore or an undo means.</summary>
internal sealed class BackupChoice(IReadOnlyList<(string Name, Manifest Backup)> all, PointCatalog points, string cluster)
{
    private Timeline Timeline => new(points, DefaultBackup.CandidatesOf(all, cluster));

    /// <summary>Warns of the backups that cannot be read.</summary>
    public static async Task<BackupChoice> ReadAsync(IBackupTarget target, string cluster, CancellationToken cancellation)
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
        return new(all, new(target, cancellation), cluster);
    }

    public Task<string> NewestAsync()
    {
        var name = DefaultBackup.Choose(all, cluster);
        return Timeline.NewerThanAsync(all.First(backup => backup.Name == name));
    }

    /// <param name="text">The name of a backup or a point, or a time.</param>
    public async Task<string> RoundDownAsync(string option, string text) =>
        Has(text) ? text : await Timeline.EndedByAsync(TimeOf(option, text));

    /// <inheritdoc cref="RoundDownAsync"/>
    public async Task<string> RoundUpAsync(string option, string text) =>
        Has(text) ? text : await Timeline.BegunFromAsync(TimeOf(option, text));

    // A time without an offset could be off by hours.
    private static DateTimeOffset TimeOf(string option, string text) => TimeText.Parse(text) is { Kind: DateTimeKind.Utc } time
        ? time
        : throw new UsageException(
            $"{option} {text}: expected a time with its offset, such as 2030-01-31T09:30Z or 2030-01-31T10:30+01:00, "
            + "or a backup that 'dynamo admin backup --list' names");

    private bool Has(string name) => all.Any(backup => backup.Name == PointCatalog.Parse(name).Backup);
}
