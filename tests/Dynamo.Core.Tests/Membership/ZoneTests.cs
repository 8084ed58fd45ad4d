using Dynamo.Core.Buckets;
using Dynamo.Core.Membership;
using Dynamo.Core.Planning;
using Dynamo.Core.Replicas;
using Dynamo.Core.Ring;
using Dynamo.Core.Tests.Ring;

namespace Dynamo.Core.Tests.Membership;

/// <summary>Zones and weights hold at founding, after every plan, and for every N.</summary>
public sealed class ZoneTests
{
    private const int Partitions = 128;
    private static readonly BucketOptions Defaults = BucketOptions.Default;
    private static readonly Member[] TwoZones = [.. Enumerable.Range(1, 6).Select(i => Node(i, i <= 3 ? "east" : "west", 1))];

    [Fact]
    [Trait("Level", "Gate")]
    public void Any_founding_and_any_plan_agree_with_the_oracle() => Seeds.Run(100, random =>
    {
        var (zones, maxWeight, next) = (random.Next(5), random.Next(1, 4), 0);
        Member New() => Node(++next, zones == 0 ? "" : $"z{random.Next(zones)}", random.Next(maxWeight) + 1);
        Member[] founders = [.. Enumerable.Range(0, random.Next(5, 9)).Select(_ => New())];
        var state = Settled(Rebalanced(Founded(founders, late: random.Next(3))));
        Check(state);
        for (var step = 1; step <= 4; step++)
        {
            state = state.With($"b{random.Next(2)}", new BucketEntry(step, Defaults with { Quorum = new(random.Next(1, 6), 1, 1) }));
            var (up, joining) = (state.Ring.To.Nodes.Order().ToArray(), New());
            state = up.Length > 5 && random.Next(2) == 0
                ? state.Stage(up[random.Next(up.Length)], ChangeKind.Leave) : state.With(joining).Stage(joining.Id, ChangeKind.Join);
            state = CommitAndCheckTransfers(state);
            Check(state);
            Assert.Throws<PlanException>(() => RingPlan.Of(state, Defaults, _ => true));
        }
    });

    [Fact]
    public void The_ring_of_an_earlier_release_stays_until_a_commit_spreads_it()
    {
        var old = RingVersion.Founding(HashRing.Founding(TwoZones.Select(m => m.Id), Partitions, 3));
        var state = Rebalanced(Founded(TwoZones, late: 5).With(old));
        Assert.Equal((old, 43), (state.Ring, Rebalancing.InOneZone(state, Defaults)));
        Assert.Equal(0, Rebalancing.InOneZone(CommitAndCheckTransfers(state), Defaults));
    }

    [Fact]
    public void Two_replicas_in_one_of_three_zones_are_found_until_a_commit_spreads_them()
    {
        Member[] paired = [.. Enumerable.Range(1, 6).Select(i => Node(i, $"z{(i - 1) / 2}", 1))];
        var blind = RingVersion.Founding(HashRing.Founding(paired.Select(m => m.Id), Partitions, 3));
        var state = Founded(paired, late: 5).With(blind);

        Assert.Equal(0, Rebalancing.InOneZone(state, Defaults));
        Assert.InRange(Rebalancing.SharingAZone(state, Defaults), 1, Partitions);
        Assert.Equal(0, Rebalancing.SharingAZone(CommitAndCheckTransfers(state), Defaults));
    }

    [Theory]
    [InlineData(4, 1)]
    [InlineData(8, 3)]
    public void An_N_above_the_length_of_the_lists_is_spread_once_its_bucket_has_moved(int zones, int maxWeight)
    {
        var state = Founded([.. Enumerable.Range(1, 8).Select(i => Node(i, $"z{i % zones}", 1 + (i % maxWeight)))], late: 0)
            .With("wide", new BucketEntry(1, Defaults with { Quorum = new(4, 1, 1) }))
            .With("wide", BucketMove.None with { Generation = 1, N = 4 });
        Check(Settled(Rebalanced(state)));
    }

    [Fact]
    public void A_wiped_founder_that_starts_alone_does_not_replace_the_ring()
    {
        var state = Founded(TwoZones, late: 0);
        Assert.Equal(state.Ring, state.Merge(Founded(TwoZones, late: 5)).Ring);
    }

    private static void Check(ClusterState state)
    {
        var nodes = state.Present.Where(m => m.Status == MemberStatus.Up).ToDictionary(m => m.Id, m => m.Claimant);
        Assert.Equal(0, Rebalancing.SharingAZone(state, Defaults));
        var (zones, sizes) = (nodes.Values.DistinctBy(ClaimOracle.ZoneOf).Count(), state.ReplicaCounts(Defaults));
        for (var n = 1; n <= sizes[^1]; n++)
        {
            var lists = Primaries(state, n);
            Assert.All(lists, list => Assert.Equal(Math.Min(n, zones), list.DistinctBy(o => ClaimOracle.ZoneOf(nodes[o])).Count()));
            if (!sizes.Contains(n)) continue;
            var shares = ClaimOracle.Shares(Partitions, nodes.Values, n);
            var excess = shares.ToDictionary(s => s.Key, s => lists.Count(list => list.Contains(s.Key)) - s.Value);
            Assert.All(excess.Values, e => Assert.InRange(Math.Abs(e), 0, n == sizes[^1] ? 2 : 0.05 * Partitions));
            if (n == sizes[^1]) continue;
            // A smaller N chooses among the owners under the next larger one. No chain of other choices is fairer.
            var swaps = (
                from pair in lists.Zip(Primaries(state, sizes.First(size => size > n)))
                from over in pair.First
                from under in pair.Second.Except(pair.First)
                where pair.First.Except([over]).Append(under).DistinctBy(o => ClaimOracle.ZoneOf(nodes[o]))
                    .Count() == Math.Min(n, zones)
                select (over, under)).ToHashSet();
            foreach (var via in nodes.Keys)
                swaps.UnionWith([.. from a in swaps where a.under == via from b in swaps where b.over == via select (a.over, b.under)]);
            Assert.All(swaps, swap => Assert.True(excess[swap.over] - excess[swap.under] < 2, $"N = {n}: {swap}"));
        }
    }

    // Under no N does a node become a primary without receiving the partition.
    private static ClusterState CommitAndCheckTransfers(ClusterState state)
    {
        var moving = RingPlan.Of(state, Defaults, _ => true).Commit(state, state.Ring.To.Nodes.Min(), _ => true);
        var settled = Settled(moving);
        foreach (var n in state.ReplicaCounts(Defaults))
        {
            var (before, during, after) = (Primaries(state, n), Primaries(moving, n), Primaries(settled, n));
            for (var p = 0; p < Partitions; p++)
                Assert.Empty(after[p].Except(moving.Ring.Incoming(p)).Union(during[p]).Except(before[p]));
        }
        return settled;
    }

    private static NodeId[][] Primaries(ClusterState state, int n) =>
        [.. Enumerable.Range(0, Partitions).Select(p => Placement.For(state, p, n).Primaries.ToArray())];

    private static ClusterState Founded(Member[] founders, int late)
    {
        var byName = RingVersion.Founding(HashRing.Founding([.. founders.Select(m => m.Id)], Partitions, 3));
        var state = ClusterState.Empty.With(late == 0 ? FirstRing.Of(founders, Partitions, 3) : byName.AsProvisional());
        return founders.Aggregate(state, (all, member) => all.With(member));
    }

    private static ClusterState Rebalanced(ClusterState state) => Rebalancing.Apply(new(new("n1"), state, []), Defaults);

    private static ClusterState Settled(ClusterState state) =>
        (from p in Enumerable.Range(0, Partitions) from node in state.Ring.Incoming(p) select (node, p))
            .Aggregate(state, (all, got) => all.With(all.Ring.With(got.node, got.p)));

    private static Member Node(int i, string zone, int weight) =>
        new(new NodeId($"n{i}"), new NodeAddress("h", i), 1, MemberStatus.Joining, zone, weight);
}
