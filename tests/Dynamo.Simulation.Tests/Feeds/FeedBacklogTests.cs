using System.Globalization;
using Dynamo.Core.Buckets;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Core.Versioning;
using Dynamo.Protocol;
using static Dynamo.Simulation.Tests.Feeds.FeedStage;

namespace Dynamo.Simulation.Tests.Feeds;

/// <summary>A backlog of several pages, whose polls run ahead of their reads.</summary>
public sealed class FeedBacklogTests
{
    private static readonly string[] All = Keys((2 * FeedRead.MaxKeys) + 300);

    [Fact]
    public void With_one_reader_of_five_no_event_goes_back_and_none_is_lost() => Run(
        s =>
        {
            var options = BucketOptions.Default with { Quorum = new QuorumRules(5, 1, 3) };
            s.Cluster.Finish(s.Admin.SetBucketAsync(s.Contact, Bucket, options, FeedStage.Timeout));
            s.Wait(20);
            s.Cluster.World.StallsRepair = true;
            Fill(s, s.Nodes, Revision(1));
            // Two replicas list and hold only the former state.
            Fill(s, s.Nodes[..3], Revision(2));
            List<(string Key, int Revision)> events = [];

            s.Cluster.Finish(s.FollowAsync(new(Bucket) { UntilCaughtUp = true }, page => events.AddRange(page.Changes.Select(
                change => ($"{change.Key}", int.Parse(TextOf(change.Result), CultureInfo.InvariantCulture))))));

            Assert.Equal(All, events.Select(change => change.Key).Distinct().Order(StringComparer.Ordinal));
            Assert.All(events, change => Assert.Equal(2, change.Revision));
        },
        nodes: 5);

    [Fact]
    public void A_page_whose_read_fails_is_not_passed_by_the_poll_behind_it() => Run(s =>
    {
        s.Cluster.World.StallsRepair = true;
        var only = s.Nodes[0];
        Fill(s, [only], Revision(1));
        var hasFailed = false;
        s.Cluster.World.Arrived += (process, message) =>
        {
            if (message is not FeedRead || hasFailed) return;
            hasFailed = true;
            s.Cluster.World.At(TimeSpan.Zero, () => s.Cluster.Kill(only, losesTail: false));
            s.Cluster.World.At(TimeSpan.FromSeconds(1), () => s.Cluster.Start(only));
        };

        _ = s.FollowAsync(new(Bucket), _ => { });
        s.Wait(30);

        Assert.True(hasFailed);
        Assert.Equal(All, s.Copy.Keys);
    });

    private static VersionSet Revision(int number)
    {
        var seen = number == 1 ? VersionSet.Empty : Revision(number - 1);
        var write = new Write(seen.Clock, new[] { (byte)('0' + number) }, IsTombstone: false, WriteId: 0, TimestampMs: 0);
        return seen.Put(write, new(new(new StoreId(1), 1), number));
    }

    private static void Fill(FeedStage stage, World.SimNode[] nodes, VersionSet set)
    {
        foreach (var node in nodes)
        {
            var writes = All.Select(key => new MergeIn(new(StorageKey.Of(key)), set, ConflictMode.Siblings));
            stage.Cluster.Finish(node.Engine!.WriteAsync([.. writes]));
        }
    }
}
