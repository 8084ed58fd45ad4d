using Dynamo.Backup.Format;
using Dynamo.Backup.Nodes;

namespace Dynamo.Backup;

/// <summary>Words why a backup may lack acknowledged writes, and which.</summary>
internal static class Shortfall
{
    private const int MaxNamed = 3;

    /// <returns>Null: the stores that were read hold every acknowledged write.</returns>
    public static string? CauseOf(ClusterStores stores)
    {
        var coverage = stores.Coverage;
        if (coverage.Uncovered.ToArray() is not { Length: > 0 } uncovered) return null;
        var causes = stores.Lost.OrderBy(l => l.Key).Select(l => $"{l.Key} is missing ({l.Value})")
            .Concat(uncovered.SelectMany(coverage.Incomplete).Distinct().Order().Select(n => $"{n} is damaged or refilling"))
            .Concat(coverage.NodesWithLosses.Order().Select(
                n => $"{n} has lost data (restore it, then run 'dynamo admin accept-losses')"))
            .DefaultIfEmpty("their owners changed");
        var single = coverage.MinCopies == 1 ? " With W = 1 or during a change of N, every replica is needed." : "";
        return $"{uncovered.Length} partitions may lack acknowledged writes, because {string.Join(", ", causes)}.{single}";
    }

    /// <param name="ofSite">Why the data centre as a whole lacks writes; null: it does not.</param>
    public static ManifestDoubt[] DoubtsOf(ClusterStores stores, string? ofSite)
    {
        var (coverage, count) = (stores.Coverage, stores.Ring.PartitionCount);
        var doubts =
            from partition in coverage.Uncovered
            let nodes = coverage.Suspects(partition).Select(node => node.Name).ToArray()
            group (partition, nodes) by string.Join(", ", nodes) into alike
            orderby alike.First().nodes.Length
            let place = alike.Count() == count ? "" : $" in {alike.Count()} of {count} partitions"
            let text = alike.Key == "" ? $"any record{place}, as no complete replica was read"
                : $"writes that only {alike.Key} held{place}"
            select new ManifestDoubt(text, alike.First().nodes, [.. alike.Select(doubt => doubt.partition)]);
        return ofSite is null ? [.. doubts] : [new($"any record, as {ofSite}", [], [.. Enumerable.Range(0, count)]), .. doubts];
    }

    public static string TextOf(IReadOnlyList<ManifestDoubt> doubts) =>
        string.Join("; ", doubts.Take(MaxNamed).Select(doubt => doubt.Text))
        + (doubts.Count > MaxNamed ? $"; and {doubts.Count - MaxNamed} more that its manifest lists" : "");
}
