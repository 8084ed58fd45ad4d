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
