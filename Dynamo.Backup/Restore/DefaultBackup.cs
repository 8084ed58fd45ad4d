using Dynamo.Backup.Format;
using Dynamo.Client;
using Dynamo.Client.Syntax;
using Dynamo.Core.Backup;
using NamedBackup = (string Name, Dynamo.Backup.Format.Manifest Backup);

namespace Dynamo.Backup.Restore;

/// <summary>Chooses the backup for a restore or an undo that names none.</summary>
internal static class DefaultBackup
{
    /// <param name="all">Oldest first.</param>
    /// <param name="cluster">The name of the cluster that is restored.</param>
    /// <exception cref="BackupException">There is none, all have failed, or those of several clusters could be meant.</exception>
    public static string Choose(IReadOnlyList<NamedBackup> all, string cluster)
    {
        var candidates = CandidatesOf(all, cluster);
        return candidates.Where(b => !b.Backup.IsInDoubt).Select(b => b.Name).LastOrDefault() ?? throw new BackupException(
            $"every backup of the cluster {candidates[^1].Backup.Cluster} has failed, and may lack writes: to use the newest, "
            + $"pass --backup {candidates[^1].Name}");
    }

    public static bool HasRecords(Manifest backup) => backup.Records > 0 || backup.Point?.Changes > 0;

    /// <summary>The backups of the one cluster that could be meant.</summary>
    /// <inheritdoc cref="Choose" path="/*[not(self::summary)]"/>
    public static NamedBackup[] CandidatesOf(IReadOnlyList<NamedBackup> all, string cluster)
    {
        NamedBackup[] candidates = [.. all.Where(b => !b.Backup.IsSalvage)];
        if (candidates.Any(b => b.Backup.Cluster == cluster)) candidates = [.. candidates.Where(b => b.Backup.Cluster == cluster)];
        if (candidates is []) throw new BackupException("there is no usable backup in the target: see 'dynamo admin backup --list'");

        // A scheduled job makes empty backups of a rebuilt cluster that still waits for its restore.
        var owners = candidates.GroupBy(b => b.Backup.Owner).Where(own => own.Any(b => HasRecords(b.Backup))).ToArray();
        if (owners.Length > 1)
        {
            var choices = owners.Select(own => own.LastOrDefault(b => !b.Backup.IsInDoubt, own.Last()))
                .Select(b => $"{b.Name} of {b.Backup.Owner} with {Plural.Records(b.Backup.Records)}"
                    + (b.Backup.Point is { } point ? $" and {point.Changes} later changes" : ""));
            throw new BackupException(
                "the target has backups of several clusters, so choose one by its name, as with --backup. "
                + $"The newest are {string.Join("; ", choices)}");
        }
        return owners is [var only] ? [.. only] : candidates;
    }
}
