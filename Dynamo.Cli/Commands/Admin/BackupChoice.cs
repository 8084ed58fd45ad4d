using Dynamo.Backup;
using Dynamo.Backup.Format;
using Dynamo.Backup.Restore;
using Dynamo.Cli.Output;
using Dynamo.Cli.Shared;
using Dynamo.Client.Syntax;

namespace Dynamo.Cli.Commands.Admin;

/// <summary>Finds the backups that a restore or an undo means.</summary>
internal sealed class BackupChoice(IReadOnlyList<(string Name, Manifest Backup)> all, string cluster)
{
    public string Newest => DefaultBackup.Choose(all, cluster);

    /// <summary>Warns of the backups that cannot be read.</summary>
    public static async Task<BackupChoice> ReadAsync(BackupCatalog catalog, string cluster, CancellationToken cancellation)
    {
        var all = new List<(string, Manifest)>();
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
        return new(all, cluster);
    }

    /// <param name="text">A backup's name, or a time.</param>
    public string RoundedDown(string option, string text) =>
        Has(text) ? text : DefaultBackup.EndedBy(TimeOf(option, text), all, cluster);

    /// <inheritdoc cref="RoundedDown"/>
    public string RoundedUp(string option, string text) =>
        Has(text) ? text : DefaultBackup.BegunFrom(TimeOf(option, text), all, cluster);

    // A time without an offset could be off by hours.
    private static DateTimeOffset TimeOf(string option, string text) => TimeText.Parse(text) is { Kind: DateTimeKind.Utc } time
        ? time
        : throw new UsageException(
            $"{option} {text}: expected a time with its offset, such as 2030-01-31T09:30Z or 2030-01-31T10:30+01:00, "
            + "or a backup that 'dynamo admin backup --list' names");

    private bool Has(string name) => all.Any(backup => backup.Name == name);
}
