using Dynamo.Storage.Backend;
using Dynamo.Storage.RocksDb;
using Dynamo.Tests.Support;

namespace Dynamo.Storage.Tests;

/// <summary>The skip scan of RocksDB.</summary>
public sealed class SkipScanTests : IDisposable
{
    private const int Slices = 300;
    private readonly TempFolder _folder = new();
    private readonly HashSet<(int Slice, int Prefix)> _stored = [];
    private readonly RocksDbBackend _rows;

    public SkipScanTests() => _rows = new(_folder.At("db"), new MemoryBudget(MemoryBudget.Min), OpenMode.Writable);

    // With many prefixes, the rows between two ranges are too many to step over.
    [Theory]
    [InlineData(2, 100)]
    [InlineData(20, 2000)]
    public void The_rows_of_all_ranges_are_found_in_files_and_in_memory(int prefixes, int edits)
    {
        var random = new Random(1);
        for (var round = 0; round < 5; round++)
        {
            Toggle(Enumerable.Range(0, edits).Select(_ => (random.Next(Slices), random.Next(prefixes))));
            if (round % 2 == 1) _rows.Compact(spareBytes: 0);
            for (var prefix = 0; prefix < prefixes; prefix++)
            {
                var (found, wholeRanges) = Scan(prefix);
                Assert.Equal(SlicesWith(prefix), found);
                Assert.Equal(Slices, wholeRanges);
            }
        }
    }

    [Fact]
    public void A_long_run_of_deleted_rows_ends_the_search_and_hides_no_row()
    {
        const int crowded = 10;
        (int, int)[] deleted = [.. Enumerable.Range(1, 250).Select(prefix => (crowded, prefix))];
        Toggle([(crowded - 1, 1), .. deleted, (crowded + 1, 0)]);
        Toggle(deleted);

        var (found, wholeRanges) = Scan(prefix: 0);

        Assert.Empty(found);
        Assert.Equal(crowded, wholeRanges);
    }

    [Fact]
    public void The_range_in_which_the_visitor_stops_is_not_whole()
    {
        Toggle([(3, 0), (7, 0), (9, 0)]);

        var (found, wholeRanges) = Scan(prefix: 0, max: 2);

        Assert.Equal([3, 7], found);
        Assert.Equal(7, wholeRanges);
    }

    public void Dispose()
    {
        _rows.Dispose();
        _folder.Dispose();
    }

    private static byte[] StartOf(int slice, int prefix) => [(byte)(slice >> 8), (byte)slice, (byte)prefix];

    private IEnumerable<int> SlicesWith(int prefix) => Enumerable.Range(0, Slices).Where(slice => _stored.Contains((slice, prefix)));

    private (List<int> Found, int WholeRanges) Scan(int prefix, int max = int.MaxValue)
    {
        List<int> found = [];
        var ranges = Enumerable.Range(0, Slices).Select(slice => (StartOf(slice, prefix), StartOf(slice, prefix + 1)));
        return (found, _rows.SkipScan(Table.Names, ranges, (key, _) =>
        {
            found.Add((key[0] << 8) | key[1]);
            return found.Count < max;
        }));
    }

    // Deletes the rows that exist, and writes the others.
    private void Toggle(IEnumerable<(int Slice, int Prefix)> rows)
    {
        var batch = new RowBatch();
        foreach (var row in rows)
        {
            var key = StartOf(row.Slice, row.Prefix);
            if (_stored.Add(row))
            {
                batch.Values.Append(new byte[100]);
                batch.Put(Table.Names, key);
                continue;
            }
            _stored.Remove(row);
            batch.Delete(Table.Names, key);
        }
        _rows.Write(batch, sync: false);
    }
}
