using Dynamo.Client;
using Dynamo.Client.Indexes;
using Dynamo.Client.Typed;
using Dynamo.Core.Buckets;
using Dynamo.Core.Errors;
using Dynamo.Core.Indexes;
using Dynamo.Simulation.Tests.Feeds;
using static Dynamo.Simulation.Tests.Feeds.FeedStage;

namespace Dynamo.Simulation.Tests.Indexes;

/// <summary>Lookups in an index that has not been caught up for more than 30 seconds.</summary>
public sealed class BehindTests
{
    private const int SecondsUntilBehind = BehindCourse.SecondsUntilBehind;

    [Fact]
    public void A_lookup_first_catches_up() => Run(s =>
    {
        var index = new IndexStage(s, isDeclared: false);
        index.Put("a", 1);
        index.CatchUp();
        Assert.Equal("a", index.Find());
        index.Put("b", 2);
        s.Wait(SecondsUntilBehind);

        Assert.Equal("a b", index.Find());
        Assert.Equal(IndexState.Current, index.State);
    });

    [Fact]
    public void A_lookup_that_allows_stale_results_marks_them_only_while_the_index_is_behind() => Run(s =>
    {
        var index = s.Consumer.Bucket(Bucket, DynamoCodec.Text).Index("text", text => [text], new() { AllowStale = true });
        s.Put(["a"], "tea");
        s.Cluster.Finish(index.CatchUpAsync());
        Assert.False(s.Cluster.Run(index.FindPageAsync("tea"), Limit).MayBeStale);
        s.Put(["b"], "tea");
        s.Wait(SecondsUntilBehind);

        var page = s.Cluster.Run(index.FindPageAsync("tea"), Limit);

        Assert.True(page is { MayBeStale: true, Matches: [{ Key: "a", MayBeStale: true }] });
        s.Cluster.Finish(index.CatchUpAsync());
        Assert.True(s.Cluster.Run(index.FindPageAsync("tea"), Limit) is { MayBeStale: false, Matches.Count: 2 });
    });

    [Fact]
    public void A_lookup_fails_while_the_index_cannot_catch_up() => Run(s =>
    {
        KeepOneCopy(s, Bucket);
        new IndexStage(s, isDeclared: true).CatchUp();
        var index = s.Consumer.DeclaredIndex(Bucket, IndexStage.Name);
        s.Cluster.Kill(s.Nodes[2], losesTail: false);
        s.Wait(SecondsUntilBehind);

        var error = Assert.Throws<DynamoUnavailableException>(() => s.Cluster.Finish(index.FindPageAsync("Oslo")));

        Assert.Equal(FailureCodes.IndexNotReady, error.Code);
        Assert.Contains("is behind", error.Message, StringComparison.Ordinal);
        Assert.True(s.Cluster.Run(index.FindPageAsync(new("Oslo") { AllowStale = true }), Limit).MayBeStale);
    });

    [Fact]
    public void A_state_that_cannot_be_read_fails_no_lookup() => Run(s =>
    {
        var site = s.Cluster.Run(s.Client.FirstSiteAsync(default).AsTask(), Limit);
        var entries = IndexBucket.Of(site.ClusterName);
        KeepOneCopy(s, entries);
        new IndexStage(s, isDeclared: true).CatchUp();
        s.Wait(5);
        var keys = s.Cluster.Run(s.Client.ListPageAsync(entries, default, ""), Limit).Keys;
        var cursor = keys.Single(key => IndexBucket.IsCursor(key.ToStorageKey()));
        var holder = s.Nodes.Single(node => !node.Engine!.Read(new(cursor.ToStorageKey())).Versions.IsEmpty);
        s.Cluster.Kill(holder, losesTail: false);
        s.Wait(SecondsUntilBehind);
        var index = s.Consumer.DeclaredIndex(Bucket, IndexStage.Name);

        var lookups = Keys(10).Select(term => s.Cluster.Run(DynamoResult.OfAsync(index.FindPageAsync(term)), Limit))
            .ToList();

        // The entries of some terms are on the dead node too.
        Assert.Contains(lookups, lookup => lookup.Value is { MayBeStale: true });
        Assert.DoesNotContain(lookups, lookup => lookup.Error?.Code == FailureCodes.IndexNotReady);
    });

    [Fact]
    public void A_failure_to_read_the_state_during_an_outage_does_not_outlast_it() => Run(s =>
    {
        var index = new IndexStage(s, isDeclared: false);
        index.CatchUp();
        s.Wait(10);
        foreach (var node in s.Nodes[1..]) node.Process.Pause();
        Assert.ThrowsAny<DynamoException>(() => index.Find());
        s.Wait(5);
        foreach (var node in s.Nodes[1..]) node.Process.Resume();
        s.Wait(10);
        index.Put("a", 1);
        s.Wait(SecondsUntilBehind);

        Assert.Equal("a", index.Find());
    });

    // The cursor of an idle index is saved every 15 seconds, and a restart may keep that save from advancing it.
    [Theory]
    [Trait("Level", "Soak")]
    [InlineData(4)]
    [InlineData(5)]
    public void A_rolling_restart_does_not_leave_an_idle_index_behind(int secondsUp) => Run(s =>
    {
        var index = new IndexStage(s, isDeclared: true);
        index.CatchUp();
        foreach (var node in s.Nodes.Concat(s.Nodes).Concat(s.Nodes))
        {
            s.Cluster.Stop(node, () => s.Cluster.World.At(TimeSpan.FromSeconds(2), () => s.Cluster.Start(node)));
            for (var second = 0; second < 3 + secondsUp; second++)
            {
                s.Wait(1);
                Assert.Equal(IndexState.Current, index.State);
            }
        }
    });

    private static void KeepOneCopy(FeedStage s, string bucket)
    {
        var options = BucketOptions.Default with { Quorum = new QuorumRules(1, 1, 1) };
        s.Cluster.Finish(s.Admin.SetBucketAsync(s.Contact, bucket, options, FeedStage.Timeout));
        s.Wait(30);
    }
}
