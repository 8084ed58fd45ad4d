using Dynamo.Core.Ring;
using Dynamo.Storage.Backend;

namespace Dynamo.Storage.Store;

/// <summary>
/// Reads the names of many slices by one skip scan. A small bucket has few names in each slice, or none, and a scan of
/// each would take up nearly all of a page's time.
/// </summary>
/// <param name="prefixes">Of the names, in ascending order.</param>
/// <param name="maxNames">A slice with so many names is not sparse, and ends the skip scan.</param>
internal sealed class SparseSlices(IRowReader rows, byte[][] prefixes, int lastSlice, int maxNames)
{
    // Bounds the seeks that are wasted if the page fills early.
    private const int Window = 64;

    private readonly List<StorageKey>?[] _names = new List<StorageKey>?[Window];
    private int _first;
    private int _count;

    /// <returns>Null: the last skip scan has not covered the slice.</returns>
    public List<StorageKey>? NamesIn(int slice) =>
        slice >= _first && slice < _first + _count ? _names[slice - _first] ?? [] : null;

    /// <summary>Reads the slices from one on, until they have enough names.</summary>
    public void ReadFrom(int first, int enough)
    {
        Array.Clear(_names);
        var ranges = RangesOf(first, Math.Min(first + Window - 1, lastSlice)).TakeWhile(
            (_, index) => enough > 0 || index % prefixes.Length != 0);
        var wholeRanges = rows.SkipScan(Table.Names, ranges, (row, value) =>
        {
            var key = RowKeys.KeyInName(row, value);
            var names = _names[RowKeys.SliceOfName(row) - first] ??= [];
            names.Add(key);
            enough--;
            return names.Count < maxNames;
        });
        (_first, _count) = (first, wholeRanges / prefixes.Length);
    }

    private IEnumerable<(byte[] From, byte[] To)> RangesOf(int first, int last)
    {
        for (var slice = first; slice <= last; slice++)
        {
            foreach (var prefix in prefixes)
            {
                var from = RowKeys.Name(slice, prefix);
                yield return (from, RowKeys.PrefixEnd(from));
            }
        }
    }
}
