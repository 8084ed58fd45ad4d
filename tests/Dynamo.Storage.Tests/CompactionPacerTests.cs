using Dynamo.Storage.Backend;
using Dynamo.Storage.RocksDb;
using Dynamo.Tests.Support;

namespace Dynamo.Storage.Tests;

public sealed class CompactionPacerTests
{
    private const long GiB = 1 << 30;

    [Theory]
    [InlineData(0, 8, 0, 4, 1)] // An idle node.
    [InlineData(25, 8, 0, 4, 0.9)] // A trickle of requests.
    [InlineData(10_000, 8, -1, 4, 0.25)] // Full load never stops a compaction.
    [InlineData(10_000, 13, 0, 4, 0.5)] // Level 0 grows,
    [InlineData(10_000, 16, 0, 4, 1)] // and gets all before RocksDB slows writes down.
    [InlineData(10_000, 8, 10, 80, 0.5)] // The lower levels fall behind.
    [InlineData(10_000, 8, 32, 4000, 1)] // A large store, before RocksDB slows writes down.
    public void The_share_falls_with_the_load_and_rises_with_the_backlog(
        double requestsPerCpu, int level0Files, long excessGiB, long storeGiB, double share) =>
        Assert.Equal(share, CompactionPacer.ShareFor(requestsPerCpu, level0Files, excessGiB * GiB, storeGiB * GiB), 3);

    [Fact]
    public void A_compaction_under_load_sleeps_and_keeps_every_row()
    {
        const int rows = 20_000;
        using var folder = new TempFolder();
        using var backend = new RocksDbBackend(folder.At("db"), new MemoryBudget(512 << 20), OpenMode.Writable);
        var batch = new RowBatch();
        for (var row = 0; row < rows; row++)
        {
            batch.Values.Count(row);
            batch.Put(Table.Records, KeyOf(row));
        }
        backend.Write(batch, sync: false);
        backend.PaceCompactions(requestsPerSecond: 1e9);

        backend.Compact(spareBytes: 0);

        Assert.True(backend.Pacer.Pauses > 0);
        Assert.All(Enumerable.Range(0, rows), row => Assert.Equal(
            batch[batch.Edits[row].Value].ToArray(), backend.Get(Table.Records, KeyOf(row))));

        static byte[] KeyOf(int row) => BitConverter.GetBytes(row);
    }
}
