using System.Diagnostics;
using Akka.Actor;
using Dynamo.Core.Buckets;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Core.Versioning;
using Dynamo.Protocol;
using Dynamo.Storage.Memory;
using Dynamo.Tests.Support;

namespace Dynamo.Actors.Tests.Storage;

/// <summary>Batches of writes as they come from the wire: those of ordinary puts are packed.</summary>
public sealed class PackedPutsTests(SerializerFixture fixture) : Akka.TestKit.Xunit2.TestKit, IClassFixture<SerializerFixture>
{
    private static readonly WriteItem Apple = Put("a", Given.Value("apple", 1));
    private static readonly WriteItem Pear = Put("b", Given.Value("pear", 2));
    private readonly MemoryEngine _engine = new(new StoreId(0xABC));

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_replica_stores_them_whether_its_engine_takes_them_packed_or_not(bool takesPacked)
    {
        var batch = Received(Apple, Pear);
        Sys.StartReplica(takesPacked ? _engine : new HeldEngine(_engine)).Tell(batch, TestActor);

        Assert.Equal([WriteOutcome.Stored, WriteOutcome.Stored], ExpectMsg<WriteAnswers>(Given.Long).Outcomes.ToArray());
        Assert.All([Apple, Pear], put => Assert.Equal(put.Set, _engine.Read(new RecordKey(put.Key)).Versions));
        Assert.Equal(takesPacked, batch.Items.IsEmpty);
    }

    [Fact]
    public void A_second_receiver_of_the_same_message_acknowledges_nothing()
    {
        var batch = Received(Apple, Pear);
        Assert.True(batch.TryStoreIn(_engine));
        Sys.StartReplica(new MemoryEngine(new StoreId(0xDEF))).Tell(batch, TestActor);

        Assert.Empty(ExpectMsg<WriteAnswers>(Given.Long).Outcomes);
    }

    [Fact]
    public void Items_that_were_read_outlive_the_buffer()
    {
        var first = Received(Apple, Pear);
        var items = first.Items;
        Assert.True(Received(Pear, Apple).TryStoreIn(_engine));

        Assert.Equal([Apple, Pear], items.ToArray());
        Assert.False(first.TryStoreIn(_engine));
    }

    [Fact]
    public void One_item_that_is_no_ordinary_put_keeps_a_batch_unpacked()
    {
        WriteItem[] others =
        [
            Pear with { HintFor = Given.N2 },
            Pear with { Conflicts = ConflictMode.LastWriteWins },
            Pear with { Cause = WriteCause.ReadRepair },
            Pear with { Trace = new TraceParent(ActivityTraceId.CreateRandom(), ActivitySpanId.CreateRandom()) },
            Pear with { Set = Pear.Set.Merge(Apple.Set) },
            Pear with { Set = VersionSet.Of(Given.Delete(CausalContext.Empty), Given.Dot(1, 1, 1)) },
        ];
        Assert.All(others, other =>
        {
            var batch = Received(Apple, other, Apple);
            Assert.False(batch.TryStoreIn(_engine));
            Assert.Equal([Apple, other, Apple], batch.Items.ToArray());
        });
    }

    private static WriteItem Put(string key, VersionSet set) => new(StorageKey.Of(key), set, hintFor: null, ConflictMode.Siblings, WriteCause.Put);

    private WriteBatch Received(params WriteItem[] items)
    {
        var sent = new WriteBatch([.. items]);
        return (WriteBatch)fixture.Serializer.ReadLent(fixture.Serializer.ToBinary(sent), fixture.Serializer.Manifest(sent));
    }
}
