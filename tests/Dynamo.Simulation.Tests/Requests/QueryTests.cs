using System.Text;
using Akka.Actor;
using Dynamo.Backup;
using Dynamo.Backup.Restore;
using Dynamo.Backup.Tests;
using Dynamo.Client;
using Dynamo.Client.Filters;
using Dynamo.Core.Buckets;
using Dynamo.Core.Listing;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Core.Versioning;
using Dynamo.Protocol;
using Dynamo.Simulation.Tests.World;

namespace Dynamo.Simulation.Tests.Requests;

/// <summary>
/// Faults that other stores have had in range queries, each in both directions. Anti-entropy is stalled, so replicas stay
/// as a test leaves them.
/// </summary>
public sealed class QueryTests
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(5);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Replicas_that_end_their_pages_at_different_items_skip_none(bool descending) => Run(s =>
    {
        var random = new Random(1);
        for (var i = 0; i < 60; i++)
            s.Store(Sort(i), Value(random.Next(4) == 0 ? random.Next(300_000) : 1),
                s.Nodes.Where((_, node) => node != i / 3 % 4));
        Assert.Equal(Sorts(0, 60, descending), s.Query(descending, pageSize: 1000));
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Every_page_size_gives_the_same_items(bool descending) => Run(s =>
    {
        for (var pageSize = 1; pageSize <= 13; pageSize++)
        {
            // Each query repairs its items, so each gets a collection of its own.
            s.Key = $"c{pageSize}";
            for (var i = 0; i < 12; i++) s.Store(Sort(i), Value(1), s.Nodes.Where((_, node) => node != i % 4));
            Assert.Equal(Sorts(0, 12, descending), s.Query(descending, pageSize));
        }
    });

    [Fact]
    public void While_N_changes_a_disputed_item_needs_no_more_former_primaries_than_its_page() => Run(s =>
    {
        var (admin, owners) = (s.Cluster.Admin("admin"), s.Cluster.PrimariesOf(s.Item("a")));
        SetN(2);
        s.Cluster.World.StallsRepair = false;
        s.Cluster.World.RunFor(TimeSpan.FromSeconds(30));
        s.Cluster.Kill(owners[0], losesTail: false);
        s.Cluster.World.StallsRepair = true;
        SetN(3);
        s.Cluster.World.RunFor(TimeSpan.FromSeconds(10));
        s.Store("a", Value(1), [owners[1]]);

        Assert.Equal(["a"], s.Query(descending: false, pageSize: 10));

        void SetN(int n) => s.Cluster.Finish(admin.SetBucketAsync(
            owners[1].Address, StorageKey.DefaultBucket, BucketOptions.Default with { Quorum = new QuorumRules(n, 2, 2) },
            TimeSpan.FromSeconds(5)));
    });

    [Fact]
    [Trait("Level", "Soak")]
    public void A_long_run_of_tombstones_is_crossed_in_bounded_steps_before_and_after_reaping() => Run(s =>
    {
        const int Dead = 100_000;
        var (tombstone, requests) = (Deleted(Value(1)), 0);
        StorageKey[] dead = [.. Enumerable.Range(1, Dead).Select(i => s.Item(Sort(i)))];
        // One replica suffices, and a third of the work.
        var (only, one) = (s.Nodes[0], new RequestSettings(R: 1));
        foreach (var other in s.Nodes.Skip(1)) s.Cluster.Kill(other, losesTail: false);
        s.Cluster.World.RunFor(TimeSpan.FromSeconds(10));
        foreach (var live in new[] { 0, Dead + 1 }) s.Store(Sort(live), Value(1), [only]);
        foreach (var keys in dead.Chunk(4000))
            s.Write(only, keys.Select(key => new MergeIn(new(key), tombstone, ConflictMode.Siblings)));
        s.Cluster.World.Arrived = (_, message) => requests += message is ClientBatch { Requests: [QueryRequest] } ? 1 : 0;
        Check(minRequests: Dead / PageMerge.MaxKeys, maxRequests: (Dead / PageMerge.MaxKeys) + 2);
        foreach (var keys in dead.Chunk(4000)) s.Write(only, keys.Select(key => new DropIf(new(key), tombstone)));
        Check(minRequests: 1, maxRequests: 1);

        void Check(int minRequests, int maxRequests)
        {
            foreach (var descending in new[] { false, true })
            {
                requests = 0;
                Assert.Equal(descending ? [Sort(Dead + 1), Sort(0)]
                    : [Sort(0), Sort(Dead + 1)], s.Query(descending, 20, settings: one));
                Assert.InRange(requests, minRequests, maxRequests);
            }
        }
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Paging_through_a_join_and_a_wipe_misses_nothing(bool descending) => Run(s =>
    {
        s.Cluster.World.StallsRepair = false;
        var (admin, spare, pages) = (s.Cluster.Admin("admin"), s.Cluster.Nodes[^1], 0);
        s.Cluster.Start(spare);
        s.Cluster.World.RunFor(TimeSpan.FromSeconds(5));
        s.Cluster.Finish(admin.StageAsync(s.Nodes[0].Address, spare.Id, ChangeKind.Join, null, Limit));
        var plan = s.Cluster.Run(admin.PlanAsync(s.Nodes[0].Address, Limit), Limit);
        s.Cluster.Finish(admin.SubmitAsync(s.Nodes[0].Address, plan, Limit));
        s.Cluster.World.RunFor(TimeSpan.FromMilliseconds(10));
        var ring = s.Cluster.State.Ring.To;
        for (var i = 0; !ring.Primaries(ring.PartitionOf(s.Item("0").Token), 3).Contains(spare.Id); i++) s.Key = $"c{i}";
        for (var i = 0; i < 60; i++)
            s.Cluster.Finish(s.Client.PutAsync(s.ClientKey(Sort(i)), new byte[4000], DynamoContext.None, new(W: 3)));

        Assert.Equal(Sorts(0, 60, descending), s.Query(descending, pageSize: 1, betweenPages: () =>
        {
            s.Cluster.World.RunFor(TimeSpan.FromMilliseconds(400));
            Assert.Equal(60, s.Cluster.Run(s.Client.CountAsync(new(s.Key)), Limit));
            if (++pages != 30) return;
            Assert.True(s.Cluster.State.Ring.IsSettled);
            s.Cluster.Kill(spare, losesTail: false);
            spare.Disk.Wipe();
            s.Cluster.Start(spare);
        }));
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void An_item_whose_delete_one_replica_has_missed_stays_deleted(bool descending) => Run(s =>
    {
        for (var i = 0; i < 9; i++) s.Store(Sort(i), Value(1), s.Nodes);
        for (var i = 0; i < 6; i++) s.Store(Sort(i), Deleted(Value(1)), s.Nodes.Where((_, node) => node != i % 3));
        Assert.Equal(Sorts(6, 3, descending), s.Query(descending, pageSize: 2));
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_total_judges_the_newest_values_beside_a_stale_replica(bool sums) => Run(s =>
    {
        var old = VersionSet.Empty.Put(new Write(CausalContext.Empty, "{\"n\":1}"u8.ToArray(), false, 0, 0), new(new(new(1), 1), 1));
        var newer = old.Put(new Write(old.Clock, "{\"n\":5}"u8.ToArray(), false, 0, 0), new(new(new(1), 1), 2));
        for (var i = 0; i < 1200; i++) s.Store(Sort(i), old, s.Nodes);
        for (var i = 0; i < 30; i++)
            s.Store(Sort(40 * i), i < 12 ? Deleted(old) : newer, s.Nodes.Where((_, node) => node != i % 3));
        var filter = sums ? RecordFilter.Of(["n>1"], ["n"]) : RecordFilter.Of([], []);

        var total = s.Cluster.Run(Totals.OfQueryAsync(s.Client, new("c"), filter, null, default), Limit);

        Assert.Equal(sums ? (18, 90) : (1188, 0), (total.Count, total.Sums.Sum(field => field.Sum.Sum)));
        Assert.InRange(total.Examined, 1200, 1500);
    });

    [Theory]
    [InlineData(3)]
    [InlineData(1000)]
    public void A_filter_that_reads_ahead_returns_each_match_once(int pageSize) => Run(s =>
    {
        int[] matches = [5, 1400, 1401, 1402, 1403, 2999, 3499];
        for (var i = 0; i < 3500; i++)
        {
            var json = matches.Contains(i) ? "{\"n\":1}"u8.ToArray() : "{}"u8.ToArray();
            s.Store(Sort(i), VersionSet.Of(new Write(CausalContext.Empty, json, false, 0, 0), new(new(new(1), 1), 1)), s.Nodes);
        }
        var query = new DynamoQuery("c") { Filter = RecordFilter.Of(["n=1"], []), Limit = pageSize };
        List<string> found = [];

        for (var token = ""; token is not null;)
        {
            (var items, token) = s.Cluster.Run(s.Client.QueryPageAsync(query, token), Limit);
            Assert.InRange(items.Count, 0, pageSize);
            found.AddRange(items.Select(item => item.Sort.ToString()));
        }

        Assert.Equal(matches.Select(Sort), found);
    });

    [Fact]
    public void A_count_transfers_no_values() => Run(s =>
    {
        for (var i = 0; i < 30; i++) s.Store(Sort(i), Value(100), s.Nodes);
        var rows = 0;
        s.Cluster.World.Arrived = (_, message) =>
            rows += (message as ClientReplies)?.Replies.OfType<QueryReply>().Sum(reply => reply.Items.Length) ?? 0;

        Assert.Equal(30, s.Cluster.Run(s.Client.CountAsync(new("c")), Limit));
        Assert.Equal(7, s.Cluster.Run(s.Client.CountAsync(new("c") { Limit = 7 }), Limit));
        Assert.Equal(0, rows);
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Sort_keys_compare_as_unsigned_bytes_within_their_own_collection(bool descending) => Run(s =>
    {
        DynamoSortKey[] sorts =
            [.. new byte[][] { [0], [0, 0], [0x7f], [0x80], [0xff], [0xff, 0] }.Select(bytes => new DynamoSortKey(bytes))];
        foreach (var key in new[] { "a", "ab", "a\0" }.SelectMany(key =>
            sorts.Select(sort => new DynamoKey(key) { Sort = sort })))
            s.Cluster.Finish(s.Client.PutAsync(key, key.Bytes, DynamoContext.None));
        var all = new DynamoQuery("a") { Descending = descending };

        Check(all, sorts);
        Check(all with { Above = sorts[0], To = sorts[3] }, sorts[1..4]);
        Check(all with { From = sorts[2], Below = sorts[5] }, sorts[2..5]);
        Check(all with { Prefix = sorts[4] }, sorts[4..]);

        void Check(DynamoQuery query, DynamoSortKey[] expected)
        {
            var page = s.Cluster.Run(s.Client.QueryPageAsync(query), Limit);
            Assert.Equal(descending ? expected.Reverse() : expected, page.Items.Select(item => item.Sort));
            Assert.All(page.Items, item => Assert.Equal("a"u8.ToArray(), item.Result.Values.Single().ToArray()));
            Assert.Null(page.Next);
        }
    });

    [Fact]
    [Trait("Level", "Soak")]
    public void Anti_entropy_repairs_a_leaf_that_fits_no_message() => Run(s =>
    {
        // These items have a tree leaf in common, and three pages of keys.
        var (padding, leaf) = (new string('x', 900), s.Item("0").Token.Value >> 44);
        StorageKey[] items =
            [.. Enumerable.Range(0, int.MaxValue).Select(i => s.Item($"{i}{padding}")).Where(item =>
                item.Token.Value >> 44 == leaf).Take(700)];
        foreach (var (index, node) in s.Nodes.Index())
            s.Write(node, items.Where((_, i) => i % 50 != index).Select(item =>
                new MergeIn(new(item), Value(1), ConflictMode.Siblings)));
        var largest = 0;
        s.Cluster.World.Arrived = (_, message) => largest = Math.Max(largest, (message as KeyDigests)?.Keys.Length ?? 0);
        s.Cluster.World.StallsRepair = false;

        Assert.True(s.Cluster.World.RunUntil(() => s.Nodes.All(node => node.Engine!.Figures.Keys == items.Length), Limit));
        Assert.InRange(largest, 1, 300);
    });

    [Fact]
    public void A_backup_with_items_has_a_newer_format_and_restores_them_by_prefix_into_another_bucket() => Run(s =>
    {
        using var target = new MemoryTarget();
        var admin = s.Cluster.Admin("admin");
        Assert.Equal(1, BackUp().Backup.Form);
        foreach (var key in new[] { "other", "c" })
        {
            s.Key = key;
            for (var i = 0; i < 3; i++) s.Store(Sort(i), Value(1), s.Nodes);
        }
        // The second backup reuses every part without reading it.
        Assert.Equal((2, 2), (BackUp().Backup.Form, BackUp().Backup.Form));

        var options = new RestoreOptions { Bucket = "default", Prefix = "c"u8.ToArray(), Into = "copy" };
        var restore = new ClusterRestore(admin, s.Nodes[0].Address, target, Limit, merges: false, null, default);
        s.Cluster.Finish(restore.RunAsync(BackUp().Name, options));
        var listed = s.Cluster.Run(s.Client.ListPageAsync("copy", default, ""), Limit).Keys;
        Assert.Equal(["copy/c[000000]", "copy/c[000001]", "copy/c[000002]"], listed.Select(key => $"{key}").Order());

        BackupReport BackUp() =>
            s.Cluster.Run(new ClusterBackup(admin, s.Nodes[0].Address, target, Limit, isPartial: false, null, default)
                .RunAsync(), Limit);
    });

    private static string Sort(int number) => $"{number:000000}";

    private static IEnumerable<string> Sorts(int first, int count, bool descending) =>
        Enumerable.Range(0, count).Select(i => Sort(descending ? first + count - 1 - i : first + i));

    private static VersionSet Value(int bytes) =>
        VersionSet.Empty.Put(new Write(CausalContext.Empty, new byte[bytes], false, 0, 0), new(new(new StoreId(1), 1), 1));

    private static VersionSet Deleted(VersionSet set) =>
        set.Put(new Write(set.Clock, default, true, 0, 0), new(new(new StoreId(1), 1), 2));

    private static void Run(Action<Stage> test, string settings = "") => OwnThread.Run(() =>
    {
        using var cluster = new SimCluster(new SimWorld(1), new SimOptions(Nodes: 3, Spares: 1, Overrides: settings));
        var client = cluster.Client("c1", resendsPuts: false);
        cluster.World.RunFor(TimeSpan.FromSeconds(5));
        cluster.World.StallsRepair = true;
        test(new Stage(cluster, client));
    });

    private sealed record Stage(SimCluster Cluster, DynamoClient Client)
    {
        public string Key { get; set; } = "c";

        public SimNode[] Nodes => [.. Cluster.Nodes.Take(3)];

        public StorageKey Item(string sort) => StorageKey.Of(Key).WithSortKey(Encoding.UTF8.GetBytes(sort));

        public DynamoKey ClientKey(string sort) => new(Key) { Sort = sort };

        public void Write(SimNode node, IEnumerable<Mutation> mutations) =>
            Cluster.Finish(node.Engine!.WriteAsync([.. mutations]));

        public void Store(string sort, VersionSet set, IEnumerable<SimNode> nodes)
        {
            foreach (var node in nodes) Write(node, [new MergeIn(new(Item(sort)), set, ConflictMode.Siblings)]);
        }

        public List<string> Query(bool descending, int pageSize, Action? betweenPages = null, RequestSettings? settings = null)
        {
            var (query, sorts) = (new DynamoQuery(Key) { Descending = descending, Limit = pageSize }, new List<string>());
            for (var token = ""; token is not null; betweenPages?.Invoke())
            {
                (var items, token) = Cluster.Run(Client.QueryPageAsync(query, token, settings), Limit);
                Assert.InRange(items.Count, 0, pageSize);
                sorts.AddRange(items.Select(item => $"{item.Sort}"));
            }
            return sorts;
        }
    }
}
