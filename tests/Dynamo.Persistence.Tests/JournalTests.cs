using Akka.Persistence;
using Dynamo.Client;

namespace Dynamo.Persistence.Tests;

public sealed class JournalTests(SharedCluster cluster) : PluginTest(cluster)
{
    [Fact]
    public void Recoveries_keep_to_their_bounds_and_do_not_replace_the_writer()
    {
        var writer = Write(Write(Recover("0"), "a"), "b", "c", "d");
        Recover("a1 b2 4", new(SnapshotSelectionCriteria.None, toSequenceNr: 2));
        Recover("a1 b2 c3 4", new(SnapshotSelectionCriteria.None, long.MaxValue, replayMax: 3));
        Recover("4", new(SnapshotSelectionCriteria.None, long.MaxValue, replayMax: 0));
        Recover("4", Recovery.None);
        Recover("0", id: "konto 1");
        Write(writer, new Pair("e"));
        Recover("a1 b2 c3 d4 e5 v5 5");
    }

    [Fact]
    public void A_recovery_waits_for_the_writes_of_the_previous_incarnation()
    {
        var ignored = CreateTestProbe();
        var puppet = Sys.ActorOf(Akka.Actor.Props.Create<Puppet>(Id, Recovery.Default, ignored.Ref));
        ignored.ExpectMsg(0L);
        Watch(puppet);
        Do(puppet, actor =>
        {
            for (var i = 0; i < 1100; i++) actor.Write("e");
            Sys.Stop(puppet);
        });
        ExpectTerminated(puppet);
        Recover($"{string.Join(' ', Enumerable.Range(1, 1100).Select(i => $"e{i}"))} 1100");
    }

    [Fact]
    public async Task Deletion_removes_the_items_and_keeps_the_highest_number()
    {
        var puppet = Recover("0");
        Call<DeleteMessagesSuccess>(puppet, actor => actor.DeleteMessages(long.MaxValue));
        Write(Write(puppet, "a"), "b", "c");
        Call<DeleteMessagesSuccess>(puppet, actor => actor.DeleteMessages(2));
        Call<DeleteMessagesSuccess>(puppet, actor => actor.DeleteMessages(1));
        Recover("c3 3");
        Call<DeleteMessagesSuccess>(puppet, actor => actor.DeleteMessages(long.MaxValue));
        var items = Cluster.Client.QueryAsync(new(new($"events 0 {Id}", Bucket)));
        await AwaitAssertAsync(async () => Assert.Equal("head", $"{Assert.Single(await items.ToListAsync()).Sort}"));
        Write(Recover("3"), "d");
        Recover("d4 4");
    }

    [Fact]
    public void A_write_that_is_too_large_or_cannot_be_serialized_is_rejected_alone()
    {
        Do(Recover("0"), actor =>
        {
            actor.Write(new byte[1 << 20]);
            actor.Write(new byte[(1 << 20) - 200]);
            actor.Write(new Unserializable());
            actor.Write("d");
        });
        Assert.Contains("value-bytes is 1048576", ExpectMsg<NotSupportedException>().Message, StringComparison.Ordinal);
        ExpectMsg(2L);
        ExpectMsg<Exception>();
        ExpectMsg(4L);
        Recover("System.Byte[]2 d4 4");
    }

    [Fact]
    public void A_snapshot_after_a_rejection_hides_no_event_of_another_writer()
    {
        var old = Write(Recover("0"), "a");
        Call<Exception>(old, actor => actor.Write(new Unserializable()));
        Write(Recover("a1 2"), "b");
        Call<SaveSnapshotSuccess>(old, actor => actor.SaveSnapshot("s"));
        Recover("[s] b3 3");
    }

    [Fact]
    public void Of_two_writers_in_one_process_the_outdated_one_fails()
    {
        var old = Write(Recover("0"), "a");
        Write(Recover("a1 1"), "b");
        Assert.StartsWith("conflict in", Call<Exception>(old, actor => actor.Write("x")).Message, StringComparison.Ordinal);
        Recover("a1 b2 2");
    }

    [Fact]
    public void Too_long_an_id_fails_the_recovery_with_the_limit()
    {
        Spawn(id: new('x', 2000));
        Assert.Contains("1024", ExpectMsg<DynamoBadRequestException>().Message, StringComparison.Ordinal);
    }

    private sealed class Unserializable
    {
        public int Value => throw new InvalidOperationException(GetType().Name);
    }
}
