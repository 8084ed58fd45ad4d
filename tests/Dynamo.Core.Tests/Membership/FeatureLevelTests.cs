using Dynamo.Core.Calls;
using Dynamo.Core.Gossip;
using Dynamo.Core.Membership;
using Dynamo.Core.Replicas;
using Dynamo.Core.Ring;
using Dynamo.Core.Wire;
using static Dynamo.Core.Membership.FeatureLevel;

namespace Dynamo.Core.Tests.Membership;

/// <summary>The cluster header as node a decides it.</summary>
public sealed class FeatureLevelTests
{
    private static readonly NodeId A = new("a"), B = new("b"), C = new("c");
    private static readonly ClusterState Alone = ClusterState.Empty.With(Of(A));
    private static readonly ClusterState Upgraded = Found(Alone.With(Of(B))) with { Header = default };
    private static readonly ClusterState Previous = Upgraded.With(new ClusterHeader(V0150));
    private readonly LevelVotes _votes = new(isHeld: false);

    [Fact]
    public void The_level_rises_once_each_member_has_been_up_after_the_last_vote()
    {
        var (votes, state) = (new LevelVotes(isHeld: false), Upgraded.With(Of(C)));
        state = state with { Members = state.Members.SetItem(C, state.Members[C] with { Status = MemberStatus.Up }) };
        FeatureLevel? LevelWithout(NodeId down) => votes.Count(new ClusterView(A, state, [down])).Level;

        votes.Heard(Vote(V0160) with { Incarnation = 2 }, state);
        Assert.Null(LevelWithout(C));
        votes.Heard(Vote(V0160) with { Node = C, Incarnation = 2 }, state);
        Assert.Null(LevelWithout(B));
        Assert.Equal(V0160, LevelWithout(C));
    }

    [Theory]
    [InlineData(V0160, 2, false, false, V0160)]
    [InlineData(V050, 2, false, false, null)]
    [InlineData(V060, 2, false, false, null)]
    [InlineData(V0160, 1, false, false, null)] // The peer has restarted since its vote.
    [InlineData(V0160, 2, true, false, null)]
    [InlineData(V0160, 2, false, true, V0160)] // So low a level cannot be held.
    internal void The_level_rises_when_all_accept_it(FeatureLevel vote, long incarnation, bool isDown, bool isHeld, FeatureLevel? level)
    {
        var votes = new LevelVotes(isHeld);
        votes.Heard(Vote(vote) with { Incarnation = incarnation }, Upgraded);
        Assert.Equal(level, votes.Count(new ClusterView(A, Upgraded, isDown ? [B] : [])).Level);
    }

    [Fact]
    public void A_newcomer_has_a_vote_only_while_it_runs()
    {
        _votes.Heard(Vote(V0160), Upgraded);
        Assert.Null(_votes.Count(new ClusterView(A, Upgraded.With(Of(C)), [])).Level);
        Assert.Equal(V0160, _votes.Count(new ClusterView(A, Upgraded.With(Of(C)), [C])).Level);
    }

    [Fact]
    public void A_raised_level_refuses_old_nodes_and_outlasts_a_hold()
    {
        var (raised, held) = (Upgraded.With(new ClusterHeader(V0160)), new LevelVotes(isHeld: true));
        Assert.Equal((false, true), (LevelVotes.IsTooOld(Vote(V0150), Previous), LevelVotes.IsTooOld(Vote(V0150), raised)));
        Assert.Equal((V0150, V0160), (held.Announced(Previous), held.Announced(raised)));
        held.Heard(Vote(V0160), Previous);
        Assert.Equal(V0150, held.Count(new ClusterView(A, Previous, [])).Level);
    }

    [Fact]
    public void Below_level_0_15_0_an_upgraded_minority_yields_and_a_majority_does_not()
    {
        var votes = new LevelVotes(isHeld: true);
        var state = Found(Alone.With(Of(B)).With(Of(C))) with { Header = new(V0130) };

        Assert.Equal(V0160, votes.Announced(state));
        Assert.True(LevelVotes.IsTooOld(Vote(V0150), state) && votes.MustYield(Vote(V0150), state));
        Assert.False(votes.MustYield(Vote(V0150) with { Node = new("stranger") }, state));
        votes.Heard(Vote(V0160) with { Node = C }, state);
        Assert.False(votes.MustYield(Vote(V0150), state));
    }

    [Fact]
    public void The_header_is_saved_and_gossiped_as_entries_that_the_previous_release_relays()
    {
        var (state, to) = (Upgraded.With(new ClusterHeader(V070, 7)), new ByteWriter(256));
        StateCodec.Write(to, state);
        var from = new ByteReader(to.ToArray());
        Assert.Equal(state, StateCodec.ReadState(ref from));
        Assert.Equal(state, Upgraded.Merge(GossipDigest.Difference(state, GossipDigest.MarksOf(Upgraded))));
        var relayed = Upgraded.With(new NodeId("#level"), new StagedChange(0, 4, ChangeKind.None))
            .With(new NodeId("#founding"), new StagedChange(0, 7, ChangeKind.None));
        Assert.Equal(GossipDigest.HashOf(relayed), GossipDigest.HashOf(state));
    }

    private static ClusterState Found(ClusterState state) => state.With(FirstRing.Of([.. state.Members.Values], 8, 2));

    private static Member Of(NodeId id) => new(id, new NodeAddress(id.Name, 1), 2, MemberStatus.Joining, "", 1);

    private static Origin Vote(FeatureLevel level) => new("dynamo", B, 2, (int)level, 0);
}
