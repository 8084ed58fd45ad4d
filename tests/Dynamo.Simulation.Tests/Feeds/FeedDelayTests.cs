using Dynamo.Client;
using Dynamo.Core.Ring;
using Dynamo.Protocol;
using Dynamo.Simulation.Tests.World;
using static Dynamo.Simulation.Tests.Feeds.FeedStage;

namespace Dynamo.Simulation.Tests.Feeds;

/// <summary>No member, key or slow link holds up the data that can be delivered.</summary>
public sealed class FeedDelayTests
{
    [Fact]
    public void A_member_that_crashes_during_a_read_does_not_cost_the_whole_timeout() => Run(s =>
    {
        s.Put(Keys(50));
        s.Settings = new(Timeout: TimeSpan.FromSeconds(45));
        SimNode? crashed = null;
        s.Cluster.World.Arrived += (process, message) =>
        {
            if (message is not FeedRead || crashed is not null) return;
            crashed = s.Nodes.Single(node => node.Process == process);
            s.Cluster.World.At(TimeSpan.Zero, () => s.Cluster.Kill(crashed, losesTail: false));
        };
        var began = s.Cluster.World.Now;
        Assert.Equal(Keys(50), s.CatchUp().Order());
        Assert.InRange((s.Cluster.World.Now - began).TotalSeconds, 1, 6);
    });

    [Fact]
    public void A_dead_member_does_not_cost_the_whole_timeout_if_the_bucket_has_no_feed() => Run(s =>
    {
        s.SetFeed(null);
        s.Settings = new(Timeout: TimeSpan.FromSeconds(45));
        Assert.Throws<DynamoBadRequestException>(() => s.CatchUp());
        s.Wait(10);
        s.Cluster.Kill(s.Nodes[^1], losesTail: false);
        s.Wait(10);
        var began = s.Cluster.World.Now;
        Assert.Throws<DynamoBadRequestException>(() => s.CatchUp());
        // The lower bound shows that the consumer has asked the dead member.
        Assert.InRange((s.Cluster.World.Now - began).TotalSeconds, 1, 6);
    });

    [Fact]
    public void A_key_that_cannot_be_settled_delays_no_other_key_and_is_not_skipped() => Run(s =>
    {
        s.CatchUp();
        s.Cluster.World.StallsRepair = true;
        // No majority can take the write-back of these keys, and every member lists one of them first.
        foreach (var node in s.Nodes) s.Store(node, $"only-{node.Id}", Value("v", store: 1));
        s.Put(Keys(1100));
        foreach (var node in s.Nodes) node.Disk.IsFull = true;
        Assert.Throws<DynamoQuorumException>(() => s.CatchUp());
        Assert.Equal(Keys(1100), s.Copy.Keys);

        foreach (var node in s.Nodes) node.Disk.IsFull = false;
        s.Wait(5);
        s.CatchUp();
        Assert.Equal(1103, s.Copy.Count);
    });

    [Theory]
    [InlineData(WireMutation.None, true)]
    [InlineData(WireMutation.SlowTransfersUnseen, false)]
    public void Feeds_queries_and_listings_progress_at_128_kbit(WireMutation rule, bool progresses) => Run(s =>
    {
        // One value alone takes longer than Akka.Remote waits for a heartbeat.
        foreach (var (index, sort) in Keys(100, new string('s', 900)).Index())
            s.Cluster.Finish(s.Client.OverwriteAsync(new DynamoKey("c") { Sort = sort }, new byte[index == 50 ? 500_000 : 100]));
        s.Cluster.World.Mutation = rule;
        s.Cluster.World.Network.Process("consumer").Bandwidth = 16_000;
        Func<int>[] reads =
        [
            () => s.Cluster.Run(s.Consumer.ListAsync(StorageKey.DefaultBucket).CountAsync().AsTask(), Limit),
            () => s.Cluster.Run(s.Consumer.QueryAsync(new("c")).CountAsync().AsTask(), Limit),
            () => s.CatchUp().Count,
        ];
        foreach (var read in reads)
        {
            if (progresses) Assert.Equal(100, read());
            else Assert.ThrowsAny<DynamoException>(() => read());
        }
    });
}
