using System.Text;
using Dynamo.Core.Buckets;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Storage.Tests.Sweep;
using Dynamo.Tests.Support;

namespace Dynamo.Storage.Tests;

/// <summary>A damaged table file of RocksDB is replaced in place.</summary>
[Trait("Level", "Gate")]
public sealed class RepairTests : IDisposable
{
    private const int Keys = 3000;
    private readonly StoreFolder _folder = new();
    private readonly Dictionary<RecordKey, ulong> _digests = [];
    private readonly Random _random = new(1);
    private readonly SteppedStore _on;

    public RepairTests() => (_on = new SteppedStore("rocksdb", _folder.Data)).Reopen();

    public void Dispose()
    {
        _on.Dispose();
        _folder.Dispose();
    }

    [Theory]
    [InlineData("records", 1, 20)]
    [InlineData("summaries", 0, 0)]
    [InlineData("names", 0, 0)]
    public async Task A_bad_block_costs_only_its_records_and_stops_no_write(string table, int minLost, int maxLost)
    {
        await FillAsync();
        var file = FilesOf(table).Single();
        Corrupt(file);
        await Assert.ThrowsAsync<StoreException>(_on.Store.CompactAsync);
        await RepairAsync(file, minLost, maxLost);
    }

    [Theory]
    [InlineData("records", 1, 20, true)]
    [InlineData("summaries", 0, 0, false)]
    public async Task A_feed_index_is_built_again_only_if_the_places_of_its_rows_are_lost(
        string table, int minLost, int maxLost, bool isKept)
    {
        await _on.Store.BuildFeedAsync();
        await FillAsync();
        var (file, index) = (FilesOf(table).Single(), _on.Store.Feeds.All[StorageKey.DefaultBucket]);
        Corrupt(file);
        await Assert.ThrowsAsync<StoreException>(_on.Store.CompactAsync);
        await RepairAsync(file, minLost, maxLost);
        Assert.Equal(isKept, _on.Store.Feeds.All[StorageKey.DefaultBucket].Id == index.Id);
        await _on.Store.BuildFeedAsync();
        Workload.CheckIndexes(_on.Store);
    }

    [Fact]
    public async Task Dropping_a_file_uncovers_no_older_version_beneath_it()
    {
        await FillAsync();
        var bottom = FilesOf("records").Single();
        // Each reopen flushes, and eight files of level 0 are merged into the level above the bottom.
        for (var round = 0; round < 8; round++)
        {
            await WriteAsync(i => i % 100 == round, Put);
            await WriteAsync(i => i % 100 == round + 10, key => new DropIf(key, _on.Store.Read(key).Versions));
            _on.Reopen();
        }
        Assert.True(SpinWait.SpinUntil(() => FilesOf("records").Count() == 2, Given.Long));
        var upper = FilesOf("records").Single(file => file != bottom);
        Corrupt(upper);
        Assert.Throws<StoreException>(() => Workload.CheckIndexes(_on.Store));
        await RepairAsync(upper, 1, 20);
    }

    private async Task RepairAsync(string file, int minLost, int maxLost)
    {
        var id = _on.Store.Store;
        _on.CheckHealth();
        _on.CheckHealth();
        Assert.Contains(_on.Log, line => line.EndsWith($"{Path.GetFileName(file)} was replaced", StringComparison.Ordinal));
        Assert.Equal((id, null), (_on.Store.Store, _on.Store.Warning));
        await _on.Store.CompactAsync();

        using var store = _folder.OpenIn(_folder.CrashCopy());
        var lost = _digests.Keys.Where(key => store.Read(key).Digest(key.Key) != _digests[key]).ToArray();
        Assert.InRange(lost.Length, minLost, maxLost);
        Assert.All(lost, key => Assert.True(store.Read(key).Versions.IsEmpty && store.Gaps.Covers(key.Key.Token)));
        Assert.All(lost, key => Assert.Contains($"dropped: the record of the key {key.Key} cannot be read", _on.Log));
        Assert.InRange(_digests.Keys.Count(key => store.Gaps.Covers(key.Key.Token)), minLost, maxLost * 10);
        Workload.CheckIndexes(store);
        // A tombstone leaves its queue only if its summary has the right commit.
        await WriteAsync(i => i % 5 == 0, Put);
        Workload.CheckIndexes(_on.Store);
    }

    private async Task FillAsync()
    {
        await _on.Store.CloseGapAsync(Workload.First, Workload.Last, _on.Store.Gaps.Generation);
        await WriteAsync(_ => true, Put);
        await WriteAsync(
            i => i % 5 == 0, key => new Mint(key, Given.Delete(_on.Store.Read(key).Versions.Clock), ConflictMode.Siblings));
        await Workload.SaveTrees(_on);
        await _on.Store.CompactAsync();
        _on.Reopen();
    }

    private Mint Put(RecordKey key)
    {
        var value = new byte[1000];
        _random.NextBytes(value);
        return new Mint(key, Given.Write("", _on.Store.Read(key).Versions.Clock) with { Value = value }, ConflictMode.Siblings);
    }

    private async Task WriteAsync(Func<int, bool> which, Func<RecordKey, Mutation> mutate)
    {
        var keys = Enumerable.Range(0, Keys).Where(which).Select(i => new RecordKey(StorageKey.Of($"key-{i}")));
        foreach (var applied in await _on.Store.WriteAsync([.. keys.Select(mutate)])) _digests[applied.Key] = applied.DigestAfter;
    }

    // By the table property rocksdb.column.family.name.
    private IEnumerable<string> FilesOf(string table) => Directory.GetFiles(_folder.Data, "*.sst").Where(file =>
    {
        try
        {
            // On Windows, a handle without FileShare.Delete makes a compaction leave its input file behind.
            using var text = new StreamReader(
                File.Open(file, FileMode.Open, FileAccess.Read, FileShare.Read | FileShare.Delete), Encoding.Latin1, false);
            return text.ReadToEnd().Contains($"name{table}", StringComparison.Ordinal);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // A compaction has removed the file, or is writing it.
            return false;
        }
    });

    private void Corrupt(string file)
    {
        _on.Dispose();
        var bytes = File.ReadAllBytes(file);
        bytes[bytes.Length / 2] ^= 1;
        File.WriteAllBytes(file, bytes);
        _on.Reopen();
    }
}
