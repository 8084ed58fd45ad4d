using System.Collections.Immutable;
using Dynamo.Core.Disasters;
using Dynamo.Core.Membership;
using Dynamo.Core.Replicas;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Core.Tombstones;

namespace Dynamo.Core.Tests.Disasters;

/// <summary>The real rules of the roll calls on three nodes, when more than one store is replaced.</summary>
[Trait("Level", "Gate")]
public sealed class DisasterModelTests
{
    private const long Founding = 1000;
    private static readonly NodeId[] Nodes = [new("a"), new("b"), new("c")];

    private static readonly ClusterState Founded = ModelNode.Founded(FeatureLevel.V090, Founding, Nodes);

    /// <summary>
    /// Every interleaving of gossip, calls, answers and refills, after a and b have lost their volumes.
    /// </summary>
    [Theory]
    [InlineData(true, true, false)]
    [InlineData(false, true, true)]
    [InlineData(true, false, true)]
    public void Detached_volumes_stay_current_only_with_both_the_flags_and_the_record(
        bool flags, bool records, bool becomesOld)
    {
        // The worst start: a's volume has answered a call that b's has not heard of.
        var volume = ModelNode.Boot(Nodes[1], After(Founded, calls: 1), ModelNode.Intact);
        var known = After(Founded, calls: 1);
        known = ModelNode.Answer(known.With(new RollCalls(known).Begin()), Nodes[0]);
        var intact = ModelNode.Boot(Nodes[2], Boot(known, known), ModelNode.Intact);
        ImmutableArray<ModelNode> start = [Replaced(Nodes[0]), Replaced(Nodes[1]), intact];

        var worlds = ModelNode.Search(start, world => Steps(world, records));

        Assert.Equal(
            becomesOld, worlds.Any(world => world.Any(node => volume.Receive(node.Id, node.State).Store.IsOld)));

        // The gap of a crash raises no flag.
        ModelNode Replaced(NodeId id) => flags
            ? ModelNode.Boot(id, ClusterState.Empty, ModelNode.Blank).MeetFormerLife().Receive(intact.Id, intact.State)
            : ModelNode.Boot(id, intact.State, ModelNode.Intact with { Gaps = StoreGaps.None.Open(default, default) });
    }

    [Theory]
    [InlineData(Founding - 500)]
    [InlineData(Founding + 500)]
    public void An_original_disk_never_condemns_a_recovery_and_is_old_before_the_recovery_reaps(long nowMs)
    {
        foreach (var (copy, original, since) in Forks())
        {
            var marked = ModelNode.Boot(Nodes[0], copy, ModelNode.MarkedCopy).Receive(Nodes[1], Founded);
            var recovered = After(marked.State.With(marked.Store.FirstRollCall(marked.State, nowMs)!), since);
            var (running, returned) = (new RollCalls(recovered).Stamp, new RollCalls(original).Stamp);
            var met = new RollCalls(recovered.Merge(original));

            Assert.Equal(running, met.Stamp);
            Assert.False(met.IsOld(running));
            // A member may be behind the one that reaps.
            if (running.Call + RollStamp.MaxLag > AnswerLog.CallsToReap)
                Assert.True(met.IsOld(returned) && !running.Matches(returned));
            if (since == 0) Assert.False(met.IsOld(returned));
        }
    }

    [Fact]
    public void A_disk_of_an_unmarked_fork_condemns_the_running_stores_unless_it_is_marked()
    {
        Assert.Contains(Forks(), fork => Condemns(fork, ModelNode.Intact));
        Assert.DoesNotContain(Forks(), fork => Condemns(fork, ModelNode.MarkedCopy));

        static bool Condemns((ClusterState Copy, ClusterState Original, int Since) fork, StoreFacts disk)
        {
            var returned = ModelNode.Boot(Nodes[0], fork.Original, disk);
            var running = ModelNode.Boot(Nodes[1], After(fork.Copy, fork.Since), ModelNode.Intact);
            return running.Receive(returned.Id, returned.State).Store.IsOld;
        }
    }

    [Theory]
    [InlineData(FeatureLevel.V080)]
    [InlineData(FeatureLevel.V090)]
    public void Volumes_that_meet_a_founding_of_empty_stores_show_a_possible_loss(FeatureLevel ofVolumes)
    {
        var volumes = Boot(Founded with { Header = new(ofVolumes, Founding) }, ClusterState.Empty);
        var empties = Boot(Founded.With(new ClusterHeader(FeatureLevel.V090, Founding + 1)), ClusterState.Empty);
        Assert.False(PossibleLoss.Stands(Boot(volumes.With(new ClusterHeader(FeatureLevel.V090)), volumes)));
        Assert.False(PossibleLoss.Stands(Boot(empties, empties)));

        var met = Boot(empties.Merge(volumes), volumes);

        Assert.True(PossibleLoss.Stands(met));
        Assert.False(PossibleLoss.Stands(Boot(PossibleLoss.Accept(met), met)));
    }

    /// <summary>
    /// Every interleaving of gossip, rounds and restarts, after c has started on a disk of an abandoned recovery.
    /// </summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void One_disk_of_an_abandoned_recovery_condemns_no_member_of_the_majority(bool wasRestore)
    {
        var live = After(Founded, calls: 1);
        var stray = Abandoned(wasRestore);
        ImmutableArray<ModelNode> start = [Running(Nodes[0], live), Running(Nodes[1], live), Running(Nodes[2], stray)];

        Assert.DoesNotContain(ModelNode.Search(start, Meetings), world => world.Any(node => node.Store.IsOld));
    }

    /// <summary>The same, after b has also lost its disk.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    [Trait("Level", "Gate")]
    public void An_empty_store_gives_an_abandoned_recovery_no_majority(bool wasRestore)
    {
        var stray = Running(Nodes[2], Abandoned(wasRestore));
        var empty = ModelNode.Boot(Nodes[1], ClusterState.Empty, ModelNode.Blank, rounds: 1).MeetFormerLife();
        ImmutableArray<ModelNode> start = [Running(Nodes[0], After(Founded, calls: 1)), empty, stray];

        Assert.DoesNotContain(ModelNode.Search(start, Meetings), world => world[0].Store.IsOld);
    }

    [Fact]
    public void One_old_disk_among_recovered_members_becomes_old_and_condemns_none()
    {
        var (old, recovered) = (After(Founded, calls: 1), Abandoned(wasRestore: true));
        ImmutableArray<ModelNode> start =
            [Running(Nodes[0], old), Running(Nodes[1], recovered), Running(Nodes[2], recovered)];

        Assert.All(ModelNode.Search(start, Meetings), world =>
        {
            Assert.DoesNotContain(world[1..], node => node.Store.IsOld);
            Assert.True(world[1..].Aggregate(world[0], (node, peer) => node.Receive(peer.Id, peer.State)).Store.IsOld);
        });
    }

    // A recovery that has run for long enough to make every earlier store old.
    private static ClusterState Abandoned(bool wasRestore)
    {
        var empty = ModelNode.Founded(FeatureLevel.V090, Founding + 1, Nodes);
        var copy = ModelNode.Boot(Nodes[2], Founded, ModelNode.MarkedCopy).Receive(Nodes[1], Founded);
        var restored = empty.With(new RollCalls(empty).BeginRestore(Founding + 1, ModelNode.NowMs));
        var begun = wasRestore ? restored : copy.BeginCall().State;
        return After(begun, RollStamp.MaxLag);
    }

    private static ModelNode Running(NodeId id, ClusterState state) =>
        ModelNode.Boot(id, state, ModelNode.Intact, rounds: 1);

    private static IEnumerable<ImmutableArray<ModelNode>> Meetings(ImmutableArray<ModelNode> world)
    {
        foreach (var (i, node) in world.Index().Where(node => !node.Item.Store.IsOld))
        {
            yield return world.SetItem(i, node.Round());
            yield return world.SetItem(i, node.Restart());
            foreach (var peer in world.RemoveAt(i)) yield return world.SetItem(i, node.Receive(peer.Id, peer.State));
        }
    }

    private static ClusterState Boot(ClusterState state, ClusterState saved) => Nodes.Aggregate(state, (all, node) =>
        ModelNode.Boot(node, saved, saved.Members.IsEmpty ? ModelNode.Blank : ModelNode.Intact)
            .Change(all).Report().State);

    private static IEnumerable<(ClusterState Copy, ClusterState Original, int Since)> Forks() =>
        from before in Enumerable.Range(0, 5)
        from lost in Enumerable.Range(0, 9)
        from since in Enumerable.Range(0, 9)
        select (After(Founded, before), After(Founded, before + lost), since);

    private static IEnumerable<ImmutableArray<ModelNode>> Steps(ImmutableArray<ModelNode> world, bool records)
    {
        foreach (var (i, node) in world.Index())
        {
            var reported = node.Report();
            if (!node.Facts.Gaps.IsEmpty)
            {
                var seesLoss = records && !world[1 - i].Facts.Gaps.IsEmpty;
                var filled = seesLoss ? reported.Change(PossibleLoss.Record(reported.State, "fill")) : reported;
                yield return world.SetItem(i, filled.Refill());
            }
            foreach (var peer in world.RemoveAt(i))
                yield return world.SetItem(i, node.Change(node.State.With(peer.State.Entries)));
            yield return world.SetItem(i, reported);
            yield return world.SetItem(i, reported.AnswerCall());
            yield return world.SetItem(i, reported.BeginCall());
        }
    }

    private static ClusterState After(ClusterState state, int calls) => ModelNode.After(state, calls);
}
