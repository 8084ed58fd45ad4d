using Dynamo.Core.Buckets;
using Dynamo.Core.DataTypes;
using Dynamo.Core.Versioning;
using Dynamo.Protocol;
using Dynamo.Tests.Support;

namespace Dynamo.Actors.Tests.Coordinator;

/// <summary>The read that precedes an update of a data type.</summary>
public sealed class UpdateTests(Peers peers) : CoordinatorTest(peers)
{
    [Fact]
    public void Without_a_read_quorum_nothing_is_written()
    {
        Start(nodes: 2);
        var n2 = ReplicaOf(Given.N2);
        Ask(Increment());
        ExpectRead(Replica, VersionSet.Empty);
        ExpectRead(n2);
        n2.Reply(new ReadAnswers([ReadAnswer.Failed]));
        Assert.False(ExpectFailure(FailureKind.QuorumNotMet).MayBeWritten);
        Assert.False(Replica.HasMessages);
    }

    [Fact]
    public void An_update_with_w_1_needs_no_other_node()
    {
        Start();
        Ask(Increment(new QuorumOverrides(W: 1)));
        ExpectMint();
        Assert.Equal(1, ExpectReply<PutReply>().Counter);
    }

    private PutRequest Increment(QuorumOverrides? quorum = null) =>
        Put(KeyOf(Given.N1), "", quorum) with { Terms = new PutTerms(Operation: new DataOperation.Add(1)) };
}
