using Dynamo.Core.Buckets;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Tests.Support;

namespace Dynamo.Storage.Tests;

public sealed class WriteJournalTests
{
    [Theory]
    [InlineData("rocksdb")]
    [InlineData("sqlite")]
    public async Task The_journal_keeps_coordinated_writes_across_a_restart_and_shows_its_holes(string engine)
    {
        using var folder = new StoreFolder(engine);
        RecordKey[] keys = [new(StorageKey.Of("a")), new(StorageKey.Of("b"), Given.N2)];
        using (var first = folder.Open())
        {
            await first.StoreAsync([Put(keys[0])]);
            first.Journal.IsOn = true;
            await first.StoreAsync([new MergeIn(keys[0], Given.Value("remote", 9), ConflictMode.Siblings)]);
            Assert.Equal(0, first.Journal.Head);
            foreach (var key in keys) await first.StoreAsync([Put(key)]);
        }
        using var store = folder.Open();
        var (one, all) = (store.Journal.Read(0, 1), store.Journal.Read(0, 10));
        Assert.Equal(keys, all.Entries.Select(entry => entry.Key));
        Assert.Equal((1, store.Journal.Head, false), (one.Entries.Count, all.End, all.HasHole));
        await store.Journal.TrimAsync(one.End).ConfigureAwait(ConfigureAwaitOptions.ForceYielding | ConfigureAwaitOptions.ContinueOnCapturedContext);
        Assert.Equal((true, false), (store.Journal.Read(0, 10).HasHole, store.Journal.Read(one.End, 10).HasHole));

        static Mint Put(RecordKey key) => new(key, Given.Write("v"), ConflictMode.Siblings);
    }
}
