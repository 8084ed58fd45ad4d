using Dynamo.Core.Buckets;
using Dynamo.Core.Membership;
using Dynamo.Core.Planning;
using Dynamo.Core.Replicas;
using Dynamo.Core.Ring;

namespace Dynamo.Core.Tests.Membership;

/// <summary>Removals that are committed while another plan is in progress.</summary>
public sealed class OvertakingTests
{
    private const int Partitions = 32;
    private static readonly BucketOptions Defaults = BucketOptions.Default;

    [Fact]
    public void Every_partition_that_may_have_moved_keeps_its_planned_primaries_and_a_follow_up_finishes_the_change() =>
        Seeds.Run(60, random =>
        {
            var (founders, joiners) = (random.Next(4, 8), random.Next(1, 4));
            var state = Joining(founders, joiners, zones: random.Next(2) * 3, otherN: random.Next(1, 5));
            foreach (var partition in Enumerable.Range(0, Partitions).Where(_ => random.Next(3) == 0)) state = Moved(state, partition);
            var (overtaken, nodes) = (state.Ring, state.Members.Keys.ToArray());
            random.Shuffle(nodes);
            state = Staging.Stage(state, nodes[0], ChangeKind.ForceRemove, null);
            if (random.Next(2) == 0) state = Staging.Stage(state, nodes[1], ChangeKind.Leave, null);

            var (planned, plan) = (state, Plan(state));
            state = plan.Commit(state, nodes[2], _ => true);

            foreach (var partition in Enumerable.Range(0, Partitions).Where(partition => !overtaken.IsMoved(partition)))
            {
                foreach (var n in state.ReplicaCounts(Defaults))
                {
                    var kept = plan.Target.Primaries(partition, n).ToArray();
                    Assert.Empty(overtaken.To.Primaries(partition, n).ToArray().Except([nodes[0], .. kept]));
                }
            }
            state = Settled(state);
            Assert.Equal(plan.NeedsFollowUp ? PlanFate.Pending : PlanFate.Done, PlanFates.Of(plan, planned, state));
            Assert.Equal(PlanFates.Of(plan, planned, state), PlanFates.OfCurrent(planned, state));
            if (random.Next(2) == 0) state = Staging.Stage(state, nodes[2], ChangeKind.Leave, null);
            var forgotten = state.Staged.Select(change => change.Key).ToArray();
            state = Settled(Rebalancing.Apply(new ClusterView(state.Ring.To.Nodes.Min(), state, []), Defaults));
            Assert.Equal(forgotten, state.Staged.Select(change => change.Key));
            Assert.Equal(PlanFate.Done, PlanFates.Of(plan, planned, state));
            Assert.Equal(PlanFate.Done, PlanFates.OfCurrent(planned, state));
            Assert.True(PlanFates.HasWon(plan, state.Ring));
            Assert.All(Claim.Quotas(Partitions, plan.Claimants, state.MaxReplicas(Defaults)), quota =>
                Assert.InRange(state.Ring.To.PartitionsOwnedBy(quota.Key), quota.Value.Min, quota.Value.Max));
        });

    [Fact]
    public void A_wait_for_the_current_plan_outlasts_a_contact_that_knows_less_and_notices_a_clear()
    {
        var (self, before) = (new NodeId("n0"), Settled(Joining(founders: 4, joiners: 1)));
        var staged = Staging.Stage(before, new("n3"), ChangeKind.Leave, null);
        var waiting = WaitingPlan.Order(staged, Plan(staged), self);
        var moving = Plan(staged).Commit(waiting, self, _ => true);

        Assert.Equal(PlanFate.Done, PlanFates.OfCurrent(staged, staged));
        Assert.Equal(PlanFate.Pending, PlanFates.OfCurrent(waiting, before));
        Assert.Equal(PlanFate.Pending, PlanFates.OfCurrent(waiting, moving));
        Assert.Equal(PlanFate.Pending, PlanFates.OfCurrent(moving, before));
        Assert.Equal(PlanFate.Done, PlanFates.OfCurrent(waiting, Settled(moving)));
        Assert.Equal(PlanFate.Dropped, PlanFates.OfCurrent(waiting, Staging.Clear(new ClusterView(self, waiting, []))));
        Assert.Equal(PlanFate.Dropped, PlanFates.OfCurrent(waiting, waiting.Stage(new("n2"), ChangeKind.ForceRemove)));
    }

    [Fact]
    public void The_removal_of_a_dead_joiner_moves_nothing()
    {
        var plan = Plan(Staging.Stage(Joining(founders: 8, joiners: 1), new("n8"), ChangeKind.ForceRemove, null));

        Assert.Empty(plan.Moves);
        Assert.False(plan.NeedsFollowUp);
    }

    private static RingPlan Plan(ClusterState state) => RingPlan.Of(state, Defaults, _ => true);

    private static ClusterState Joining(int founders, int joiners, int zones = 0, int otherN = 3)
    {
        var members = Enumerable.Range(0, founders + joiners).Select(i => new Member(
            new($"n{i}"), new("127.0.0.1", 7100 + i), 1, MemberStatus.Joining, zones == 0 ? "" : $"z{i % zones}", 1)).ToArray();
        var state = members.Aggregate(ClusterState.Empty.With(new ClusterHeader(FeatureLevel.V0110)), (all, member) => all.With(member))
            .With("other", new BucketEntry(1, Defaults with { Quorum = new(Math.Min(otherN, founders + joiners - 2), 1, 1) }))
            .With(RingVersion.Founding(HashRing.Founding(members.Take(founders).Select(member => member.Id), Partitions, 3)));
        state = members.Skip(founders).Aggregate(state, (all, member) => Staging.Stage(all, member.Id, ChangeKind.Join, null));
        return Plan(state).Commit(state, members[0].Id, _ => true);
    }

    private static ClusterState Moved(ClusterState state, int partition) => state.Ring.Incoming(partition)
        .Aggregate(state, (all, node) => all.Received(node, partition, all.Ring.Epoch, all.Ring.PlanId));

    private static ClusterState Settled(ClusterState state) => Enumerable.Range(0, Partitions).Aggregate(state, Moved);
}
