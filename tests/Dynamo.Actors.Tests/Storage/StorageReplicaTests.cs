using System.Collections.Immutable;
using Akka.Actor;
using Akka.Event;
using Dynamo.Actors.Membership;
using Dynamo.Actors.Storage;
using Dynamo.Core.Buckets;
using Dynamo.Core.Gossip;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Core.Versioning;
using Dynamo.Protocol;
using Dynamo.Storage.Memory;
using Dynamo.Tests.Support;

namespace Dynamo.Actors.Tests.Storage;

public sealed class StorageReplicaTests : Akka.TestKit.Xunit2.TestKit
{
    private static readonly StorageKey A = StorageKey.Of("a");
    private static readonly StorageKey B = StorageKey.Of("b");
    private static readonly VersionSet Apple = Given.Value("apple", 1);
    private static readonly VersionSet Pear = Given.Value("pear", 2);
    private readonly HeldEngine _engine = new(new MemoryEngine(new StoreId(0xABC)).Complete());
    private readonly IActorRef _replica;

    public StorageReplicaTests() => _replica = Sys.StartReplica(_engine);

    [Fact]
    public void Reads_are_answered_in_their_order_whole_or_as_digests()
    {
        Write(A, Apple);
        Write(B, Pear, hintFor: Given.N2);
        _replica.Tell(new ReadBatch([new ReadItem(A, null, false), new ReadItem(B, null, false), new ReadItem(A, null, true), new ReadItem(B, Given.N2, false)]), TestActor);
        var answers = ExpectMsg<ReadAnswers>(Given.Long).Answers;
        Assert.Equal([Apple, VersionSet.Empty, null, Pear], answers.Select(a => a.Set));
        Assert.Equal(VersionCodec.Digest(A, Apple), answers[2].Digest);
    }

    [Fact]
    public void During_its_handoff_a_replica_serves_only_the_reads_that_no_quorum_counts()
    {
        Write(A, Apple);
        CurrentMode.Of(Sys).On(ModeEvent.HandOffBegan);
        var listing = new KeysRequest(KeyRange.All.First, KeyRange.All.Last, null, StorageKey.DefaultBucket, default, Max: 10);

        _replica.Tell(new ReadBatch([new ReadItem(A, null, false), new ReadItem(B, Given.N2, true)]), TestActor);
        Assert.Equal([true, true], ExpectMsg<ReadAnswers>(Given.Long).Answers.Select(answer => answer.IsFailed));
        _replica.Tell(listing, TestActor);
        Assert.Equal("node n1 is stopping", ExpectMsg<AdminRefused>(Given.Long).Reason);

        _replica.Tell(listing with { AllowsStale = true }, TestActor);
        Assert.Single(ExpectMsg<KeysPage>(Given.Long).Page.Keys);
        _replica.Tell(new SliceRequest(A, null, null), TestActor);
        Assert.Equal(Apple, ExpectMsg<SetSlice>(Given.Long).Set);
        Assert.True(_engine.Gaps.IsEmpty);
    }

    [Fact]
    public void A_failed_store_does_not_prove_a_bucket_empty_but_serves_a_drop()
    {
        _engine.Fail(new StoreException("the disk is gone"));

        _replica.Tell(new HeldKeysRequest("names", After: null, HeldKeysPurpose.ProveEmpty), TestActor);
        Assert.Equal("the store of node n1 has failed: the disk is gone", ExpectMsg<AdminRefused>(Given.Long).Reason);

        _replica.Tell(new HeldKeysRequest("names", After: null, HeldKeysPurpose.Drop), TestActor);
        Assert.Empty(ExpectMsg<HeldKeys>(Given.Long).Keys);
    }

    [Fact]
    public void On_a_slow_disk_reads_are_preloaded_and_do_not_wait_for_each_other()
    {
        Write(A, Apple);
        Write(B, Pear);
        var disk = CreateTestProbe();
        _engine.OnPreload = (reads, done) => disk.Ref.Tell((reads.Single(), done));

        _replica.Tell(new ReadBatch([new ReadItem(A, null, true)]), TestActor);
        _replica.Tell(new ReadBatch([new ReadItem(B, null, false)]), TestActor);
        var first = disk.ExpectMsg<(KeyRead Read, Action Done)>(Given.Long);
        var second = disk.ExpectMsg<(KeyRead Read, Action Done)>(Given.Long);

        Assert.Equal((new KeyRead(new(A), IsDigestOnly: true), new KeyRead(new(B))), (first.Read, second.Read));
        second.Done();
        Assert.Equal(Pear, ExpectMsg<ReadAnswers>(Given.Long).Answers.Single().Set);
        first.Done();
        Assert.Equal(VersionCodec.Digest(A, Apple), ExpectMsg<ReadAnswers>(Given.Long).Answers.Single().Digest);
    }

    [Theory]
    [InlineData(DiskRoom.Full, WriteOutcome.Stored)]
    [InlineData(DiskRoom.DeletesOnly, WriteOutcome.Refused)]
    internal void A_full_store_takes_the_deletes_of_a_batch_whose_puts_it_refuses(DiskRoom room, WriteOutcome ofRepair)
    {
        var deleted = new Mint(new RecordKey(B), Given.Delete(Pear.Clock), ConflictMode.Siblings)
            .Apply(new(0, Pear), new MintingStore(new StoreId(3), () => 1)).Versions;
        _engine.Space = new DiskSpace(room, 1, "the disk is full");
        _replica.Tell(new WriteBatch([ItemOf(A, Apple), ItemOf(B, deleted), ItemOf(A, Pear, cause: WriteCause.Transfer)]), TestActor);
        Assert.Equal([WriteOutcome.Refused, WriteOutcome.Stored, ofRepair], ExpectMsg<WriteAnswers>(Given.Long).Outcomes.ToArray());
        Assert.Equal(deleted, _engine.Read(new RecordKey(B)).Versions);
    }

    [Fact]
    public void A_disk_that_is_slower_than_the_timeout_coordinates_no_write_but_stays_a_replica()
    {
        _engine.CommitDelay = TimeSpan.FromSeconds(5);
        _replica.Tell(new MintBatch([new MintItem(new Mint(new RecordKey(A), Given.Write("x"), ConflictMode.Siblings))]), TestActor);
        Assert.False(Assert.IsType<StoreException>(ExpectMsg<Status.Failure>(Given.Long).Cause).MayHaveCommitted);
        Assert.Empty(_engine.Written);
        Write(A, Apple);
    }

    [Fact]
    public void Sets_that_do_not_fit_the_answer_are_answered_as_digests()
    {
        Write(A, Apple);
        Write(B, Pear);
        var small = Sys.StartReplica(_engine, answerBytes: 1);
        small.Tell(new ReadBatch([new ReadItem(A, null, false), new ReadItem(B, null, false)]), TestActor);
        var answers = ExpectMsg<ReadAnswers>(Given.Long).Answers;
        Assert.Equal([Apple, null], answers.Select(a => a.Set));
        Assert.Equal(VersionCodec.Digest(B, Pear), answers[1].Digest);
    }

    [Fact]
    public void A_record_that_does_not_fit_the_answer_is_not_read_and_a_smaller_one_still_is()
    {
        var large = Given.Value(new string('x', 1000), 1);
        Write(A, large);
        Write(B, Pear);
        _engine.SlowDown(TimeSpan.FromTicks(1));
        var replica = Sys.StartReplica(_engine, answerBytes: 1500);
        replica.Tell(new ReadBatch([.. new[] { A, A, A, B }.Select(key => new ReadItem(key, null, false))]), TestActor);
        var answers = ExpectMsg<ReadAnswers>(Given.Long).Answers;
        Assert.Equal([large, null, null, Pear], answers.Select(a => a.Set));
        Assert.Equal((VersionCodec.Digest(A, large), 2), (answers[1].Digest, _engine.SlowReads));
    }

    [Fact]
    public void Digests_take_room_in_the_answer_too()
    {
        Write(A, Apple);
        Write(B, Pear);
        var replica = Sys.StartReplica(_engine, answerBytes: 500);
        Assert.Equal([Apple, Pear], WholeSets(digests: 10));
        Assert.Equal([Apple], WholeSets(digests: 50));

        IEnumerable<VersionSet> WholeSets(int digests)
        {
            replica.Tell(new ReadBatch([new ReadItem(A, null, false), new ReadItem(B, null, false), .. Enumerable.Repeat(new ReadItem(A, null, true), digests)]), TestActor);
            return ExpectMsg<ReadAnswers>(Given.Long).Answers.Where(a => a.Set is not null).Select(a => a.Set!);
        }
    }

    [Fact]
    public void A_set_larger_than_a_message_is_read_in_slices()
    {
        var large = Given.Values([.. Enumerable.Range(1, 3).Select(i => (new string((char)('a' + i), 3 << 20), Given.Dot((ulong)i, 1, 1), 0UL))]);
        Write(A, large);
        _replica.Tell(new ReadBatch([new ReadItem(A, null, false)]), TestActor);
        Assert.Equal(new ReadAnswer(null, VersionCodec.Digest(A, large)), Assert.Single(ExpectMsg<ReadAnswers>(Given.Long).Answers));
        var (read, last) = (new List<VersionSet>(), (Dot?)null);
        do
        {
            _replica.Tell(new SliceRequest(A, null, last), TestActor);
            var slice = ExpectMsg<SetSlice>(Given.Long);
            read.Add(slice.Set!);
            last = slice.Last;
        }
        while (last is not null);
        Assert.All(read, slice => Assert.Single(slice.Siblings));
        Assert.Equal(large, read.Aggregate(VersionSet.Empty, (merged, slice) => merged.Merge(slice)));
    }

    [Fact]
    public void Writes_merge_with_what_is_there()
    {
        Write(A, Apple);
        Write(A, Pear);
        Assert.Equal("apple pear", Given.Text(_engine.Read(new RecordKey(A)).Versions));
    }

    [Fact]
    public void A_put_that_a_later_stamp_wins_over_is_answered_with_that_stamp()
    {
        var (late, early) = (Stamped("late", 1, 9000), Stamped("early", 2, 5));
        Merge(late, WriteCause.Put);
        Assert.Equal([new KeptWrite(0, 9000)], Merge(early, WriteCause.Put).ToArray());
        Assert.Equal("late", Given.Text(_engine.Read(new RecordKey(A)).Versions));
        // The first response may have been late. A repair, though, may carry a value of the past.
        Assert.Equal([new KeptWrite(0, 9000, IsCovered: true)], Merge(early, WriteCause.Put).ToArray());
        Assert.Empty(Merge(Stamped("earlier", 3, 1), WriteCause.ReadRepair));

        ImmutableArray<KeptWrite> Merge(VersionSet set, WriteCause cause)
        {
            _replica.Tell(new WriteBatch([new WriteItem(A, set, null, ConflictMode.LastWriteWins, cause)]), TestActor);
            return ExpectMsg<WriteAnswers>(Given.Long).Kept;
        }

        static VersionSet Stamped(string value, ulong store, long ms) => VersionSet.Empty.Put(Given.Write(value) with { TimestampMs = ms }, Given.Dot(store, 1, 1));
    }

    [Fact]
    public void A_write_is_answered_only_once_the_engine_has_it()
    {
        _engine.Hold();
        _replica.Tell(WriteOf(A, Apple), TestActor);
        // Reads neither wait for the write nor see it.
        _replica.Tell(new ReadBatch([new ReadItem(A, null, false)]), TestActor);
        Assert.Equal([VersionSet.Empty], ExpectMsg<ReadAnswers>(Given.Long).Answers.Select(a => a.Set!));
        Assert.False(HasMessages);
        _engine.Release();
        Assert.Equal([WriteOutcome.Stored], ExpectMsg<WriteAnswers>(Given.Long).Outcomes.ToArray());
    }

    [Fact]
    public void A_write_that_the_engine_cannot_store_is_refused()
    {
        _engine.Fail(new StoreException("the disk is full"));
        _replica.Tell(new WriteBatch([ItemOf(A, Apple), ItemOf(B, Pear)]), TestActor);
        Assert.Equal([WriteOutcome.Refused, WriteOutcome.Refused], ExpectMsg<WriteAnswers>(Given.Long).Outcomes.ToArray());
        _replica.Tell(new MintBatch([new MintItem(new Mint(new RecordKey(A), Given.Write("x"), ConflictMode.Siblings))]), TestActor);
        Assert.Equal("the disk is full", ExpectMsg<Status.Failure>(Given.Long).Cause.Message);
    }

    [Fact]
    public void Coordinated_writes_are_minted()
    {
        _replica.Tell(new MintBatch([new MintItem(new Mint(new RecordKey(A), Given.Write("x"), ConflictMode.Siblings)), new MintItem(new Mint(new RecordKey(B), Given.Write("y"), ConflictMode.Siblings))]), TestActor);
        var minted = ExpectMsg<Minted>(Given.Long);
        Assert.Equal([Given.Dot(0xABC, 1, 1), Given.Dot(0xABC, 2, 1)], minted.Applied.Select(a => a.Minted!.Value));
        Assert.False(minted.Synced);
    }

    [Fact]
    public void A_tombstone_is_reaped_if_it_is_still_the_one_that_all_agreed_on()
    {
        var tombstone = Apple.Put(Given.Delete(Apple.Clock), Given.Dot(1, 1, 2));
        Write(A, tombstone);
        Write(B, tombstone);
        Write(B, Pear);
        _replica.Tell(new ReapBatch([new KeySet(A, tombstone), new KeySet(B, tombstone)]), TestActor);
        ExpectMsg<WriteAnswers>(Given.Long);
        Assert.Equal(Record.None, _engine.Read(new RecordKey(A)));
        Assert.Equal("pear †", Given.Text(_engine.Read(new RecordKey(B)).Versions));
    }

    [Fact]
    public void It_reports_the_states_of_keys()
    {
        Write(A, Apple);
        Write(B, Pear, hintFor: Given.N2);
        _replica.Tell(new KeyStatesRequest([A, B]), TestActor);
        Assert.Equal([new KeyState(VersionCodec.Digest(A, Apple), false), new KeyState(0, true)], ExpectMsg<KeyStates>(Given.Long).States.ToArray());
    }

    [Fact]
    public void A_hint_that_is_stored_while_the_states_are_read_is_not_missed()
    {
        var underWay = new HintsUnderWay();
        ImmutableArray<Mutation> hint = [new MergeIn(new RecordKey(A, Given.N2), Apple, ConflictMode.Siblings)];
        underWay.Add(hint);
        _engine.OnHintsCounted = () =>
        {
            _engine.WriteAsync(hint);
            underWay.Remove(hint);
        };
        Sys.ActorOf(ReplicaReader.Props(Given.N1, _engine, underWay)).Tell(new KeyStatesRequest([A]), TestActor);
        Assert.True(Assert.Single(ExpectMsg<KeyStates>(Given.Long).States).IsVetoed);
    }

    [Fact]
    public void It_explains_what_it_holds_of_a_key_and_what_last_repaired_it()
    {
        Write(A, Apple);
        Write(A, Pear, hintFor: Given.N3);
        var report = Explain(A);
        Assert.Equal((Given.N1, -1, WriteCause.Put), (report.Node, report.LastRepairMs, report.LastRepair));
        Assert.Equal([new SiblingReport(Apple.Siblings[0].Dot.ToString(), false, 5)], report.Siblings.ToArray());
        Assert.Equal([Given.N3], report.HintsFor.ToArray());
        Write(A, Pear, cause: WriteCause.AntiEntropy);
        var repaired = Explain(A);
        Assert.Equal((2, WriteCause.AntiEntropy), (repaired.Siblings.Length, repaired.LastRepair));
        Assert.True(repaired.LastRepairMs >= 0);
        Assert.Equal(("", 0UL), (Explain(B).Clock, Explain(B).Digest));
    }

    [Fact]
    public void Its_keys_are_scanned_in_pages()
    {
        var keys = Enumerable.Range(0, 25).Select(i => StorageKey.Of($"key-{i}")).ToArray();
        foreach (var key in keys) Write(key, Apple);
        var met = new List<KeyDigest>();
        var pages = new List<int>();
        ScanPage page;
        do
        {
            _replica.Tell(new ScanRequest(new Token(0), new Token(ulong.MaxValue), met.Count > 0 ? met[^1].Key : null, 10), TestActor);
            page = ExpectMsg<ScanPage>(Given.Long);
            met.AddRange(page.Keys);
            pages.Add(page.Keys.Length);
        }
        while (!page.IsLast);
        Assert.Equal([10, 10, 5, 0], pages);
        Assert.Equal(keys.Order(Comparer<StorageKey>.Create(StorageKey.Compare)), met.Select(m => m.Key));
        Assert.All(met, m => Assert.Equal(VersionCodec.Digest(m.Key, Apple), m.Digest));
    }

    [Fact]
    public void An_unreadable_record_fails_alone_and_the_node_is_told_once()
    {
        var c = StorageKey.Of("c");
        foreach (var key in new[] { A, B, c }) Write(key, Apple);
        _engine.Damage(B);
        var node = CreateTestProbe("node");
        var reader = node.ChildActorOf(ReplicaReader.Props(Given.N1, _engine, new HintsUnderWay()));

        reader.Tell(new ReadBatch([new ReadItem(A, null, false), new ReadItem(B, null, false), new ReadItem(B, null, true), new ReadItem(c, null, false)]), TestActor);
        Assert.Equal([new ReadAnswer(Apple, 0), ReadAnswer.Failed, ReadAnswer.Failed, new ReadAnswer(Apple, 0)], ExpectMsg<ReadAnswers>(Given.Long).Answers.ToArray());

        reader.Tell(new KeyStatesRequest([A, B]), TestActor);
        var states = ExpectMsg<KeyStates>(Given.Long).States;
        Assert.Equal(new KeyState(VersionCodec.Digest(A, Apple), false), states[0]);
        Assert.True(states[1].IsVetoed && states[1].Digest is not 0 && states[1].Digest != VersionCodec.Digest(B, Apple));
        Assert.Equal("cannot be read", Explain(B).Clock);

        var met = new List<StorageKey>();
        do
        {
            reader.Tell(new ScanRequest(new Token(0), new Token(ulong.MaxValue), met.Count > 0 ? met[^1] : null, 10), TestActor);
            met.AddRange(ExpectMsg<ScanPage>(Given.Long).Keys.Select(k => k.Key));
        }
        while (met.Count < 2);
        Assert.Equal([A, c], met.OrderBy(k => k.ToString()));

        Assert.Equal(new DamagedRecord(B, "the record of the key b is damaged"), node.ExpectMsg<DamagedRecord>(Given.Long));
        Assert.False(node.HasMessages);
    }

    private KeyReport Explain(StorageKey key)
    {
        _replica.Tell(new ExplainRequest(key), TestActor);
        return ExpectMsg<KeyReport>(Given.Long);
    }

    private void Write(StorageKey key, VersionSet set, NodeId? hintFor = null, WriteCause cause = WriteCause.Put)
    {
        _replica.Tell(WriteOf(key, set, hintFor, cause), TestActor);
        Assert.Equal([WriteOutcome.Stored], ExpectMsg<WriteAnswers>(Given.Long).Outcomes.ToArray());
    }

    private static WriteBatch WriteOf(StorageKey key, VersionSet set, NodeId? hintFor = null, WriteCause cause = WriteCause.Put) => new([ItemOf(key, set, hintFor, cause)]);

    private static WriteItem ItemOf(StorageKey key, VersionSet set, NodeId? hintFor = null, WriteCause cause = WriteCause.Put) =>
        new(key, set, hintFor, ConflictMode.Siblings, cause);
}
