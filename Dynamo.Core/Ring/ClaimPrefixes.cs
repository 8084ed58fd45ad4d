using System.Collections.Immutable;

namespace Dynamo.Core.Ring;

/// <summary>
/// A bucket with a smaller N uses a prefix of each list of owners. This reorders the lists so that every prefix spans as
/// many zones as it can, and the prefixes in use follow the weights as closely as any order of these lists can.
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
            var listsOf =
                lists.SelectMany(list => list.Take(end), (list, node) => (list, node)).ToLookup(e => e.node, e => e.list);
            // Each shift lowers the sum of the squared excesses, so this ends.
            while (Enumerable.Range(0, excess.Length).OrderByDescending(node => excess[node])
                .Any(node => TryShift(node, listsOf, n, end, excess, zones)))
            { }
            end = n;
        }
        return [.. lists.Select(list => list.Select(node => claimants[node].Id).ToImmutableArray())];
    }

    private static int[] ZonesFirst(int[] list, int[] zones) => [.. list.DistinctBy(node => zones[node]).Union(list)];

    // Moves one place among the first n to a less loaded node, by the shortest chain of swaps (an augmenting path).
    private static bool TryShift(int from, ILookup<int, int[]> listsOf, int n, int end, int[] excess, int[] zones)
    {
        if (excess[from] - excess.Min() < 2) return false;
        var reached = new Dictionary<int, (int From, int[] List)> { [from] = (from, []) };
        for (var queue = new Queue<int>([from]); queue.TryDequeue(out var node);)
        {
            foreach (var list in listsOf[node].Where(list => Array.IndexOf(list, node) < n))
            {
                foreach (var to in list.AsSpan(n..end))
                {
                    if (reached.ContainsKey(to) || Spanned(list[..n].Except([node]).Append(to)) < Spanned(list[..n]))
                        continue;
                    reached[to] = (node, list);
                    queue.Enqueue(to);
                    if (excess[from] - excess[to] < 2) continue;
                    (excess[from], excess[to]) = (excess[from] - 1, excess[to] + 1);
                    SwapBack(to);
                    return true;
                }
            }
        }
        return false;

        int Spanned(IEnumerable<int> nodes) => nodes.DistinctBy(node => zones[node]).Count();

        void SwapBack(int node)
        {
            if (node == from) return;
            var (previous, list) = reached[node];
            var (i, j) = (Array.IndexOf(list, previous), Array.IndexOf(list, node));
            (list[i], list[j]) = (node, previous);
            SwapBack(previous);
            ZonesFirst(list, zones).CopyTo(list, 0);
        }
    }
}
