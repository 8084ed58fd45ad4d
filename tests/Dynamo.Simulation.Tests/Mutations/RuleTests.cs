using Dynamo.Client;
using Dynamo.Core.Buckets;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;
using Dynamo.Simulation.Tests.World;

namespace Dynamo.Simulation.Tests.Mutations;

/// <summary>
/// Rules that only a rare course of events depends on, step by step: with the rule nothing is lost or missed, and with the rule broken on purpose something is.
/// </summary>
public sealed class RuleTests
{
    private const int Keys = 20;
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan AskTimeout = TimeSpan.FromSeconds(5);

    // Nothing else may bring a write to its owners meanwhile.
    private const string NoRepair = "dynamo { anti-entropy.interval = 60s, transfers.drop-delay = 1s }\n";

    [Theory]
    [InlineData(WireMutation.None, true)]
    [InlineData(WireMutation.FallbacksKeepNothing, false)]
    public void A_write_that_one_owner_and_a_fallback_took_survives_the_owners_disk(WireMutation rule, bool isKept)
    {
        using var cluster = Cluster(rule);
        var client = cluster.Client("c1", resendsPuts: false);
        var walk = WalkOf(cluster, "key");
        foreach (var away in walk[1..3]) cluster.Kill(away, losesTail: false);
        cluster.World.RunFor(TimeSpan.FromSeconds(5));
        // From now on the client knows that the owner answers, so that it is the owner that coordinates the put.
        cluster.Run(client.GetAsync("key"), Limit);
        cluster.World.RunFor(TimeSpan.FromSeconds(2));
        cluster.Run(client.PutAsync("key", "one"u8.ToArray(), DynamoContext.None), Limit);
        cluster.Kill(walk[0], losesTail: false);
        walk[0].Disk.Wipe();
        foreach (var back in walk[..3]) cluster.Start(back);
        cluster.World.RunFor(TimeSpan.FromSeconds(10));
        Assert.Equal(isKept, cluster.Run(client.GetAsync("key"), Limit).IsFound);
    }

    // The third owner took a write alone, while it was cut off. Then the bucket needs two owners only.
    [Theory]
    [InlineData(WireMutation.None, true)]
    [InlineData(WireMutation.HandOffsNotStored, false)]
    public void A_former_owner_keeps_the_only_copy_until_the_owners_have_it(WireMutation rule, bool isKept)
    {
        using var cluster = Cluster(rule);
        var client = cluster.Client("c1", resendsPuts: false);
        var former = WalkOf(cluster, "key")[2];
        foreach (var node in cluster.Nodes.Where(n => n != former))
        {
            cluster.World.Network.Cut(former.Id.Name, node.Id.Name);
            cluster.World.Network.Cut("c1", node.Id.Name);
        }
        cluster.World.RunFor(TimeSpan.FromSeconds(5));
        cluster.Run(client.PutAsync("key", "one"u8.ToArray(), DynamoContext.None, new RequestSettings(W: 1)), Limit);
        cluster.World.Network.Heal();
        cluster.World.RunFor(TimeSpan.FromSeconds(10));
        var narrower = BucketOptions.Default with { Quorum = new QuorumRules(2, 2, 2) };
        cluster.Run(cluster.Admin("clerk").SetBucketAsync(former.Address, StorageKey.DefaultBucket, narrower, AskTimeout), Limit);
        cluster.World.RunFor(TimeSpan.FromSeconds(10));
        Assert.Equal(isKept, cluster.Run(client.GetAsync("key"), Limit).IsFound);
    }

    [Theory]
    [InlineData(WireMutation.None, true)]
    [InlineData(WireMutation.AllReceivedAtOnce, false)]
    public void A_new_owner_answers_no_get_before_it_has_its_partitions(WireMutation rule, bool findsAll)
    {
        using var cluster = Cluster(rule, spares: 1);
        var (client, admin) = (cluster.Client("c1", resendsPuts: false), cluster.Admin("clerk"));
        var (contact, spare) = (cluster.Nodes[0], cluster.Nodes[^1]);
        for (var i = 0; i < Keys; i++) cluster.Run(client.PutAsync($"key-{i}", "one"u8.ToArray(), DynamoContext.None), Limit);
        cluster.Start(spare);
        Assert.True(cluster.World.RunUntil(() => contact.State.Members.ContainsKey(spare.Id), Limit));
        cluster.Run(admin.StageAsync(contact.Address, spare.Id, ChangeKind.Join, null, AskTimeout), Limit);
        var plan = cluster.Run(admin.PlanAsync(contact.Address, AskTimeout), Limit);
        var submitted = admin.SubmitAsync(contact.Address, plan, AskTimeout);
        var missed = 0;
        for (var i = 0; !(submitted.IsCompleted && spare.State.Ring is { IsSettled: true, Epoch: 2 } && i > 20 * Keys); i++)
        {
            if (!cluster.Run(client.GetAsync($"key-{i % Keys}", new RequestSettings(R: 1)), Limit).IsFound) missed++;
            cluster.World.RunFor(TimeSpan.FromMilliseconds(10));
        }
        Assert.Equal(findsAll, missed == 0);
    }

    private static SimCluster Cluster(WireMutation rule, int spares = 0)
    {
        var cluster = new SimCluster(new SimWorld(1) { Mutation = rule }, new SimOptions(Nodes: 5, Spares: spares, Overrides: NoRepair));
        cluster.World.RunFor(TimeSpan.FromSeconds(5));
        return cluster;
    }

    private static SimNode[] WalkOf(SimCluster cluster, string key)
    {
        var ring = cluster.State.Ring.Serving;
        return [.. ring.Walk(ring.PartitionOf(StorageKey.Of(key).Token)).Select(id => cluster.Nodes.Single(n => n.Id == id))];
    }
}
