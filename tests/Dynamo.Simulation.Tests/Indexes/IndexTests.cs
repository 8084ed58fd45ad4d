using System.Text;
using Dynamo.Client;
using Dynamo.Client.Indexes;
using Dynamo.Client.Typed;
using Dynamo.Core.Buckets;
using Dynamo.Protocol;
using Dynamo.Simulation.Tests.Feeds;
using static Dynamo.Simulation.Tests.Feeds.FeedStage;

namespace Dynamo.Simulation.Tests.Indexes;

/// <summary>A value is a list of terms, each with an optional sort key: "red,blue:7". The value "?" cannot be indexed.</summary>
public sealed class IndexTests
{
    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public void Existing_keys_and_items_are_found_and_a_former_term_finds_nothing_at_once(int nodes) => Run(
        s =>
        {
            var (index, longKey, longTerm) = (IndexOf(s.Consumer), new string('k', 1024), new string('t', 5000));
            var single = BucketOptions.Default with { Quorum = new QuorumRules(1, 1, 1) };
            if (nodes == 1) s.Cluster.Finish(s.Admin.SetBucketAsync(s.Contact, Bucket, single, FeedStage.Timeout));
            s.Wait(5);
            s.Put(["a"], "red,blue,red");
            s.Put([longKey], longTerm);
            s.Cluster.Finish(s.Client.OverwriteAsync(new DynamoKey("c d") { Sort = "! 1" }, "red:1"u8.ToArray()));
            Assert.Equal("no-feed", Assert.Throws<DynamoBadRequestException>(() => s.Cluster.Finish(index.CatchUpAsync())).Code);
            s.SetFeed(60);
            s.Cluster.Finish(index.CatchUpAsync());
            Assert.Equal(["a", "c d! 1"], Find(s, index, "red"));
            Assert.Equal([longKey], Find(s, index, longTerm));

            s.Put(["a"], "green");
            Assert.Empty(Find(s, index, "blue"));
            s.Wait(1);
            Assert.Equal(new IndexSweep(Kept: 2, Deleted: 1), s.Cluster.Run(index.SweepAsync(), Limit));
        },
        nodes, retention: 0);

    [Fact]
    public void Ranges_and_pages_equal_those_of_a_sorted_list() => Run(s =>
    {
        string[] sorts = ["", "a", "a\0", "a ", "a b", "a!", "aa", "b"];
        foreach (var sort in sorts) s.Put([$"k{sort}"], $"t:{sort}");
        var (index, random) = (IndexOf(s.Consumer), new Random(1));
        s.Cluster.Finish(index.CatchUpAsync());
        for (var i = 0; i < 150; i++)
        {
            var (low, flags, prefix) = (random.Next(sorts.Length), random.Next(8), random.GetItems(["", "", "a", "a "], 1)[0]);
            var (high, isAbove, isBelow, isDescending) = (random.Next(low, sorts.Length), (flags & 1) > 0, (flags & 2) > 0, flags > 3);
            var expected = sorts.Where((sort, at) => at >= low + (isAbove ? 1 : 0) && at <= high - (isBelow ? 1 : 0)
                && sort.StartsWith(prefix, StringComparison.Ordinal)).Select(sort => $"k{sort}");
            var paged = new List<string>();
            for (var token = ""; token is not null;)
            {
                (var matches, token) = s.Cluster.Run(index.FindPageAsync("t", Select, token), Limit);
                paged.AddRange(matches.Select(match => match.Key));
            }
            Assert.Equal(isDescending ? expected.Reverse() : expected, paged, StringComparer.Ordinal);
            Assert.Equal(paged.Take(2), Find(s, index, "t", Select), StringComparer.Ordinal);

            DynamoQuery Select(DynamoQuery all)
            {
                all = isAbove ? all with { Above = sorts[low] } : all with { From = sorts[low] };
                all = isBelow ? all with { Below = sorts[high] } : all with { To = sorts[high] };
                return all with { Prefix = prefix, Descending = isDescending, Limit = 2 };
            }
        }
    });

    [Fact]
    public void A_late_delete_spares_an_entry_that_matches_again() => Run(s =>
    {
        var (index, sweeper) = (IndexOf(s.Client), s.Cluster.World.Network.Process("consumer"));
        s.Put(["k"], "red");
        s.Cluster.Finish(index.CatchUpAsync());
        s.Put(["k"], "blue");
        s.Cluster.World.Arrived += (process, message) =>
        {
            if (message is FeedStates && process == sweeper) sweeper.Pause();
        };
        var sweep = IndexOf(s.Consumer).SweepAsync();
        s.Await(() => sweeper.IsPaused);
        s.Put(["k"], "red");
        s.Cluster.Finish(index.CatchUpAsync());
        sweeper.Resume();
        Assert.Equal(1, s.Cluster.Run(sweep, Limit).Deleted);
        Assert.Equal(["k"], Find(s, index, "red"));
    });

    [Fact]
    public void A_value_that_cannot_be_indexed_stops_nothing_and_siblings_are_not_hidden() => Run(s =>
    {
        var index = IndexOf(s.Consumer);
        s.Put(["bad", "twins"], "red");
        s.Cluster.Finish(index.CatchUpAsync());
        s.Put(["bad"], "?");
        s.Put(["long"], $"red:{new string('s', 513)}");
        s.Cluster.Finish(s.Client.PutAsync("twins", "blue"u8.ToArray(), DynamoContext.None));
        s.Cluster.Finish(index.CatchUpAsync());
        Assert.Equal(["twins"], Find(s, index, "red"));
        Assert.IsType<DynamoConflictException>(s.Cluster.Run(index.FindPageAsync("blue"), Limit).Matches.Single().Error);
        Assert.Equal(new IndexSweep(Kept: 3, Deleted: 0), s.Cluster.Run(index.SweepAsync(), Limit));
    });

    [Fact]
    public void A_running_index_reports_its_lag_rebuilds_and_sweeps() => Run(s =>
    {
        var index = IndexOf(s.Consumer);
        using var stop = new CancellationTokenSource();
        var running = index.RunAsync(stop.Token);
        s.Put(["k"], "red");
        s.Wait(1);
        Assert.Equal(["k"], Find(s, index, "red"));
        s.SetFeed(null);
        s.Put(["k"], "blue");
        s.Wait(20);
        Assert.InRange(index.Lag!.Value.TotalSeconds, 15, 25);
        s.SetFeed(60);
        s.Wait(5);
        Assert.InRange(index.Lag.Value.TotalSeconds, 0, 5);
        Assert.Equal(new IndexSweep(Kept: 1, Deleted: 0), s.Cluster.Run(index.SweepAsync(), Limit));
        Assert.Equal(["k"], Find(s, index, "blue"));
        stop.Cancel();
        s.Await(() => running.IsCanceled);
        Assert.Null(index.Lag);
    });

    [Fact]
    public void Versions_run_side_by_side_and_are_dropped_alone() => Run(s =>
    {
        var old = IndexOf(s.Client);
        var next = s.Client.Bucket(Bucket, DynamoCodec.Text).Index("tags", value => [value.ToUpperInvariant()], new() { Version = 10 });
        s.Put(["k"], "red");
        s.Cluster.Finish(Task.WhenAll(old.CatchUpAsync(), next.CatchUpAsync()));
        s.Cluster.Finish(next.SweepAsync());
        Assert.Equal(["k"], Find(s, old, "red"));
        s.Cluster.Finish(old.DropAsync());
        Assert.Empty(Find(s, old, "red"));
        Assert.Equal(["k"], Find(s, next, "RED"));
        s.Cluster.Finish(old.CatchUpAsync());
        Assert.Equal(["k"], Find(s, old, "red"));
    });

    [Fact]
    public void Entries_have_the_documented_layout_no_TTL_and_need_siblings() => Run(s =>
    {
        var (index, entries) = (IndexOf(s.Client), $"indexes.{s.Client.Datacenter}");
        SetOptions(BucketOptions.Default with { TtlMs = 1000 });
        s.Put(["c17"], "red:7");
        s.Cluster.Finish(index.CatchUpAsync());
        s.Wait(5);
        var entry = new DynamoKey("default tags 1 b1f51a511f1da0cd348b8f8598db32e6", entries)
        { Sort = "7 3c44f43ed3a9baa9a1780533ae5bc504" };
        Assert.Equal("c17", Encoding.UTF8.GetString(s.Cluster.Run(s.Client.GetAsync(entry), Limit).Values.Single().Span));

        SetOptions(BucketOptions.Default with { Conflicts = ConflictMode.LastWriteWins });
        var error = Assert.Throws<DynamoBadRequestException>(() => Find(s, index, "red"));
        Assert.Contains("--conflicts siblings", error.Message, StringComparison.Ordinal);

        void SetOptions(BucketOptions options)
        {
            s.Cluster.Finish(s.Admin.SetBucketAsync(s.Contact, entries, options, FeedStage.Timeout));
            s.Wait(3);
        }
    });

    private static DynamoIndex<string> IndexOf(DynamoClient client) => client.Bucket(Bucket, DynamoCodec.Text).Index(
        "tags",
        value => value == "?" ? throw new FormatException("no terms")
            : value.Split(',').Select(term => term.Split(':') is [var text, var sort] ? new IndexTerm(text, sort) : term),
        new() { SweepInterval = TimeSpan.FromSeconds(5) });

    private static string[] Find(FeedStage s, DynamoIndex<string> index, string term, Func<DynamoQuery, DynamoQuery>? select = null) =>
        s.Cluster.Run(index.FindAsync(term, select).Select(match => $"{match.Key}{match.Sort}").ToArrayAsync().AsTask(), Limit);
}
