using Dynamo.Core.Buckets;
using Dynamo.Core.Storage;
using Dynamo.Core.Versioning;
using Dynamo.Protocol;
using Dynamo.Storage.Memory;
using Dynamo.Tests.Support;

namespace Dynamo.Actors.Tests.Coordinator;

/// <summary>A client sends a conditional put to a second node when the first one does not answer. The first may have carried it out.</summary>
public sealed class ResentConditionTests(Peers peers) : CoordinatorTest(peers)
{
    [Theory]
    [InlineData(PutCondition.IfAbsent)]
    [InlineData(PutCondition.IfContext)]
    internal async Task The_put_s_own_value_does_not_refuse_it_and_stays_one_value(PutCondition condition)
    {
        Start();
        var n2 = ReplicaOf(Given.N2);
        var key = KeyOf(Given.N1);
        var put = Put(key, "apple") with { Terms = new PutTerms(condition) };
        using var held = new MemoryEngine(new StoreId(2));
        // The tombstone that it replaced is still here.
        await held.WriteAsync([new Mint(new RecordKey(key), Given.Delete(CausalContext.Empty), ConflictMode.Siblings)]);
        var deleted = held.Read(new RecordKey(key)).Versions;
        await held.WriteAsync([new Mint(new RecordKey(key), new Write(deleted.Clock, put.Value, false, put.WriteId, 0), ConflictMode.Siblings)]);

        Ask(put);
        ExpectRead(Replica, deleted);
        ExpectRead(n2, held.Read(new RecordKey(key)).Versions);
        ExpectRead(n2, held.Read(new RecordKey(key)).Versions);
        ExpectMint();
        Assert.Equal("apple", Given.Text(ExpectMerge(n2, held).Set));
        var reply = ExpectReply<PutReply>();
        Assert.Equal(new ConditionCheck(Given.N1, IsFirst: false, Answered: 0), reply.Check);
        Assert.Equal("apple", Given.Text(held.Read(new RecordKey(key)).Versions));
        var contexts = NewContexts();
        Assert.True(contexts.Open(reply.Context, key).Covers(deleted.Clock));
    }
}
