using Dynamo.Storage.Backend;

namespace Dynamo.Storage.Store;

/// <summary>
/// The slices that a page of a listing may skip, because no name in them has one of its prefixes. A small bucket has no name
/// in most slices, and a scan of each would take up nearly all of the page's time.
/// </summary>
internal sealed class EmptySlices(IRowReader rows, byte[][] prefixes, int lastSlice, Preloader? preloader)
{
    // Bounds the seeks that are wasted if the page fills early.
    private const int Window = 64;

    private readonly HashSet<int> _empty = [];
    private int _lastProbed;

    public bool Contains(int slice) => _empty.Contains(slice);

    /// <summary>Probes the slices after one that has proved empty.</summary>
    public void ProbeAfter(int slice)
    {
        // On a slow disk, the parallel seeks of the preloader are faster.
        if (slice < _lastProbed || slice == lastSlice || preloader is { IsDiskSlow: true }) return;
        _lastProbed = Math.Min(slice + Window, lastSlice);
        var first = slice + 1;
        var ranges = RangesOf(first, _lastProbed);
        foreach (var (offset, count) in rows.FindEmpty(Table.Names, ranges).CountBy(index => index / prefixes.Length))
            if (count == prefixes.Length) _empty.Add(first + offset);
    }

    private IEnumerable<(byte[] From, byte[] To)> RangesOf(int first, int last)
    {
        byte[][] sorted = [.. prefixes];
        Array.Sort(sorted, (a, b) => a.AsSpan().SequenceCompareTo(b));
        for (var slice = first; slice <= last; slice++)
        {
            foreach (var prefix in sorted)
            {
                var from = RowKeys.Name(slice, prefix);
                yield return (from, RowKeys.PrefixEnd(from));
            }
        }
    }
}
