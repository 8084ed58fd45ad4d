using System.Text;
using Dynamo.Core.Buckets;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Core.Versioning;
using Dynamo.Storage.Backend;
using Dynamo.Storage.Memory;
using Dynamo.Storage.RocksDb;
using Dynamo.Storage.Store;
using Dynamo.Tests.Support;

namespace Dynamo.Storage.Tests;

/// <summary>Counts the rows that a page reads when 30,000 tombstones and a few values share two slices.</summary>
public sealed class ListingCostTests : IDisposable
{
    private static readonly StorageKey[] Keys =
    [
        .. Enumerable.Range(0, 30_000).Select(i => StorageKey.FromEncoded(
            StorageKey.EncodedStart(i % 7000 == 6999 ? $"shop{i}" : "queue", Encoding.UTF8.GetBytes($"{i * 7919 % 30_011}")),
            new Token((ulong)i << 38))),
    ];

    private readonly TempFolder _folder = new();

    [Theory]
    [InlineData("queue", "", 300)]
    [InlineData("queue", "12", 2000)]
    [InlineData("queue", "123", 700)]
    [InlineData("shop27999", "", 2)]
    public async Task A_page_of_keys_reads_few_rows(string bucket, string start, int maxRows)
    {
        using var rows = await FillAsync(new MemoryBackend());
        var (prefix, listed) = (StorageKey.EncodedStart(bucket, Encoding.UTF8.GetBytes(start)), new List<StorageKey>());
        for (var range = KeyRange.All; new NameIndex(rows, range).WithPrefix(prefix, 25, hasItems: false) is [.., var last] page;)
        {
            Assert.InRange(rows.TakeCount(), 1, maxRows);
            listed.AddRange(page.Select(summary => summary.Key));
            range = range with { After = last.Key };
        }
        Assert.Equal(Keys.Where(key => key.Encoded.AsSpan().StartsWith(prefix)), listed);
    }

    [Fact]
    public async Task A_page_of_buckets_stops_within_the_tombstones()
    {
        using var rows = await FillAsync(new MemoryBackend());
        var page = new NameIndex(rows, KeyRange.All).OnePerBucket(nowMs: 1, 1000);
        Assert.InRange(rows.TakeCount(), 1, 9000);
        Assert.Equal([("shop6999", true), ("queue", false)], page.Select(s => (s.Key.Bucket, s.IsLive(1))));
    }

    [Fact]
    public async Task A_small_bucket_on_RocksDB_takes_a_scan_for_few_slices()
    {
        using var rows = await FillAsync(new RocksDbBackend(_folder.At("db"), new(MemoryBudget.Min), OpenMode.Writable));
        var prefix = StorageKey.EncodedStart("shop27999", []);

        Assert.Single(new NameIndex(rows, KeyRange.All).WithPrefix(prefix, 25, hasItems: true));

        const int slices = 4096, slicesPerSkipScan = 64;
        Assert.Equal(slices / slicesPerSkipScan, rows.Scans);
    }

    public void Dispose() => _folder.Dispose();

    private static async Task<CountedRows> FillAsync(IBackend backend)
    {
        var value = Given.Value("v", 1);
        var tombstone = value.Put(Given.Delete(value.Clock), Given.Dot(1, 1, 2));
        var store = new ReplicaStore(
            backend, new StoreOptions("memory", new StoreOwner("", ""), () => new StoreId(9)), writer =>
                new InlineDriver(writer));
        await store.WriteAsync(
            [.. Keys.Select(key => new MergeIn(new(key), key.Bucket == "queue" ? tombstone : value, ConflictMode.Siblings))]);
        return new CountedRows(backend, store);
    }

    private sealed class CountedRows(IRowReader inner, ReplicaStore store) : IRowReader
    {
        private int _count;

        public int Scans { get; private set; }

        public int TakeCount() => Interlocked.Exchange(ref _count, 0);

        public byte[]? Get(Table table, byte[] key)
        {
            _count++;
            return inner.Get(table, key);
        }

        public void Scan(Table table, byte[] from, byte[] to, RowVisitor visit, bool isReversed = false)
        {
            Scans++;
            inner.Scan(table, from, to, (key, value) =>
            {
                _count++;
                return visit(key, value);
            });
        }

        public int SkipScan(Table table, IEnumerable<(byte[] From, byte[] To)> ranges, RowVisitor visit)
        {
            Scans++;
            return inner.SkipScan(table, ranges, visit);
        }

        public void Dispose() => store.Dispose();
    }
}
