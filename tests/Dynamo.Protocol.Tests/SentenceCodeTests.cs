using Dynamo.Core.Buckets;
using Dynamo.Core.Gossip;
using Dynamo.Core.Identity;
using Dynamo.Core.Links;
using Dynamo.Core.Membership;
using Dynamo.Core.Replicas;
using Dynamo.Core.Ring;
using Dynamo.Core.Wire;

namespace Dynamo.Protocol.Tests;

/// <summary>The codes that a node sets survive the wire.</summary>
public sealed class SentenceCodeTests
{
    private static readonly NodeId Node = new("n1");

    [Fact]
    public void A_refusal_in_doubt_stays_in_doubt()
    {
        Assert.True(Sent(new AdminRefused(LinkException.InDoubt("no response").Message)).MayHaveTakenEffect);
        Assert.False(Sent(new AdminRefused("no response")).MayHaveTakenEffect);
    }

    [Fact]
    public void A_status_keeps_the_codes_of_its_warnings()
    {
        var empty = new Joining(Node, NodeAddress.Parse("a:1"), [], IsFounder: false, Copy: null, BucketOptions.Default);
        var copy = empty with { Copy = ClusterState.Empty };

        Assert.All([empty, copy], joining => Assert.Equal(joining.Conditions, ConditionsAfter(joining.Explain("no seed has one"))));
        Assert.Equal(NodeConditions.IsRejected, ConditionsAfter($"{Mismatches.Warning}: node n1 serves no requests"));
        Assert.Equal(NodeConditions.HasHungDisk, ConditionsAfter(HungDisks.WarningOf(Node)));
        Assert.Equal(NodeConditions.None, ConditionsAfter("in other words"));
    }

    private static AdminRefused Sent(AdminRefused refused)
    {
        var to = new ByteWriter();
        AdminCodec.Write(to, refused);
        var from = new ByteReader(to.ToArray());
        return AdminCodec.ReadRefused(ref from);
    }

    private static NodeConditions ConditionsAfter(string warning)
    {
        var to = new ByteWriter();
        AdminCodec.Write(to, new NodeStatus(Node, "", 0, 0, "", 0, 0, 0, [], 0, 0, 0, 0, 0, false) { Warnings = [warning] });
        var from = new ByteReader(to.ToArray());
        return AdminCodec.ReadStatus(ref from).Conditions;
    }
}
