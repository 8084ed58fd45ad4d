using Dynamo.Client;
using Dynamo.Client.Paging;
using Dynamo.Protocol;
using Dynamo.Simulation.Tests.World;

namespace Dynamo.Simulation.Tests.Requests;

/// <summary>Pages of reads and writes give what single requests give.</summary>
public sealed class PageTests
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(5);
    private static readonly DynamoKey[] Items = [.. Enumerable.Range(0, 40).Select(i => new DynamoKey("c") { Sort = $"{i:00}" })];

    [Theory]
    [InlineData(1, 3)]
    [InlineData(2, 3)]
    [InlineData(3, 5)]
    public void Queries_listings_and_batches_agree_with_a_model_and_with_gets(int seed, int nodes) => Run(seed, nodes, s =>
    {
        var (random, model) = (new Random(seed), Items.ToDictionary(key => key, _ => new List<byte[]>()));
        for (var round = 0; round < 12; round++)
        {
            foreach (var key in random.GetItems(Items, 12)) Change(s, key, model[key], random);
            s.Cluster.World.RunFor(TimeSpan.FromSeconds(2));
            var gets = Items.ToDictionary(key => key, key => s.Await(s.Client.GetAsync(key)));
            Assert.All(Items, key => Assert.Equal(model[key].Select(Hash).Order(), gets[key].Values.Select(v => Hash(v.ToArray())).Order()));

            Assert.Equal(Items.Select(key => Show(gets[key])), s.Await(s.Client.GetBatchAsync(Items)).Select(Show));
            var found = Items.Where(key => gets[key].IsFound).OrderBy(key => key.ToStorageKey().Token).ToArray();
            Assert.Equal(found, s.List(ListContent.Keys, max: random.Next(1, 30)).Select(listed => listed.Key));
            var records = s.List(ListContent.Records, max: random.Next(1, 30));
            Assert.Equal(found, records.Select(listed => listed.Key));
            Assert.Contains(records, listed => listed.Record is not null);
            Assert.All(records, listed => Assert.Equal(Show(gets[listed.Key]), Show(listed.Record ?? gets[listed.Key])));
            foreach (var descending in new[] { false, true })
            {
                var first = random.Next(20);
                var query = new DynamoQuery("c") { From = Items[first].Sort, Descending = descending, Limit = random.Next(1, 30) };
                var live = Items[first..].Where(key => gets[key].IsFound).Select(key => (key, Show(gets[key])));
                Assert.Equal(descending ? live.Reverse() : live, s.Query(query).Select(item => (item.Key, Show(item.Result))));
            }
        }
        Assert.Contains(s.Arrived, message => message is ProofVerdicts proofs && proofs.Verdicts.Contains(ProofVerdict.Equal));
        Assert.Contains(s.Requests, request => request is GetPageRequest);
    });

    [Fact]
    public void A_listing_of_items_leaves_out_plain_keys() => Run(1, 3, s =>
    {
        s.WriteAll(Items.Append("c").Append("d").Select(key => BulkWrite.Overwrite(key, new byte[1])));

        Assert.Equal(Items.ToHashSet(), [.. s.List(ListContent.Items, max: 7).Select(listed => listed.Key)]);
    });

    [Theory]
    [Trait("Level", "Soak")]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2)]
    public void A_listing_shows_nothing_that_only_a_stale_replica_holds(int stale) => Run(1, 3, s =>
    {
        s.Cluster.World.StallsRepair = true;
        s.WriteAll(Items[..20].Select(key => BulkWrite.Overwrite(key, new byte[1])));
        var node = s.Cluster.PrimariesOf(Items[0].ToStorageKey())[stale];
        s.Cluster.Kill(node, losesTail: false);
        s.Cluster.World.RunFor(TimeSpan.FromSeconds(20));
        s.WriteAll(Items.Select((key, i) => i < 10 ? BulkWrite.Remove(key) : BulkWrite.Overwrite(key, new byte[2])));
        s.Cluster.Start(node);
        s.Cluster.World.RunFor(TimeSpan.FromSeconds(20));

        var records = s.List(ListContent.Records, max: 1000);

        Assert.Equal(Items[10..].ToHashSet(), [.. records.Select(listed => listed.Key)]);
        Assert.DoesNotContain(records, listed => listed.Record?.Values[0].Length == 1);
    });

    [Fact]
    public void A_page_gives_each_write_its_own_ttl_and_content_type() => Run(1, 3, s =>
    {
        RequestSettings?[] settings = [null, new() { Ttl = TimeSpan.FromHours(1) }, new() { ContentType = "text/plain" }];

        s.WriteAll(Items.Select((key, i) => BulkWrite.Overwrite(key, new byte[i], settings[i % 3])));

        Assert.DoesNotContain(s.Requests, request => request is PutRequest);
        Assert.Equal(
            Items.Select((_, i) => (i, i % 3 == 1, i % 3 == 2 ? "text/plain" : null)),
            s.Query(new("c")).Select(item =>
                (item.Result.Values.Single().Length, item.Result.Metadata[0].Ttl is not null, item.Result.Metadata[0].ContentType)));
    });

    [Fact]
    public void A_stream_may_reuse_its_buffer() => Run(1, 3, s =>
    {
        var buffer = new byte[1];

        s.WriteAll(Items.Select((key, i) =>
        {
            buffer[0] = (byte)i;
            return BulkWrite.Overwrite(key, buffer);
        }));

        Assert.Equal(Items.Select((_, i) => (byte)i), s.Query(new("c")).Select(item => item.Result.Values[0].Span[0]));
    });

    [Fact]
    public void A_bad_write_fails_alone_and_callbacks_keep_the_order_of_the_stream() => Run(1, 3, s =>
    {
        var (writes, events) = (Items.Select((key, i) => BulkWrite.Overwrite(key, new byte[i == 7 ? 2 << 20 : 1])), new List<long>());

        s.WriteAll(writes, new() { OnProgress = done => events.Add(done.Written), OnFailure = (_, _) => events.Add(-1) });

        Assert.Equal([1, 2, 3, 4, 5, 6, 7, -1], events[..8]);
        Assert.Equal(Items.Except([Items[7]]), s.Query(new("c")).Select(item => item.Key));
    });

    [Fact]
    public void Without_a_callback_a_rejection_stores_all_before_it_and_nothing_after_it() => Run(1, 3, s =>
    {
        var writes = Items.Select((key, i) => BulkWrite.Overwrite(key, new byte[i == 7 ? 2 << 20 : 1]));

        Assert.Throws<DynamoBadRequestException>(() => s.WriteAll(writes));

        Assert.Equal(Items[..7], s.Query(new("c")).Select(item => item.Key));
    });

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2)]
    public void A_node_that_dies_with_a_page_loses_no_write(int victim) => Run(1, 5, s =>
    {
        var node = s.Cluster.PrimariesOf(Items[0].ToStorageKey())[victim];
        s.Cluster.World.Arrived += (_, message) =>
        {
            if (message is WriteBatch && node.Process.IsAlive) s.Cluster.World.At(TimeSpan.Zero, node.Process, Kill);
        };

        s.WriteAll(Items.Select((key, i) => BulkWrite.Overwrite(key, new byte[i])));

        Assert.False(node.Process.IsAlive);
        Assert.Equal(Items.Select((_, i) => i), Items.Select(key => s.Await(s.Client.GetAsync(key)).Values[0].Length));

        void Kill()
        {
            if (node.Process.IsAlive) s.Cluster.Kill(node, losesTail: true);
        }
    });

    [Fact]
    public void A_range_delete_takes_pages_and_reaches_the_third_replica() => Run(1, 3, s =>
    {
        s.Cluster.World.StallsRepair = true;
        s.WriteAll(Items.Select(key => BulkWrite.Overwrite(key, new byte[1])));

        Assert.Equal(30, s.Await(s.Client.DeleteItemsAsync(new("c") { From = "10" })));

        Assert.DoesNotContain(s.Requests, request => request is PutRequest);
        Assert.All(s.Cluster.Nodes, node => Assert.Equal((40, 30), (node.Engine!.Figures.Keys, node.Engine.Tombstones)));
    });

    private static void Change(Stage s, DynamoKey key, List<byte[]> siblings, Random random)
    {
        var value = new byte[random.Next(12) == 0 ? random.Next(300_000) : random.Next(40)];
        random.NextBytes(value);
        var step = random.Next(6);
        var settings = new RequestSettings
        {
            ContentType = random.Next(2) == 0 ? "text/plain" : null,
            Ttl = step == 2 ? TimeSpan.FromSeconds(1) : random.Next(4) == 0 ? TimeSpan.FromDays(1) : null,
        };
        var isBlind = step == 0 && siblings.Count < 3;
        if (isBlind) s.Await(s.Client.PutAsync(key, value, DynamoContext.None, settings));
        else if (step == 1) s.Await(s.Client.RemoveAsync(key));
        else s.Await(s.Client.OverwriteAsync(key, value, settings));
        if (!isBlind) siblings.Clear();
        if (step is not (1 or 2)) siblings.Add(value);
    }

    private static string Hash(byte[] value) => Convert.ToHexString(System.Security.Cryptography.SHA256.HashData(value));

    private static string Show(GetResult got) => $"{got.Context} " + string.Join(
        ' ', got.Values.Zip(got.Metadata, (value, of) => $"{Hash(value.ToArray())} {of.ContentType} {of.Ttl is null}"));

    private static void Run(int seed, int nodes, Action<Stage> test) => OwnThread.Run(() =>
    {
        using var cluster = new SimCluster(new SimWorld(seed), new SimOptions(Nodes: nodes));
        var stage = new Stage(cluster, cluster.Client("c1", resendsPuts: false));
        cluster.World.RunFor(TimeSpan.FromSeconds(10));
        stage.Await(stage.Client.GetAsync("warm"));
        cluster.World.Arrived += (_, message) => stage.Arrived.Add(message);
        test(stage);
    });

    private sealed record Stage(SimCluster Cluster, DynamoClient Client)
    {
        public List<object> Arrived { get; } = [];

        public IEnumerable<ClientRequest> Requests => Arrived.OfType<ClientBatch>().SelectMany(batch => batch.Requests);

        public T Await<T>(Task<T> task) => Cluster.Run(task, Limit);

        public void WriteAll(IEnumerable<BulkWrite> writes, BulkOptions? options = null) =>
            Await(Client.WriteAllAsync(writes.ToAsyncEnumerable(), options));

        /// <summary>Lists the partition of the items, because the others would only cost time.</summary>
        public List<(DynamoKey Key, GetResult? Record)> List(ListContent content, int max)
        {
            var all = new List<(DynamoKey, GetResult?)>();
            var read = Client.PartitionReaderOf("default", default, RequestSettings.Default, content, max);
            var (first, last) = Client.Ring.Tokens(Client.Ring.PartitionOf(Items[0].ToStorageKey().Token));
            for (var token = ListToken.Of(new(first, null)); token is not null && ListToken.PlaceOf(token).From.Value <= last.Value;)
            {
                var page = Await(read(token));
                all.AddRange(page.Keys.Select((key, i) => (key, page.Records.ElementAtOrDefault(i))));
                token = page.Next;
            }
            return all;
        }

        public List<DynamoItem> Query(DynamoQuery query)
        {
            var all = new List<DynamoItem>();
            for (var token = ""; token is not null;)
            {
                (var items, token) = Await(Client.QueryPageAsync(query, token));
                all.AddRange(items);
            }
            return all;
        }
    }
}
