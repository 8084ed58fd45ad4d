namespace Dynamo.Backup;

/// <summary>Words what a bucket's lifecycle rules do to backups.</summary>
internal static class LifecycleWarnings
{
    private const string Advice = "Exempt the backups from that rule, and prune with --keep";

    /// <param name="expires">The earliest expiry of a file of the new backup.</param>
    /// <param name="archivedParts">Parts that were found archived and written again.</param>
    public static IEnumerable<string> Of(DateTimeOffset? expires, int archivedParts, IReadOnlyList<string> archiveRules)
    {
        if (expires is { } time)
            yield return $"this backup expires on {time.UtcDateTime:yyyy-MM-dd}, when a lifecycle rule deletes its files. {Advice}";
        if (archivedParts > 0)
        {
            yield return $"{archivedParts} parts were archived and had to be written again. Older backups cannot be "
                + "restored while their files are archived";
        }
        foreach (var rule in archiveRules)
            yield return $"the lifecycle rule '{rule}' archives files of backups, which then cannot be restored directly. {Advice}";
    }
}
