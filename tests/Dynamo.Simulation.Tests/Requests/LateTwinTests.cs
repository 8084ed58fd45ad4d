using Dynamo.Client;
using Dynamo.Client.DataTypes;
using Dynamo.Core.Buckets;
using Dynamo.Core.DataTypes;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Core.Versioning;
using Dynamo.Simulation.Tests.World;

namespace Dynamo.Simulation.Tests.Requests;

/// <summary>Two nodes apply one resent update. The later twin must undo neither a delete nor an expiry.</summary>
public sealed class LateTwinTests
{
    private const ulong Resent = 11;
    private static readonly RecordKey Key = new(StorageKey.Of("k"));
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(30);

    [Fact]
    public void The_delete_holds_when_no_replica_of_the_seen_twin_is_up() => Run((cluster, client) =>
    {
        var (seen, bystander, late) = (cluster.Nodes[0], cluster.Nodes[1], cluster.Nodes[2]);
        Store(cluster, seen, Added(VersionSet.Empty, 1, Resent, 5));
        Store(cluster, late, Added(VersionSet.Empty, 3, Resent, 5));
        cluster.Kill(late, losesTail: false);
        bystander.Disk.Room = DiskRoom.DeletesOnly;
        cluster.World.RunFor(TimeSpan.FromSeconds(5));
        var got = cluster.Run(client.GetAsync("k"), Limit);
        Assert.True(got.IsFound);
        cluster.Kill(seen, losesTail: false);
        cluster.World.RunFor(TimeSpan.FromSeconds(1));
        Assert.True(bystander.Engine!.Read(Key).Versions.IsEmpty);
        bystander.Disk.Room = default;
        cluster.Start(late);
        cluster.World.RunFor(TimeSpan.FromSeconds(8));

        cluster.Finish(client.DeleteAsync("k", got.Context));

        Assert.False(cluster.Run(client.GetAsync("k"), Limit).IsFound);
    });

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2)]
    public void A_get_hides_the_late_twin_whichever_replica_lacks_the_log(int unaware) => Run((cluster, client) =>
    {
        var seen = Added(VersionSet.Empty, 1, Resent, 5);
        var tombstone = VersionSet.Of(new Write(seen.Clock, default, true, 99, 1), new Dot(new Tenure(new StoreId(2), 1), 1));
        var updated = Added(Added(VersionSet.Empty, 3, Resent, 5).Merge(tombstone), 3, 12, 1);
        foreach (var (i, node) in cluster.Nodes.Index()) Store(cluster, node, i == unaware ? updated : updated.Merge(seen));

        for (var i = 0; i < 10; i++) Assert.Equal(1, cluster.Run(client.GetCounterAsync("k"), Limit));
    });

    [Fact]
    public void An_attempt_that_waited_at_a_paused_node_does_not_renew_the_TTL() => Run((cluster, client) =>
    {
        var (paused, keys) = (cluster.Nodes[2], Enumerable.Range(0, 20).Select(i => $"k{i}").ToArray());
        var alone = new RequestSettings(R: 1, W: 1, Ttl: TimeSpan.FromSeconds(10));
        cluster.Finish(client.GetAsync("k"));
        paused.Process.Pause();
        foreach (var other in cluster.Nodes.Take(2)) cluster.World.Network.Cut(paused.Id.Name, other.Id.Name);
        var updates = keys.Select(key => client.ApplyAsync(key, DynamoUpdate.Add("a"), alone)).ToArray();
        cluster.World.RunFor(TimeSpan.FromSeconds(0.9));
        Assert.Contains(updates, update => !update.IsCompleted);
        cluster.World.RunFor(TimeSpan.FromSeconds(0.5));
        Assert.All(updates, update => Assert.True(update.IsCompletedSuccessfully));
        cluster.World.RunFor(TimeSpan.FromSeconds(1.2));
        paused.Process.Resume();
        foreach (var other in cluster.Nodes.Take(2)) cluster.Kill(other, losesTail: false);
        cluster.World.RunFor(TimeSpan.FromSeconds(8.9));

        Assert.All(keys, key => Assert.False(cluster.Run(client.GetAsync(key, alone), Limit).IsFound));
    });

    private static void Run(Action<SimCluster, DynamoClient> test) => OwnThread.Run(() =>
    {
        using var cluster = new SimCluster(new SimWorld(1) { StallsRepair = true }, new SimOptions(Nodes: 3));
        cluster.World.RunFor(TimeSpan.FromSeconds(5));
        test(cluster, cluster.Client("c1", resendsPuts: true));
        return 0;
    });

    private static void Store(SimCluster cluster, SimNode node, VersionSet set) =>
        cluster.Finish(node.Engine!.WriteAsync([new MergeIn(Key, set, ConflictMode.Siblings)]));

    private static VersionSet Added(VersionSet held, ulong store, ulong writeId, long by) => new Mint(
            Key, new Write(CausalContext.Empty, default, false, writeId, 1), ConflictMode.Siblings,
            Terms: new MintTerms(1, PutCondition.None, new DataOperation.Add(by), 1 << 20, IsAgain: store == 1))
        .Apply(new Core.Versioning.Record(1, held), new(new StoreId(store), () => 1)).Versions;
}
