using System.Collections.Immutable;
using Dynamo.Core.Ring;
using Dynamo.Core.Versioning;

namespace Dynamo.Core.Listing;

/// <summary>One replica's next items of a query, tombstones included.</summary>
/// <param name="Sets">Empty if only digests were requested. Otherwise one for each key; null: dead, large or unreadable.</param>
internal sealed record ReplicaItems(ReplicaPage Page, ImmutableArray<VersionSet?> Sets);

/// <param name="Set">The set that all replicas hold; null: a get must merge their sets.</param>
internal readonly record struct MergedItem(StorageKey Key, VersionSet? Set);

/// <param name="ScannedTo">The last item that was examined; null: the query is at its end.</param>
internal sealed record MergedItems(ImmutableArray<MergedItem> Items, StorageKey? ScannedTo);

/// <summary>Makes a page of a query from the pages of R replicas, by the rule of a listing.</summary>
internal static class ItemMerge
{
    /// <summary>The bytes at which a page ends. A larger item is left to a get.</summary>
    public const int MaxBytes = 256 << 10;

    /// <param name="max">The largest number of items.</param>
    public static MergedItems Of(IReadOnlyList<ReplicaItems> replicas, SortRange range, int max)
    {
        var merged = PageMerge.Of([.. replicas.Select(replica => replica.Page)], max, range.Order);
        var sets = new Dictionary<StorageKey, VersionSet>(max);
        foreach (var (page, sent) in replicas)
            for (var i = 0; i < sent.Length; i++)
                if (sent[i] is { IsKnownByDigest: true } set && !set.HasProposal()) sets[page.Keys[i].Key] = set;
        return new(
            ImmutableArray.CreateRange(merged.Keys, key =>
                new MergedItem(key.Key, key.IsSure ? sets.GetValueOrDefault(key.Key) : null)),
            merged.ScannedTo);
    }

    /// <summary>The most records that any replica has read up to the end of a page.</summary>
    public static int Examined(IReadOnlyList<ReplicaItems> replicas, SortRange range, StorageKey? scannedTo)
    {
        var covered = scannedTo is { } last ? range.UpTo(last.SortKey) : range;
        return replicas.Select(replica => replica.Page.Keys.Count(key => covered.Contains(key.Key.SortKey))).DefaultIfEmpty().Max();
    }
}
