using Akka.Actor;
using Dynamo.Actors.Storage;
using Dynamo.Core.Ring;
using Dynamo.Core.Versioning;
using Dynamo.Protocol;
using Dynamo.Storage.Memory;
using Dynamo.Tests.Support;

namespace Dynamo.Actors.Tests.Storage;

public sealed class BusyReplicaTests : Akka.TestKit.Xunit2.TestKit
{
    private const int Batches = 20;
    private const int Backlog = 8;

    [Theory]
    [InlineData(true, Batches - Backlog)]
    [InlineData(false, 0)]
    public void A_replica_with_a_backlog_shares_cached_reads_with_its_readers(bool shares, int forwarded)
    {
        using var engine = new MemoryEngine(new StoreId(1));
        var reader = CreateTestProbe();
        var props = StorageReplica.Props(Given.N1, engine, [reader.Ref], reader, sharesCachedReads: shares);
        var replica = (IInternalActorRef)ActorOfAsTestActorRef<StorageReplica>(props).Ref;

        replica.Suspend();
        for (var i = 0; i < Batches; i++) replica.Tell(new ReadBatch([new ReadItem(StorageKey.Of("k"), null, false)]), TestActor);
        replica.Resume();

        Assert.All(reader.ReceiveN(forwarded, Given.Long), message => Assert.IsType<BegunReads>(message));
        Assert.All(ReceiveN(Batches - forwarded, Given.Long), message => Assert.IsType<ReadAnswers>(message));
    }
}
