using Dynamo.Backup;
using Dynamo.Backup.Restore;
using Dynamo.Client;
using Dynamo.Client.Syntax;

namespace Dynamo.Cli.Commands.Admin;

/// <summary>The report of `dynamo admin restore`, in words.</summary>
internal static class RestoreText
{
    /// <summary>The outcomes beside <see cref="RestoreOutcome.Restored"/>, with their JSON fields and texts.</summary>
    public static readonly (RestoreOutcome Outcome, string Field, string OfOne, string OfMany)[] OtherOutcomes =
    [
        (RestoreOutcome.Present, "present", "already has the backup's values", "already have the backup's values"),
        (RestoreOutcome.LostToValue, "lostToValue",
            "keeps its current value; --bucket with --into copies the backup's",
            "keep their current values; --bucket with --into copies the backup's"),
        (RestoreOutcome.LostToDelete, "lostToDelete",
            "stays deleted, as a newer write is a delete or has expired; --bucket brings it back",
            "stay deleted, as newer writes are deletes or have expired; --bucket brings them back"),
        (RestoreOutcome.Expired, "expired", "has expired", "have expired"),
        (RestoreOutcome.Tombstone, "tombstones", "is deleted in the backup", "are deleted in the backup"),
        (RestoreOutcome.Removed, "removed",
            "loses its value to a newer delete in the backup", "lose their values to newer deletes in the backup"),
        (RestoreOutcome.Unverified, "unverified",
            "is merged, but too few complete replicas respond to tell the result",
            "are merged, but too few complete replicas respond to tell the result"),
        (RestoreOutcome.TooLarge, "tooLarge",
            "is skipped, as its values do not fit a linearizable key:",
            "are skipped, as their values do not fit a linearizable key:"),
    ];

    public static IEnumerable<string> Lines(RestoreReport report, bool isDryRun)
    {
        var restored = Plural.Keys(report.Outcomes[RestoreOutcome.Restored]);
        yield return $"{(isDryRun ? "would restore" : "restored")} {restored} of the cluster {report.Backup.Cluster} "
            + $"from the backup {report.Name}";
        foreach (var line in OutcomeLines(report).Concat(ConcurrentLines(report))) yield return line;
        if (report.SkippedIndexEntries > 0)
        {
            var entries = Plural.Of(report.SkippedIndexEntries, "index entry is", "index entries are");
            yield return $"{entries} skipped, as indexes are built again";
        }
        foreach (var bucket in report.OptionsSet.Except(report.OptionsKept))
            yield return $"the bucket '{bucket}' takes its options from the backup";
        foreach (var bucket in report.OptionsSet.Intersect(report.OptionsKept))
            yield return $"the bucket '{bucket}' takes some options from the backup, and keeps others that differ";
        foreach (var bucket in report.OptionsKept.Except(report.OptionsSet))
            yield return $"the bucket '{bucket}' keeps its options; the backup's differ";
        foreach (var (bucket, sites) in report.DatacentersSet)
            yield return $"the bucket '{bucket}' stays in {string.Join(", ", sites)}";
        if (report.Behind.Count > 0)
        {
            var nodes = report.Behind.Count == 1 ? "it" : "them";
            yield return $"incomplete on {string.Join(", ", report.Behind)}; anti-entropy will repair {nodes}";
        }
        if (report.Backup.MayLackWrites) yield return BackupCommand.Incomplete(report.Backup);
    }

    private static IEnumerable<string> OutcomeLines(RestoreReport report)
    {
        foreach (var (outcome, _, ofOne, ofMany) in OtherOutcomes)
        {
            var count = report.Outcomes[outcome];
            // The concurrent keys have lines of their own.
            if (outcome == RestoreOutcome.LostToValue) count -= report.Concurrent;
            if (count == 0) continue;
            yield return Plural.Of(count, $"key {ofOne}", $"keys {ofMany}");
            if (outcome != RestoreOutcome.TooLarge) continue;
            foreach (var line in KeyLines(report.TooLargeKeys, count)) yield return line;
        }
    }

    private static IEnumerable<string> ConcurrentLines(RestoreReport report)
    {
        if (report.Concurrent == 0) yield break;
        var keys = Plural.Of(report.Concurrent, "linearizable key keeps its", "linearizable keys keep their");
        yield return $"{keys} current state, which is concurrent with the backup's:";
        foreach (var line in KeyLines(report.ConcurrentKeys, report.Concurrent)) yield return line;
        foreach (var bucket in report.ConcurrentKeys.Select(key => key.Bucket).Distinct())
        {
            var flags = $"--backup {report.Name} --bucket {bucket} --into COPY";
            yield return $"to get the backup's values, restore with '{flags}'";
        }
    }

    public static IEnumerable<string> KeyLines(IReadOnlyList<DynamoKey> named, long count)
    {
        foreach (var key in named) yield return $"  {key}";
        if (count > named.Count) yield return $"  and {count - named.Count} more";
    }
}
