using Dynamo.Backup.Format;
using Dynamo.Client;
using Dynamo.Core.Backup;
using NamedBackup = (string Name, Dynamo.Backup.Format.Manifest Backup);

namespace Dynamo.Backup.Restore;

/// <summary>Chooses the backup for a restore that names none.</summary>
internal static class DefaultBackup
{
    /// <param name="all">Oldest first.</param>
    /// <returns>The choice, and a warning for each other cluster of the same name whose backups it skips.</returns>
    /// <exception cref="BackupException">There is none, or all with the cluster's name have failed.</exception>
    public static (string Name, IReadOnlyList<string> Warnings) Choose(IReadOnlyList<NamedBackup> all, Lineage cluster)
    {
        all = [.. all.Where(b => !b.Backup.IsSalvage)];
        var name = all.Any(b => b.Backup.Cluster == cluster.Cluster) ? cluster.Cluster
            : all.Where(b => !b.Backup.IsInDoubt).Select(b => b.Backup.Cluster).LastOrDefault()
            ?? throw new BackupException("there is no usable backup in the target: see 'dynamo admin backup --list'");
        var named = all.Where(b => b.Backup.Cluster == name).ToArray();
        var usable = named.Where(b => !b.Backup.IsInDoubt).ToArray();
        if (usable is [])
        {
            throw new BackupException($"every backup of the cluster {name} has failed, and may lack writes: to use the "
                + $"newest, pass --backup {named[^1].Name}");
        }
        // Empty backups come last: a scheduled job makes one on a rebuilt cluster that still waits for its restore.
        var chosen = Heads(usable.Where(b => cluster.Owns(b.Backup.Lineage))).Concat(Heads(usable))
            .OrderBy(b => b.Backup.Records == 0).First();
        var skipped = Heads(named.Where(b => !chosen.Backup.Lineage.Owns(b.Backup.Lineage)).OrderBy(b => !b.Backup.IsInDoubt));
        return (chosen.Name, [.. skipped.Select(other =>
            $"the cluster {name} was founded more than once: using the backup {chosen.Name} "
            + $"({Plural.Records(chosen.Backup.Records)}). For that of another founding "
            + $"({Plural.Records(other.Backup.Records)}), pass --backup {other.Name}")]);
    }

    /// <summary>The last backup of each separate history, in reverse order.</summary>
    private static List<NamedBackup> Heads(IEnumerable<NamedBackup> backups)
    {
        var heads = new List<NamedBackup>();
        foreach (var next in backups.Reverse())
            if (!heads.Exists(head => head.Backup.Lineage.Owns(next.Backup.Lineage))) heads.Add(next);
        return heads;
    }
}
