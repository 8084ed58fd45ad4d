using Dynamo.Backup.Format;
using Dynamo.Core.Membership;

namespace Dynamo.Backup.Restore;

/// <summary>
/// The data centres of the buckets that a restore writes. A list that the cluster's operator has set stays. Otherwise a
/// bucket never reaches a site that its list in the backup lacks, except for the cluster that is being restored.
/// </summary>
internal static class ScopePlan
{
    /// <param name="saved">The buckets with records in the backup.</param>
    /// <param name="here">The cluster's name.</param>
    /// <returns>The lists to set.</returns>
    /// <exception cref="BackupException">A bucket belongs in a linked data centre, and not in this one.</exception>
    public static IReadOnlyDictionary<string, IReadOnlyList<string>> Of(
        Manifest backup, IReadOnlySet<string> saved, string here, LinkState links, RestoreOptions options)
    {
        var plan = new SortedDictionary<string, IReadOnlyList<string>>(StringComparer.Ordinal);
        foreach (var source in options.Bucket is { } only ? [only] : backup.BucketDatacenters.Keys.Order(StringComparer.Ordinal).ToArray())
        {
            var bucket = options.Into ?? source;
            // Backups of 0.6.0 have no lists, so a copy falls back to the present list of its source.
            var sites = backup.BucketDatacenters.GetValueOrDefault(source) ?? links.Scopes.GetValueOrDefault(source)?.Items ?? [];
            if (sites.Count == 0 || links.Scopes.ContainsKey(bucket)) continue;
            if (sites.Contains(here)) plan[bucket] = sites;
            else if (!links.PeersOf(here).Any(sites.Contains))
            {
                // A bucket that the backed-up site did not hold either is none of this cluster's business.
                if (sites.Contains(backup.Cluster) || saved.Contains(source)) plan[bucket] = [here];
            }
            else if (saved.Contains(source))
            {
                throw new BackupException($"nothing was restored: bucket {source} stays in {string.Join(", ", sites)}, and this is "
                    + $"{here}. Restore there, or run 'dynamo admin bucket {bucket} --datacenters' here first");
            }
        }
        return plan;
    }
}
