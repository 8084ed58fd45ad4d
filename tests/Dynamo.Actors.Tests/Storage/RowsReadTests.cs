using Akka.Actor;
using Akka.Event;
using Dynamo.Actors.AntiEntropy;
using Dynamo.Actors.Backup;
using Dynamo.Actors.Storage;
using Dynamo.Actors.Transfers;
using Dynamo.Core.Backup;
using Dynamo.Core.Buckets;
using Dynamo.Core.Membership;
using Dynamo.Core.Replicas;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Core.Transfers;
using Dynamo.Core.Versioning;
using Dynamo.Protocol;
using Dynamo.Storage.Backend;
using Dynamo.Storage.Memory;
using Dynamo.Storage.Store;
using Dynamo.Tests.Support;

namespace Dynamo.Actors.Tests.Storage;

/// <summary>Jobs read the rows that they touch, and not the store.</summary>
public sealed class RowsReadTests : Akka.TestKit.Xunit2.TestKit
{
    private const int Keys = 2000, Partitions = 64;
    private static readonly StorageKey Small = StorageKey.Of("small", "k"u8);
    private static readonly ClusterState State =
        Given.State(Given.Member(Given.N1, new NodeAddress("localhost", 1))).WithRing(Partitions);

    private readonly CountingBackend _rows = new(new MemoryBackend(), []);
    private readonly ReplicaStore _store;

    public RowsReadTests()
    {
        _store = Open().Complete();
        _ = _store.WriteAsync([.. Enumerable.Range(0, Keys).Select(i => Put(StorageKey.Of($"{i}")))]);
    }

    [Fact]
    public async Task A_restart_reads_the_checkpoint_and_the_later_commits()
    {
        var before = Start(_store);
        await _store.WriteAsync([Put(Small)]);
        before.TakeCommits();
        _rows.Read.Clear();

        var after = Start(Open());

        Assert.Equal([Table.Trees, Table.Trees], _rows.Read.Where(table => table != Table.Meta));
        Assert.Equal(Roots(before), Roots(after));
    }

    [Fact]
    public async Task A_new_n_reads_the_keys_of_its_bucket()
    {
        await _store.WriteAsync([Put(Small)]);
        var trees = Start(_store);
        var roots = Roots(trees);
        _rows.Read.Clear();

        trees.Reshape(State.With("small", new BucketEntry(1, Given.Bucket(1, 1, 1))));
        Finish(trees);

        Assert.InRange(_rows.Read.Count, 1, 5);
        Assert.Equal(roots, Roots(trees));
    }

    [Fact]
    public async Task Dropping_the_surplus_copies_of_a_smaller_n_reads_the_keys_of_its_bucket()
    {
        var small = Enumerable.Range(0, 20).Select(i => StorageKey.Of("small", [(byte)i])).ToArray();
        await _store.WriteAsync([.. small.Select(key => Put(key))]);
        var state = Given.State(Given.Member(Given.N1, new("localhost", 1)), Given.Member(Given.N2, new("localhost", 2)))
            .WithRing(4).With("small", new BucketEntry(1, Given.Bucket(1, 1, 1)));
        var (view, holdings) = (new ClusterView(Given.N1, state, []), NewHoldings());
        var handOff = new HandOff(new(Given.N1, ClusterState.Empty, []), Given.Bucket(2, 1, 1), TimeSpan.Zero, holdings);
        handOff.ViewChanged(view);
        _rows.Read.Clear();

        for (var step = 0; step < 20; step++)
        {
            var effects = new List<HandOffEffect>();
            handOff.Stepped(TimeSpan.Zero, effects);
            if (effects is [HandOffEffect.Prove prove]) handOff.Proved(prove, [], effects);
            if (effects is [_, HandOffEffect.Drop drop]) await holdings.DropAsync(drop.Records);
        }

        Assert.InRange(_rows.Read.Count, 1, 5 * small.Length);
        Assert.Equal(Keys + small.Count(key => Placement.For(state, key, 1).Primaries.Contains(Given.N1)), _store.Figures.Keys);
    }

    [Fact]
    public async Task Pages_of_several_buckets_hold_each_of_their_keys_once_in_token_order()
    {
        await _store.WriteAsync(
            [Put(Small), .. Enumerable.Range(0, 2500).Select(i => Put(StorageKey.Of("large", BitConverter.GetBytes(i))))]);
        var (first, last, keys) = (KeyRange.All.First, KeyRange.All.Last, new List<StorageKey>());

        while (NewHoldings().PageOfBuckets(["large", "default"], first, last, keys.Count > 0 ? keys[^1] : null) is [_, ..] page)
            keys.AddRange(page.Select(summary => summary.Key));

        Assert.Equal(_store.ScanSummaries(first, last, null, 5000).Select(summary => summary.Key).Except([Small]), keys);
    }

    [Fact]
    public async Task A_backup_reads_the_partitions_that_were_written_since_the_last()
    {
        var snapshots = StartSnapshots();
        var first = Parts(snapshots);
        _rows.Read.Clear();
        Assert.Equal(first, Parts(snapshots));
        Assert.Empty(_rows.Read);

        Func<Task>[] changes =
        [
            () => _store.WriteAsync([Put(Small, expiresMs: 5)]),
            () => _store.WriteAsync([new BuryExpired(new(Small), 10)]),
            () => _store.DropRangeAsync(Small.Token, Small.Token, _store.Digest(new(Small))),
        ];
        foreach (var change in changes)
        {
            await change();
            _rows.Read.Clear();
            var parts = Parts(snapshots);
            Assert.InRange(_rows.Read.Count, 1, 2 * Keys / Partitions);
            Assert.Equal(Parts(StartSnapshots()), parts);
        }
    }

    [Fact]
    public void Digests_of_more_keys_than_the_record_cache_holds_are_answered_from_memory()
    {
        var keys = Enumerable.Range(0, Keys).Select(i => new RecordKey(StorageKey.Of($"{i}"))).ToList();
        Assert.InRange(keys.Count(key => _store.Find(key) is not null), 1, Keys / 2);
        _rows.Read.Clear();

        var digests = keys.ConvertAll(_store.Digest);

        Assert.Empty(_rows.Read);
        Assert.Equal(keys.Select(key => _store.Read(key).Digest(key.Key)), digests);
    }

    private static Mint Put(StorageKey key, long expiresMs = 0) => new(
        new RecordKey(key), new Write(CausalContext.Empty, new byte[300], false, 0, 1) { ExpiresMs = expiresMs },
        ConflictMode.Siblings);

    private static ulong[] Roots(TreeKeeper trees) => [.. Enumerable.Range(0, Partitions).Select(trees.Forest.RootOf)];

    private Holdings NewHoldings() => new(_store, new DamagedRecords(TestActor), messageBytes: 1 << 20);

    private ReplicaStore Open() => new(
        _rows,
        new StoreOptions("test", new("c", "n1"), () =>
            new(1))
        { IsDurable = true, SyncsCommits = true, CacheBytes = 256 << 10 },
        writer => new InlineDriver(writer));

    private TreeKeeper Start(ReplicaStore store)
    {
        var settings = Given.Settings($"dynamo.ring.partitions = {Partitions}");
        var trees =
            new TreeKeeper(settings, store, new DamagedRecords(TestActor), Given.Pace(), TestActor, NoLogger.Instance);
        trees.Start();
        trees.Reshape(State);
        Finish(trees);
        return trees;
    }

    private void Finish(TreeKeeper trees)
    {
        for (; !trees.Forest.IsBuilt; trees.ScanOn()) trees.Scanned(FishForMessage<ScanCame>(_ => true, Given.Long));
    }

    private IActorRef StartSnapshots() =>
        Sys.ActorOf(SnapshotActor.Props(
            Given.N1, Given.Bucket(3, 2, 2), _store, new(Given.N1, _store, Log), new(), Given.Pace(), pageBytes: 64 << 10));

    private PartDigest[] Parts(IActorRef snapshots)
    {
        SnapshotState? state = null;
        snapshots.Tell(new DropSnapshot(1), TestActor);
        AwaitCondition(IsReady, Given.Long, Given.Often);
        return [.. state!.Parts];

        bool IsReady()
        {
            snapshots.Tell(new TakeSnapshot(1, Partitions), TestActor);
            return (state = ExpectMsg<SnapshotState>(Given.Long)).Progress >= 1;
        }
    }

    /// <param name="Read">The table of each row that was read.</param>
    private sealed record CountingBackend(IBackend Rows, List<Table> Read) : IBackend
    {
        public byte[]? Get(Table table, byte[] key)
        {
            Read.Add(table);
            return Rows.Get(table, key);
        }

        public void Scan(Table table, byte[] from, byte[] to, RowVisitor visit, bool isReversed = false) => Rows.Scan(table, from, to, (key, value) =>
        {
            Read.Add(table);
            return visit(key, value);
        });

        public void Write(RowBatch batch, bool sync) => Rows.Write(batch, sync);

        public IRowReader Snapshot() => this with { Rows = (IBackend)Rows.Snapshot() };

        public void Dispose() => Rows.Dispose();
    }
}
