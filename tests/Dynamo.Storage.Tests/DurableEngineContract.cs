using System.Collections.Immutable;
using Dynamo.Core.Buckets;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Core.Versioning;
using Dynamo.Tests.Support;

namespace Dynamo.Storage.Tests;

/// <summary>What durable engines add to the contract: group commit, a bounded queue, and the journal of the hash trees.</summary>
public abstract class DurableEngineContract : EngineContract
{
    private readonly StoreFolder _folder;

    protected DurableEngineContract(StoreFolder folder)
        : base(folder.Open(TheStore.Value)) => _folder = folder;

    [Fact]
    public void It_syncs_unless_told_otherwise()
    {
        Assert.Equal(_folder.Engine, Engine.Name);
        Assert.True(Engine.IsSynced);
        using var other = new StoreFolder(_folder.Engine);
        using var engine = other.Open(settings: StoreFolder.Settings with { SyncsCommits = false });
        Assert.False(engine.IsSynced);
    }

    [Fact]
    public async Task The_gap_of_a_new_store_is_closed_piecewise_and_durably()
    {
        var (gaps, all) = (Engine.Gaps, KeyRange.All);
        Assert.True(gaps.IsNewStore && gaps.Covers(all.First) && gaps.Covers(all.Last));
        using var snapshot = Engine.TakeSnapshot();
        Assert.False(await Engine.CloseGapAsync(all.First, all.Last, gaps.Generation - 1));
        Assert.True(await Engine.CloseGapAsync(new Token(10), new Token(20), gaps.Generation));
        Assert.True(snapshot.Gaps.Covers(new Token(10)));

        using var again = _folder.OpenIn(_folder.CrashCopy());
        Assert.Equal([(all.First, new Token(9)), (new Token(21), all.Last)], again.Gaps.Ranges.ToArray());
        Assert.False(again.Gaps.Overlaps(new Token(10), new Token(20)));
        Assert.True(again.Gaps.Overlaps(new Token(10), new Token(21)));
        Assert.True(await again.CloseGapAsync(all.First, all.Last, gaps.Generation));
        Assert.True(again.Gaps.IsEmpty);
    }

    [Theory]
    [InlineData(false, 3)]
    [InlineData(true, 2)]
    public async Task A_store_remembers_the_ids_that_it_gave_up_at_crashes_but_not_its_original_s(bool isCopy, int count)
    {
        var (folder, ids) = (_folder.Data, new List<StoreId> { Engine.Store });
        for (var i = 1; i <= 2; i++)
        {
            var crashed = _folder.CrashCopy(folder);
            using var restarted = _folder.OpenIn(crashed, newId: (ulong)i);
            ids.Insert(0, restarted.Store);
            folder = _folder.CrashCopy(crashed);
        }
        if (isCopy) await File.WriteAllBytesAsync(Path.Combine(folder, "is-a-copy"), []);
        using var last = _folder.OpenIn(folder, newId: 3);
        var probe = new FormerIdsProbe();

        await last.StoreAsync([probe]);

        Assert.Equal(ids.TakeLast(count), probe.Ids);
    }

    [Fact]
    public async Task Pending_writes_share_one_commit()
    {
        await AllAtOnceAsync(Engine, Enumerable.Repeat("x", 64));
        Assert.Equal(1, Engine.LastCommit);
        Assert.Equal(64, Engine.Figures.Keys);
    }

    [Theory]
    [InlineData(4096, 256 << 10, 100_000, 4)] // three of 100 kB are past the bound, so 3 + 3 + 3 + 1
    [InlineData(4096, 1 << 10, 2000, 10)] // one larger than the bound goes alone
    [InlineData(4, 8 << 20, 1, 3)]
    public async Task A_transaction_is_bounded_in_writes_and_bytes(int commitWrites, int commitBytes, int valueBytes, int commits)
    {
        using var folder = new StoreFolder(_folder.Engine);
        using var engine = folder.Open(settings: StoreFolder.Settings with { CommitWrites = commitWrites, CommitBytes = commitBytes });
        await AllAtOnceAsync(engine, Enumerable.Repeat(new string('x', valueBytes), 10));
        Assert.Equal(commits, engine.LastCommit);
        Assert.Equal(10, engine.Figures.Keys);
    }

    [Theory]
    [InlineData(3, 64L << 20, "the limit is 3 writes (dynamo.storage.queue-writes)")]
    [InlineData(100_000, 350L, "the limit is 350 bytes (dynamo.storage.queue-bytes, dynamo.memory)")]
    public async Task While_the_disk_stalls_the_queue_is_bounded(int queueWrites, long queueBytes, string why)
    {
        using var folder = new StoreFolder(_folder.Engine);
        using var engine = folder.Open(settings: StoreFolder.Settings with { QueueWrites = queueWrites, QueueBytes = queueBytes });
        await engine.WhileHeldAsync(async () =>
        {
            var waiting = Enumerable.Range(0, 3).Select(i => engine.WriteAsync([Hundred(i)])).ToArray();
            var refused = engine.WriteAsync([Hundred(3)]);
            Assert.True(refused.IsFaulted);
            Assert.EndsWith(why, (await Assert.ThrowsAsync<StoreException>(() => refused)).Message, StringComparison.Ordinal);
            // Neither counts toward the limit: named values and ordered scans are few.
            return [.. waiting, engine.SetMetaAsync("trees", [1]), engine.ScanInOrder(new Token(0), new Token(0), null, 1, _ => { })];
        });
        Assert.Equal(3, engine.Figures.Keys);
        await engine.StoreAsync([.. Enumerable.Range(3, 7).Select(Hundred)]);
        Assert.Equal(10, engine.Figures.Keys);

        static Mint Hundred(int i) => new(new RecordKey(StorageKey.Of($"k-{i}")), Given.Write(new string('x', 100)), ConflictMode.Siblings);
    }

    [Fact]
    public async Task A_transaction_that_fails_changes_nothing_and_the_next_one_goes_on()
    {
        await MintAsync("a", Given.Write("x"));
        var key = new RecordKey(StorageKey.Of("b"));
        await Assert.ThrowsAsync<InvalidOperationException>(() => Engine.StoreAsync([new Mint(key, Given.Write("y"), ConflictMode.Siblings), new Broken(key)]));
        Assert.Equal(Record.None, Engine.Read(key));
        Assert.Equal((1, 1), (Engine.Figures.Keys, Engine.LastCommit));
        Assert.Equal(2, (await MintAsync("b", Given.Write("y"))).Minted!.Value.Tenure.Start);
    }

    [Fact]
    public async Task A_failed_job_does_not_fail_those_committed_with_it()
    {
        await MintAsync("a", Given.Write("x"));
        var heard = new List<Committed>();
        Engine.Watch(heard.Add);
        Task<ImmutableArray<Applied>>[] writes = [];
        await Engine.WhileHeldAsync(() =>
        {
            writes =
            [
                Engine.WriteAsync([Put("b")]),
                Engine.WriteAsync([Put("c"), new Broken(new RecordKey(StorageKey.Of("a")))]),
                Engine.WriteAsync([Put("d"), new Broken(new RecordKey(StorageKey.Of("e")))]),
                Engine.WriteAsync([Put("f")]),
            ];
            return Task.FromResult<Task[]>([writes[0], writes[3]]);
        });
        await Assert.ThrowsAsync<InvalidOperationException>(() => writes[1]);
        await Assert.ThrowsAsync<InvalidOperationException>(() => writes[2]);
        // What the failed ones did before they failed is undone, including their numbers in the sequence.
        Assert.Equal([2, 3], new[] { writes[0], writes[3] }.Select(w => w.Result[0].Minted!.Value.Tenure.Start));
        Assert.All(["c", "d", "e"], key => Assert.True(Engine.Read(new RecordKey(StorageKey.Of(key))).Versions.IsEmpty));
        Assert.Equal((3, 2), (Engine.Figures.Keys, Engine.LastCommit));
        Assert.Equal([StorageKey.Of("b").Token, StorageKey.Of("f").Token], Assert.Single(heard).Changes.Select(c => c.Token));

        static Mint Put(string key) => new(new RecordKey(StorageKey.Of(key)), Given.Write("x"), ConflictMode.Siblings);
    }

    [Fact]
    public async Task Records_that_are_set_aside_survive_a_restart_and_count_as_no_hints()
    {
        using var folder = new StoreFolder(_folder.Engine);
        var (key, set) = (new RecordKey(StorageKey.Of("a"), RecordKey.SetAside), Given.Value("x", 1));
        using (var engine = folder.Open(newId: 1)) await engine.StoreAsync([new MergeIn(key, set, ConflictMode.Siblings)]);
        using var again = folder.Open(newId: 2);

        Assert.Equal((1, default, set), (again.SetAside, again.Figures, again.Read(key).Versions));
        Assert.Empty(again.HintCounts());
    }

    [Fact]
    public async Task Hints_are_counted_by_owner_across_failures_and_restarts()
    {
        using var folder = new StoreFolder(_folder.Engine);
        using (var engine = folder.Open(newId: 1))
        {
            await engine.StoreAsync([Hint("a", Given.N3), Hint("a", Given.N2), Hint("b", Given.N2)]);
            await Assert.ThrowsAsync<InvalidOperationException>(() => engine.StoreAsync([Hint("c", Given.N4), Hint("c", Given.N2), new Broken(new RecordKey(StorageKey.Of("d")))]));
            Assert.Equal([new HintCount(Given.N2, 2), new HintCount(Given.N3, 1)], engine.HintCounts());
            await engine.StoreAsync([new DropIf(new RecordKey(StorageKey.Of("a"), Given.N3), Given.Value("x", 1))]);
            Assert.Equal([new HintCount(Given.N2, 2)], engine.HintCounts());
        }
        using var again = folder.Open(newId: 2);
        Assert.Equal([new HintCount(Given.N2, 2)], again.HintCounts());
        await again.StoreAsync([Hint("c", Given.N2)]);
        Assert.Equal([new HintCount(Given.N2, 3)], again.HintCounts());

        static MergeIn Hint(string key, NodeId owner) => new(new RecordKey(StorageKey.Of(key), owner), Given.Value("x", 1), ConflictMode.Siblings);
    }

    [Fact]
    public async Task A_store_that_is_closed_takes_no_more_writes()
    {
        Engine.Dispose();
        await Assert.ThrowsAsync<StoreException>(() => MintAsync("a", Given.Write("x")));
        Engine.Dispose();
    }

    [Fact]
    public async Task A_caller_may_close_the_store_in_the_continuation_of_its_write()
    {
        var gate = new TaskCompletionSource();
        // Both run on the writer's own thread: the scan holds it until the writes wait; the first of them closes the store.
        var scan = Engine.ScanInOrder(new Token(0), new Token(0), null, 1, _ => gate.Task.Wait(Given.Long));
        var first = Engine.WriteAsync([Put("a")]).ContinueWith(_ => Engine.Dispose(), TaskContinuationOptions.ExecuteSynchronously);
        var second = Engine.WriteAsync([Put("b")]);
        var named = Engine.SetMetaAsync("trees", [1]);
        gate.SetResult();
        await Task.WhenAll(scan, first, second, named).WaitAsync(Given.Long);
        using var again = _folder.Open(newId: 1);
        Assert.Equal(2, again.Figures.Keys);
        Assert.Equal([1], again.GetMeta("trees"));

        static Mint Put(string key) => new(new RecordKey(StorageKey.Of(key)), Given.Write("x"), ConflictMode.Siblings);
    }

    [Fact]
    public async Task A_close_finishes_pending_writes()
    {
        var writes = Enumerable.Range(0, 100).Select(i => MintAsync($"key-{i}", Given.Write("x"))).ToArray();
        Engine.Dispose();
        await Task.WhenAll(writes).WaitAsync(Given.Long);
        using var again = _folder.Open(newId: 1);
        Assert.Equal(100, again.Figures.Keys);
    }

    [Fact]
    public async Task After_a_crash_the_journal_has_the_changes_since_the_checkpoint()
    {
        var heard = new List<Committed>();
        Engine.Watch(heard.Add);
        foreach (var key in new[] { "a", "b" }) await MintAsync(key, Given.Write("x"));
        await Engine.SaveTreesAsync(() => new TreeCheckpoint(1, new byte[] { 7 }));
        await Engine.StoreAsync([new Mint(new RecordKey(StorageKey.Of("bucket", "c"u8)), Given.Write("x"), ConflictMode.Siblings)]);

        using var again = _folder.OpenIn(_folder.CrashCopy());
        var replayed = new List<Committed>();
        again.ReplayCommits(0, again.LastCommit, replayed.Add);
        Assert.Equal((1L, (byte)7), (again.LoadTrees()!.Commit, again.LoadTrees()!.Trees.Span[0]));
        Assert.Equal([2, 4], replayed.Select(commit => commit.Number));
        Assert.Equal(heard.Skip(1).SelectMany(commit => commit.Changes), replayed.SelectMany(commit => commit.Changes));
    }

    protected override void Dispose(bool disposing)
    {
        base.Dispose(disposing);
        if (disposing) _folder.Dispose();
    }

    private sealed record FormerIdsProbe() : Mutation(new RecordKey(StorageKey.Of("probe")))
    {
        public List<StoreId> Ids { get; } = [];

        public override Applied Apply(Core.Versioning.Record current, MintingStore store)
        {
            Ids.AddRange(store.FormerIds);
            return new Applied(Key, current, current);
        }
    }

    /// <summary>Writes a key for each value while the writer is held, so that all of them are pending when it continues.</summary>
    private static async Task AllAtOnceAsync(IStorageEngine engine, IEnumerable<string> values)
    {
        await engine.WhileHeldAsync(() =>
        {
            var writes = values.Select((value, i) => engine.StoreAsync([new Mint(new RecordKey(StorageKey.Of($"key-{i}")), Given.Write(value), ConflictMode.Siblings)])).ToArray();
            Assert.All(writes, w => Assert.False(w.IsCompleted));
            return Task.FromResult<Task[]>(writes);
        });
    }

    private sealed record Broken(RecordKey Key) : Mutation(Key)
    {
        public override Applied Apply(Record current, MintingStore store) => throw new InvalidOperationException("on purpose");
    }
}
