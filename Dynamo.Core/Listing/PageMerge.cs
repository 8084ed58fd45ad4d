using System.Collections.Immutable;
using Dynamo.Core.Ring;

namespace Dynamo.Core.Listing;

/// <summary>A key as one replica holds it.</summary>
/// <param name="IsLive">It has a value that is neither deleted nor expired.</param>
internal readonly record struct ListedKey(StorageKey Key, ulong Digest, bool IsLive);

/// <summary>One replica's next keys of a partition that match a listing.</summary>
/// <param name="Keys">In the order of the store, those without a live value included.</param>
/// <param name="ScannedTo">The last key that the replica looked at, whether it matches or not; null: none.</param>
/// <param name="IsEnd">It has no keys after these.</param>
internal sealed record ReplicaPage(ImmutableArray<ListedKey> Keys, StorageKey? ScannedTo, bool IsEnd);

/// <param name="IsSure">All replicas hold the same set, which is live. Otherwise the sets must be read and merged to know.</param>
internal readonly record struct MergedKey(StorageKey Key, bool IsSure);

/// <summary>What the pages of several replicas say together.</summary>
/// <param name="ScannedTo">All replicas have looked at their keys up to this one; null: nothing was looked at, or the partition is at its end.</param>
internal sealed record MergedPage(ImmutableArray<MergedKey> Keys, StorageKey? ScannedTo, bool IsEnd);

/// <summary>
/// Merges the pages of R replicas of a partition, as a get merges their sets. A page says nothing about keys beyond its own end, so the merged one ends where the
/// first of them does.
/// </summary>
internal static class PageMerge
{
    /// <summary>The most keys of one page, whatever the client asks for.</summary>
    public const int MaxKeys = 1000;

    /// <param name="pages">At least one.</param>
    /// <param name="max">The largest number of keys.</param>
    /// <param name="order">The order of the pages; null: that of a store's scan.</param>
    public static MergedPage Of(IReadOnlyList<ReplicaPage> pages, int max, Comparison<StorageKey>? order = null)
    {
        order ??= StorageKey.Compare;
        StorageKey? bound = null;
        foreach (var page in pages)
            if (!page.IsEnd && (bound is not { } least || order(page.ScannedTo!.Value, least) < 0)) bound = page.ScannedTo;

        var merged = ImmutableArray.CreateBuilder<MergedKey>();
        var places = new int[pages.Count];
        while (Least(pages, places, order) is { } next && (bound is not { } end || order(next.Key, end) <= 0))
        {
            var (same, live) = (0, 0);
            for (var i = 0; i < places.Length; i++)
            {
                if (HeadOf(pages[i], places[i]) is not { } head || head.Key != next.Key) continue;
                if (head.Digest == next.Digest) same++;
                if (head.IsLive) live++;
                places[i]++;
            }
            if (same == pages.Count && live == 0) continue;
            if (merged.Count == max) return new MergedPage(merged.ToImmutable(), merged[^1].Key, IsEnd: false);
            merged.Add(new MergedKey(next.Key, IsSure: same == pages.Count && live == pages.Count));
        }
        return new MergedPage(merged.DrainToImmutable(), bound, IsEnd: bound is null);
    }

    private static ListedKey? HeadOf(ReplicaPage page, int place) => place < page.Keys.Length ? page.Keys[place] : null;

    private static ListedKey? Least(IReadOnlyList<ReplicaPage> pages, int[] places, Comparison<StorageKey> order)
    {
        ListedKey? least = null;
        for (var i = 0; i < places.Length; i++)
        {
            if (HeadOf(pages[i], places[i]) is { } head && (least is null || order(head.Key, least.Value.Key) < 0)) least = head;
        }
        return least;
    }
}
