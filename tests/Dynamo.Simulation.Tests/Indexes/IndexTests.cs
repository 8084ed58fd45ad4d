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
    public void A_record_that_cannot_be_indexed_fails_lookups_until_it_is_repaired_or_deleted() => Run(s =>
    {
        var index = IndexOf(s.Consumer);
        s.Put(["good"], "red,unreadable");
        s.Put(["throws"], "?");
        AssertRefused("throws");
        s.Put(["throws"], "red");
        s.Put(["long"], $"red:{new string('s', 513)}");
        AssertRefused("long");
        s.Cluster.Finish(s.Client.RemoveAsync("long"));
        s.Cluster.Finish(s.Client.OverwriteAsync("binary", new byte[] { 0xff }));
        AssertRefused("binary");
        s.Cluster.Finish(s.Client.RemoveAsync("binary"));
        s.Wait(1);

        Assert.Equal(["good", "throws"], Find(s, index, "red").Order(StringComparer.Ordinal));
        Assert.Equal(["good"], Find(s, index, "unreadable"));

        void AssertRefused(string key)
        {
            s.Cluster.Finish(index.CatchUpAsync());
            s.Cluster.Finish(index.SweepAsync());
            // A lookup of another instance knows only what is stored.
            var refusal = Assert.Throws<DynamoFormatException>(() => Find(s, IndexOf(s.Client), "red"));
            Assert.Contains(key, refusal.Message, StringComparison.Ordinal);
        }
    });

    [Fact]
    public void A_lookup_that_allows_stale_results_is_marked_while_a_record_cannot_be_indexed() => Run(s =>
    {
        var index = IndexOf(s.Consumer, allowsStale: true);
        s.Put(["bad", "good"], "red");
        s.Cluster.Finish(index.CatchUpAsync());
        Assert.False(s.Cluster.Run(index.FindPageAsync("red"), Limit).MayBeStale);
        s.Put(["bad"], "?");
        s.Cluster.Finish(index.CatchUpAsync());

        var page = s.Cluster.Run(index.FindPageAsync("red"), Limit);

        Assert.True(page.MayBeStale);
        Assert.Equal("good", page.Matches.Single(match => match.MayBeStale).Key);
        // The unreadable record keeps its former entry, and has one that marks it.
        Assert.Equal(new IndexSweep(Kept: 3, Deleted: 0), s.Cluster.Run(index.SweepAsync(), Limit));
    });

    [Fact]
    public void Unresolved_siblings_are_not_hidden() => Run(s =>
    {
        var index = IndexOf(s.Consumer);
        s.Put(["twins"], "red");
        s.Cluster.Finish(index.CatchUpAsync());
        s.Cluster.Finish(s.Client.PutAsync("twins", "blue"u8.ToArray(), DynamoContext.None));
        s.Cluster.Finish(index.CatchUpAsync());
        Assert.Equal(["twins"], Find(s, index, "red"));
        Assert.IsType<DynamoConflictException>(s.Cluster.Run(index.FindPageAsync("blue"), Limit).Matches.Single().Error);
        Assert.Equal(new IndexSweep(Kept: 2, Deleted: 0), s.Cluster.Run(index.SweepAsync(), Limit));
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
        AssertIncomplete("new or was dropped", () => Find(s, old, "red"));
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

    [Fact]
    public void A_lookup_waits_for_the_first_build_and_otherwise_names_the_cause() => Run(
        s =>
        {
            var index = IndexOf(s.Client);
            s.Put(Keys(300), "red");
            AssertIncomplete("has no feed", () => Find(s, index, "red"));
            s.SetFeed(60);
            AssertIncomplete("RunAsync", () => Find(s, index, "red"));

            var (builder, building) = (s.Cluster.World.Network.Process("consumer"), IndexOf(s.Consumer).CatchUpAsync());
            while (s.Cluster.Run(index.StatusAsync(), Limit).KeysRead == 0) Assert.False(building.IsCompleted);
            builder.Pause();
            AssertIncomplete("keys so far", () => Find(s, index, "red"));
            _ = index.RunAsync(default);
            Assert.Equal(300, Find(s, index, "red").Length);
        },
        retention: 0);

    [Fact]
    public void A_follower_deletes_the_entries_that_records_lose() => Run(s =>
    {
        var index = IndexOf(s.Consumer);
        foreach (var state in (string[])["open", "done"])
        {
            s.Put(Keys(50), state);
            s.Cluster.Finish(index.CatchUpAsync());
        }
        Assert.Equal(new IndexSweep(Kept: 50, Deleted: 0), s.Cluster.Run(index.SweepAsync(), Limit));
    });

    [Fact]
    public void Concurrent_lookups_disprove_each_dead_entry_once() => Run(s =>
    {
        var (index, reads) = (IndexOf(s.Consumer), 0);
        s.Put(Keys(205), "open");
        s.Cluster.Finish(index.CatchUpAsync());
        s.Put(Keys(200), "done");
        s.Cluster.World.Arrived += (_, message) => reads += (message as FeedRead)?.Keys.Length ?? 0;

        var lookups = Enumerable.Range(0, 8).Select(_ => index.FindAsync("open").CountAsync().AsTask());

        Assert.All(s.Cluster.Run(Task.WhenAll(lookups), Limit), found => Assert.Equal(5, found));
        Assert.InRange(reads, 200, 200 + (8 * 5));
    });

    internal static void AssertIncomplete(string cause, Action lookup)
    {
        var error = Assert.Throws<DynamoUnavailableException>(lookup);
        Assert.Equal("index-not-ready", error.Code);
        Assert.Contains(cause, error.Message, StringComparison.Ordinal);
    }

    private static DynamoIndex<string> IndexOf(DynamoClient client, bool allowsStale = false) =>
        client.Bucket(Bucket, DynamoCodec.Text).Index(
            "tags",
            value => value == "?" ? throw new FormatException("no terms")
                : value.Split(',').Select(term => term.Split(':') is [var text, var sort] ? new IndexTerm(text, sort) : term),
            new() { SweepInterval = TimeSpan.FromSeconds(5), AllowStale = allowsStale });

    private static string[] Find(FeedStage s, DynamoIndex<string> index, string term, Func<DynamoQuery, DynamoQuery>? select = null) =>
        s.Cluster.Run(index.FindAsync(term, select).Select(match => $"{match.Key}{match.Sort}").ToArrayAsync().AsTask(), Limit);
}
