using Dynamo.Storage.Backend;
using Dynamo.Storage.RocksDb;
using Dynamo.Tests.Support;

namespace Dynamo.Storage.Tests;

public sealed class FilterTests
{
    [Fact]
    public void Filters_are_whole_until_the_store_outgrows_its_cache()
    {
        var memory = new MemoryBudget(MemoryBudget.Min);
        using var folder = new TempFolder();
        using var rows = new RocksDbBackend(folder.At("db"), memory, OpenMode.Writable);
        var written = 0;

        // A conversion writes a store of any size, and does not fit the filters meanwhile.
        Assert.Equal((false, true), KindsAfterWriting(1));
        rows.FitNewFiles();
        Assert.Null(rows.CheckHealth());
        Assert.Equal((true, false), KindsAfterWriting(4 * memory.BlockCacheBytes));
        rows.FitNewFiles();
        Assert.Null(rows.CheckHealth());
        Assert.Equal((false, true), KindsAfterWriting(1));
        for (var key = 0; key < written; key++) Assert.NotNull(rows.Get(Table.Summaries, BitConverter.GetBytes(key)));

        (bool Whole, bool Partitioned) KindsAfterWriting(long bytes)
        {
            var (batch, value) = (new RowBatch(), new byte[4096]);
            for (; bytes > 0; bytes -= value.Length)
            {
                batch.Values.Append(value);
                batch.Put(Table.Summaries, BitConverter.GetBytes(written++));
            }
            rows.Write(batch, sync: false);
            rows.Compact(spareBytes: 0);
            var newest = Read(Directory.GetFiles(folder.At("db"), "*.sst").Max(StringComparer.Ordinal)!).AsSpan();
            return (newest.IndexOf("fullfilter."u8) >= 0, newest.IndexOf("partitionedfilter."u8) >= 0);
        }
    }

    private static byte[] Read(string file)
    {
        using var stream = File.Open(file, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
        var bytes = new byte[stream.Length];
        stream.ReadExactly(bytes);
        return bytes;
    }
}
