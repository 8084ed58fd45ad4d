using Dynamo.Core.Calls;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;

namespace Dynamo.Core.Tests.Calls;

public sealed class CertificateMoveTests
{
    private static readonly NodeAddress First = new("a", 7100);
    private static readonly NodeAddress Second = new("b", 7100);
    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(1);
    private readonly CertificateMove _move = new();

    [Fact]
    public void One_node_at_a_time_is_avoided_from_its_check_until_its_new_connection()
    {
        Assert.True(_move.TryBegin([First, Second], default));
        (MovePhase, TimeSpan?)[] phases = [(MovePhase.Checking, null), (MovePhase.Draining, Tick), (MovePhase.Dialling, Tick)];
        foreach (var phase in phases)
        {
            Assert.False(_move.TryBegin([Second], Tick));
            Assert.Equal((First, phase), (_move.Node, (_move.Phase, _move.AvoidedSince)));
            _move.Advance(Tick);
        }
        Assert.Null(_move.AvoidedSince);
        Assert.True(_move.TryBegin([Second], Tick));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2)]
    public void Every_phase_ends_and_the_node_s_turn_comes_again(int phasesDone)
    {
        _move.TryBegin([First], default);
        for (var i = 0; i < phasesDone; i++) _move.Advance(default);
        _move.TimePassed(CertificateMove.PhaseLimit - Tick);
        Assert.NotEqual(MovePhase.None, _move.Phase);
        _move.TimePassed(CertificateMove.PhaseLimit);
        Assert.Equal((MovePhase.None, null), (_move.Phase, _move.AvoidedSince));
        var retryAt = CertificateMove.PhaseLimit + CertificateMove.RetryInterval;
        Assert.False(_move.TryBegin([First], retryAt - Tick));
        Assert.True(_move.TryBegin([First], retryAt));
    }

    [Fact]
    public void The_avoided_node_gets_a_request_only_after_all_others()
    {
        NodeId[] nodes = [new("a"), new("b")];
        var state = ClusterState.Empty.With(RingVersion.Founding(new HashRing(1, [[.. nodes]])))
            .With(new Member(nodes[0], First, 1, MemberStatus.Up, "", 1))
            .With(new Member(nodes[1], Second, 1, MemberStatus.Up, "", 1));
        var router = new Router(Tick, Tick) { Avoided = nodes[0] };
        router.TryUse(nodes[0], state, []);
        foreach (var node in nodes) router.Reach.Heard(node);
        var key = StorageKey.Of("cart");
        Assert.Equal((nodes[1], nodes[0]), (router.Next(key, []), router.Next(key, [nodes[1]])));
        Assert.Equal(nodes[1], router.Sharing(key, n: 2, _ => new Backlog(Waiting: 1), inFlight: 8, default));
    }

    [Fact]
    public void A_node_that_has_failed_comes_after_the_others()
    {
        _move.TryBegin([First, Second], default);
        _move.Fail(default);
        _move.TryBegin([First, Second], CertificateMove.RetryInterval);
        Assert.Equal(Second, _move.Node);
    }
}
