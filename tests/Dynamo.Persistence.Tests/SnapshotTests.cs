using Akka.Actor;
using Akka.Persistence;

namespace Dynamo.Persistence.Tests;

public sealed class SnapshotTests(SharedCluster cluster) : PluginTest(cluster)
{
    [Fact]
    public void Criteria_select_the_snapshots_to_load_and_to_delete()
    {
        var puppet = Recover("0");
        var first = Save(Write(puppet, "a"), "x");
        Save(Write(puppet, "b"), "y");
        Save(Write(puppet, "c"), "old");
        Save(puppet, "z");
        Recover("[z] 3");
        Recover("[y] c3 3", new(new(2)));
        Recover("[x] b2 c3 3", new(new(long.MaxValue, first.Timestamp)));
        Recover("a1 b2 c3 3", new(new(long.MaxValue, first.Timestamp, minSequenceNr: 2)));

        Call<DeleteSnapshotSuccess>(puppet, actor => actor.DeleteSnapshot(3));
        Call<DeleteSnapshotsSuccess>(puppet, actor => actor.DeleteSnapshots(new(-1)));
        Call<DeleteSnapshotsSuccess>(puppet, actor => actor.DeleteSnapshots(new(3, first.Timestamp)));
        Recover("[y] c3 3");
        Recover("a1 b2 c3 3", new(new(1)));
    }

    [Fact]
    public async Task A_large_snapshot_is_stored_and_deleted_in_parts()
    {
        var (puppet, state) = (Write(Recover("0"), "a"), new Random(1).GetHexString(2_500_000));
        var parts = Cluster.Client.QueryAsync(new(new($"parts {Id}", Bucket)));
        Save(puppet, state);
        Recover($"[{state}] 1");
        Assert.Equal(2, await parts.CountAsync());
        Call<DeleteSnapshotsSuccess>(puppet, actor => actor.DeleteSnapshots(SnapshotSelectionCriteria.Latest));
        Assert.Equal(0, await parts.CountAsync());
    }

    [Fact]
    public async Task A_recovery_that_lacks_the_snapshot_of_purged_events_fails_unless_it_declines_snapshots()
    {
        var puppet = Write(Recover("0"), "a", "b");
        Save(puppet, "s");
        Call<DeleteMessagesSuccess>(Write(puppet, "c"), actor => actor.DeleteMessages(2));
        var batches = Cluster.Client.QueryAsync(new(new($"events 0 {Id}", Bucket)) { Below = "head" });
        await AwaitAssertAsync(async () => Assert.Equal(1, await batches.CountAsync()));
        var root = await Cluster.Client.QueryAsync(new(new($"snapshots {Id}", Bucket))).SingleAsync();
        await Cluster.Client.DeleteAsync(root.Key, root.Result.Context);

        Spawn();
        Assert.StartsWith("events 1 to 2 of", ExpectMsg<InvalidDataException>().Message, StringComparison.Ordinal);
        Recover("c3 3", new(SnapshotSelectionCriteria.None));
        Call<DeleteMessagesSuccess>(Recover("3", Recovery.None), actor => actor.DeleteMessages(2));
        Recover("c3 3");
    }

    [Fact]
    public void A_log_may_begin_after_an_imported_snapshot_which_the_cleanup_of_a_failed_save_keeps()
    {
        var store = Akka.Persistence.Persistence.Instance.Apply(Sys).SnapshotStoreFor(null);
        store.Tell(new SaveSnapshot(new(Id, 9_999_999_998, DateTime.UnixEpoch), "s"), TestActor);
        ExpectMsg<SaveSnapshotSuccess>();
        store.Tell(new DeleteSnapshot(new(Id, 9_999_999_998, DateTime.UnixEpoch.AddDays(1))), TestActor);
        ExpectMsg<DeleteSnapshotSuccess>();
        Write(Write(Recover("[s] 9999999998"), "a"), "b");
        Recover("[s] a9999999999 b10000000000 10000000000");
    }

    private SnapshotMetadata Save(IActorRef puppet, object state) =>
        Call<SaveSnapshotSuccess>(puppet, actor => actor.SaveSnapshot(state)).Metadata;
}
