using Dynamo.Client;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Core.Versioning;
using Dynamo.Simulation.Tests.World;
using static Dynamo.Simulation.Tests.Feeds.FeedStage;

namespace Dynamo.Simulation.Tests.Feeds;

/// <summary>Like <see cref="Mutations.RuleTests"/>: the consumer is right with each rule, and silently wrong without it.</summary>
public sealed class FeedRuleTests
{
    private static readonly VersionSet V = Value("v", store: 1);

    [Theory]
    [InlineData(WireMutation.None, true)]
    [InlineData(WireMutation.SourcesNotRead, false)]
    public void A_write_that_only_the_listing_member_holds_is_delivered(WireMutation rule, bool isDelivered) => Run(s =>
    {
        (s.Cluster.World.Mutation, s.Cluster.World.StallsRepair) = (rule, true);
        s.Store(s.Nodes[2], "k", V);
        s.CatchUp();
        // A majority holds the write now, and its second member fails before the consumer returns.
        s.Store(s.Nodes[1], "k", V);
        s.Cluster.Kill(s.Nodes[1], losesTail: false);
        s.CatchUp();
        Assert.Equal(isDelivered, s.Copy.ContainsKey("k"));
    });

    [Theory]
    [InlineData(WireMutation.None, true)]
    [InlineData(WireMutation.RefillsNotListed, false)]
    [InlineData(WireMutation.IndexesKeepTheirIds, false)]
    public void A_refilled_member_lists_the_write_that_it_had_lost(WireMutation rule, bool isDelivered) => Run(s =>
    {
        var (holder, wiped, third) = (s.Nodes[0], s.Nodes[1], s.Nodes[2]);
        foreach (var key in Keys(40, "old")) s.Store(wiped, key, V);
        s.CatchUp();
        s.Cluster.World.Mutation = rule;
        foreach (var node in s.Nodes) s.Store(node, "k", V);
        s.Wipe(wiped);
        s.Await(() => wiped.Engine!.Gaps.IsEmpty);
        // The new store passes the consumer's position in the old one, and the third member never had the write.
        foreach (var key in Keys(80, "new")) s.Store(wiped, key, V);
        s.Cluster.World.StallsRepair = true;
        s.Wait(2);
        s.Cluster.Finish(third.Engine!.WriteAsync([new DropIf(new(StorageKey.Of("k")), V)]));
        s.Cluster.Kill(holder, losesTail: false);
        s.CatchUp();
        Assert.Equal(isDelivered, s.Copy.ContainsKey("k"));
    });

    [Theory]
    [InlineData(WireMutation.None, false)]
    [InlineData(WireMutation.GapsCountInRounds, true)]
    public void A_member_with_gaps_makes_no_consumer_caught_up(WireMutation rule, bool isCaughtUp) => Run(s =>
    {
        s.CatchUp();
        (s.Cluster.World.Mutation, s.Cluster.World.StallsRepair) = (rule, true);
        foreach (var node in s.Nodes[..2]) s.Store(node, "k", V);
        s.Cluster.Kill(s.Nodes[0], losesTail: false);
        s.Wipe(s.Nodes[1]);
        s.Wait(10);
        Assert.Equal(isCaughtUp ? null : typeof(DynamoQuorumException), Xunit.Record.Exception(() => s.CatchUp())?.GetType());
        Assert.Empty(s.Copy);
    });

    [Theory]
    [InlineData(WireMutation.None, true)]
    [InlineData(WireMutation.PeersRetainNothing, false)]
    public void A_delete_that_one_primary_held_for_a_whole_retention_is_delivered(WireMutation rule, bool isDelivered) => Run(
        s =>
        {
            s.Cluster.World.Mutation = rule;
            foreach (var node in s.Nodes) s.Store(node, "k", V);
            s.CatchUp();
            var first = s.PrimariesOf("k")[0];
            foreach (var other in s.Nodes.Where(node => node != first).Select(node => node.Id.Name).Append("consumer"))
                s.Cluster.World.Network.Cut(first.Id.Name, other);
            s.Store(first, "k", VersionSet.Of(new Write(V.Clock, default, true, 0, 0), new(new(new StoreId(2), 1), 1)));
            for (var visit = 0; visit < 3; visit++)
            {
                s.Wait(15);
                s.CatchUp();
            }
            s.Cluster.World.Network.Heal();
            s.Wait(25);
            s.CatchUp();
            Assert.Equal(isDelivered, !s.Copy.ContainsKey("k"));
        },
        retention: 40);
}
