using Akka.Actor;
using Dynamo.Core.Ring;
using Dynamo.Core.Versioning;
using Dynamo.Protocol;
using Dynamo.Tests.Support;

namespace Dynamo.Backup.Tests;

public sealed class ReplicaReadsTests
{
    [Fact]
    public async Task A_record_whose_slices_do_not_advance_counts_as_unreadable()
    {
        using var system = ActorSystem.Create("reads");
        using var limit = new CancellationTokenSource(Given.Long);
        var replica = system.ActorOf(Props.Create(() => new StuckReplica()));

        var read = await system.Outside(ReplicaReads.ReadAsync(replica, [StorageKey.Of("large")], Given.Long, limit.Token));

        Assert.True(Assert.Single(read.Answers).IsFailed);
    }

    private sealed class StuckReplica : ReceiveActor
    {
        public StuckReplica()
        {
            Receive<ReadBatch>(_ => Sender.Tell(new ReadAnswers([new ReadAnswer(null, Digest: 1)])));
            Receive<SliceRequest>(_ => Sender.Tell(new SetSlice(VersionSet.Empty, Given.Dot(1, 1, 1))));
        }
    }
}
