using Akka.Persistence;
using Akka.Streams;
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
        await AwaitAssertAsync(async () => Assert.Equal(["head", "note"], await items.Select(i => $"{i.Sort}").ToListAsync()));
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
    public void The_conflicts_of_one_id_do_not_fail_the_writes_of_another()
    {
        var other = Recover("0", id: "other");
        var outdated = Enumerable.Range(0, 12).Select(_ => Recover("0")).ToArray();
        Write(Recover("0"), "a");
        Assert.All(outdated, old => Assert.IsType<Store.WriterConflictException>(Call<Exception>(old, actor => actor.Write("x"))));
        Write(other, "b");
    }

    [Fact]
    public async Task Recoveries_and_queries_change_no_record()
    {
        Write(Write(Recover("0"), "a"), "b");
        var before = await ContextsAsync();
        Recover("a1 b2 2");
        await Queries.CurrentEventsByPersistenceId(Id, 0, 9).RunForeach(_ => { }, Sys.Materializer());
        Assert.Equal(before, await ContextsAsync());

        ValueTask<List<string>> ContextsAsync() => Cluster.Client.QueryAsync(new(new($"events 0 {Id}", Bucket)))
            .Select(item => $"{item.Sort} {item.Result.Context}").ToListAsync();
    }

    [Fact]
    public async Task The_writes_that_gather_behind_one_in_flight_share_their_items()
    {
        Do(Recover("0"), actor =>
        {
            for (var i = 0; i < 200; i++) actor.Write("e");
        });
        ReceiveN(200);
        Assert.InRange(await Cluster.Client.QueryAsync(new(new($"events 0 {Id}", Bucket))).CountAsync(), 3, 4);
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
