using Dynamo.Backup.Format;
using NamedBackup = (string Name, Dynamo.Backup.Format.Manifest Backup);

namespace Dynamo.Backup;

/// <summary>
/// A complete backup that has lost over a quarter of its predecessor's records. The cluster may have lost them without
/// noticing, so pruning keeps both for a week: the predecessor for its records, and the successor as the evidence.
/// </summary>
internal sealed record Shrinkage(NamedBackup Predecessor, NamedBackup Successor)
{
    public const string Flag = "--accept-shrinkage";

    private static readonly TimeSpan HoldTime = TimeSpan.FromDays(7);

    public string Warning =>
        $"the backup {Successor.Name} has {RecordsOf(Successor)} records, and its predecessor {Predecessor.Name} has "
        + $"{RecordsOf(Predecessor)}, so pruning keeps both until {HeldUntil.UtcDateTime:yyyy-MM-dd HH:mm}Z. If the "
        + $"records were deleted on purpose, pass {Flag}; otherwise restore the predecessor";

    private DateTimeOffset HeldUntil => Successor.Backup.Taken + HoldTime;

    /// <summary>The shrinkages of the last week.</summary>
    /// <param name="backups">Oldest first.</param>
    public static IEnumerable<Shrinkage> Recent(IEnumerable<NamedBackup> backups, DateTimeOffset now)
    {
        var complete = backups.Where(b => !b.Backup.MayLackWrites).ToArray();
        return
            from at in Enumerable.Range(0, complete.Length)
            let predecessor = complete[at]
            from successor in complete.Skip(at + 1).Where(b => b.Backup.Lineage.Owns(predecessor.Backup.Lineage)).Take(1)
            where RecordsOf(successor) < 0.75 * RecordsOf(predecessor)
            let shrinkage = new Shrinkage(predecessor, successor)
            where now < shrinkage.HeldUntil
            select shrinkage;
    }

    // Hints come and go with outages, and repeat records of their owners. Their parts have no sources.
    private static long RecordsOf(NamedBackup named) =>
        PartChain.Of(named.Backup.Parts).Where(chain => chain.Top.Sources.Count > 0).Sum(chain => chain.Content.Records);
}
