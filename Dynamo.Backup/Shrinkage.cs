using Dynamo.Backup.Format;
using NamedBackup = (string Name, Dynamo.Backup.Format.Manifest Backup);

namespace Dynamo.Backup;

/// <summary>
/// A complete backup that has lost over a quarter of its predecessor's live records. The cluster may have lost them
/// without noticing, so pruning keeps both for a week: the predecessor for its records, and the successor as the evidence.
/// </summary>
internal sealed record Shrinkage(NamedBackup Predecessor, NamedBackup Successor)
{
    public const string Flag = "--accept-shrinkage";

    private static readonly TimeSpan HoldTime = TimeSpan.FromDays(7);

    public string Warning =>
        $"the backup {Successor.Name} has {After} records, and its predecessor {Predecessor.Name} has {Before}, so pruning "
        + $"keeps both until {HeldUntil.UtcDateTime:yyyy-MM-dd HH:mm}Z. {Advice}";

    private string Advice => ComparesLiveRecords
        ? $"If the records were deleted on purpose, pass {Flag}; otherwise restore the predecessor"
        : "A backup by 0.10.0 or earlier also counts tombstones and index entries, so no record need be lost. If none is, "
            + $"pass {Flag}";

    private bool ComparesLiveRecords => LiveRecordsOf(Predecessor) is not null && LiveRecordsOf(Successor) is not null;

    // A successor of an older release has only its stored records, and is compared with the predecessor's.
    private long Before => ComparesLiveRecords ? LiveRecordsOf(Predecessor)!.Value : StoredRecordsOf(Predecessor);

    private long After => LiveRecordsOf(Successor) ?? StoredRecordsOf(Successor);

    private DateTimeOffset HeldUntil => Successor.Backup.Taken + HoldTime;

    /// <summary>The shrinkages of the last week.</summary>
    /// <param name="backups">Oldest first.</param>
    public static IEnumerable<Shrinkage> Recent(IEnumerable<NamedBackup> backups, DateTimeOffset now)
    {
        var complete = backups.Where(b => !b.Backup.MayLackWrites).ToArray();
        return
            from at in Enumerable.Range(0, complete.Length)
            let predecessor = complete[at]
            from successor in complete.Skip(at + 1).Where(b => b.Backup.Owner == predecessor.Backup.Owner).Take(1)
            let shrinkage = new Shrinkage(predecessor, successor)
            where now < shrinkage.HeldUntil && shrinkage.After < 0.75 * shrinkage.Before
            select shrinkage;
    }

    /// <returns>Null: the backup is of a release that did not count them.</returns>
    private static long? LiveRecordsOf(NamedBackup named)
    {
        var counts = ReplicaChainsOf(named).Select(chain => chain.Top.LiveRecords).ToArray();
        return counts.Contains(null) ? null : counts.Sum();
    }

    private static long StoredRecordsOf(NamedBackup named) => ReplicaChainsOf(named).Sum(chain => chain.Content.Records);

    // Hints come and go with outages, and repeat records of their owners. Their parts have no sources.
    private static IEnumerable<PartChain> ReplicaChainsOf(NamedBackup named) =>
        PartChain.Of(named.Backup.Parts).Where(chain => chain.Top.Sources.Count > 0);
}
