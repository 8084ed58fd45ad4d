using System.Collections.Immutable;

namespace Dynamo.Core.Ring;

/// <summary>
/// A bucket with a smaller N uses a prefix of each list of owners. This reorders the lists so that every prefix spans as
/// many zones as it can, and the prefixes in use follow the weights.
/// </summary>
internal static class ClaimPrefixes
{
    /// <param name="table">A result of <see cref="Claim.Assign"/> for these claimants.</param>
    /// <param name="sizes">The prefix lengths to balance.</param>
    public static ImmutableArray<ImmutableArray<NodeId>> Order(
        ImmutableArray<ImmutableArray<NodeId>> table, Claimant[] claimants, IEnumerable<int> sizes)
    {
        var index = claimants.Index().ToDictionary(node => node.Item.Id, node => node.Index);
        var zones = ClaimShares.ZonesOf(claimants);
        int[][] lists = [.. table.Select(owners => ZonesFirst([.. owners.Select(owner => index[owner])], zones))];
        var end = lists[0].Length;
        foreach (var n in sizes.Where(n => n < lists[0].Length).OrderDescending())
        {
            int[] excess = [.. ClaimShares.Of(lists.Length, claimants, n).Select(quota => -quota.Min)];
            foreach (var node in lists.SelectMany(list => list.Take(n))) excess[node]++;
            // Each swap lowers the sum of the squared excesses, so this ends.
            while (lists.Sum(list => TrySwap(list, n, end, excess, zones) ? 1 : 0) > 0) { }
            end = n;
        }
        return [.. lists.Select(list => list.Select(node => claimants[node].Id).ToImmutableArray())];
    }

    private static int[] ZonesFirst(int[] list, int[] zones) => [.. list.DistinctBy(node => zones[node]).Union(list)];

    // Replaces one of the first n owners by a less loaded one from before the end, unless the prefix would lose a zone.
    private static bool TrySwap(int[] list, int n, int end, int[] excess, int[] zones)
    {
        for (var i = 0; i < n; i++)
        {
            for (var j = n; j < end; j++)
            {
                var (over, under) = (list[i], list[j]);
                if (excess[over] - excess[under] < 2) continue;
                if (Spanned(list[..n].Except([over]).Append(under)) < Spanned(list[..n])) continue;
                (list[i], list[j], excess[over], excess[under]) = (under, over, excess[over] - 1, excess[under] + 1);
                ZonesFirst(list, zones).CopyTo(list, 0);
                return true;
            }
        }
        return false;

        int Spanned(IEnumerable<int> nodes) => nodes.DistinctBy(node => zones[node]).Count();
    }
}
