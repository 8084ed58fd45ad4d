using System.Collections.Immutable;
using Dynamo.Core.Losses;
using Dynamo.Core.Membership;
using Dynamo.Core.Replicas;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Core.Tombstones;

namespace Dynamo.Core.Tests.Disasters;

/// <summary>The real rules of the roll calls on three nodes, when more than one store is replaced.</summary>
public sealed class DisasterModelTests
{
    private const long Founding = 1000;
    private static readonly NodeId[] Nodes = [new("a"), new("b"), new("c")];

    private static readonly ClusterState Founded = Nodes.Aggregate(
        ClusterState.Empty.With(new ClusterHeader(FeatureLevel.V090, Founding))
            .With(RingVersion.Founding(HashRing.Founding(Nodes, 2, replicas: 3))),
        (state, node) => state.With(new Member(node, new(node.Name, 1), 1, MemberStatus.Up, "", 1)));

    /// <summary>Every interleaving of gossip, calls, answers and refills, after a and b have lost their volumes.</summary>
    [Theory]
    [InlineData(true, true, false)]
    [InlineData(false, true, true)]
    [InlineData(true, false, true)]
    public void Detached_volumes_stay_current_only_with_both_the_flags_and_the_record(
        bool flags, bool records, bool becomesOld)
    {
        // The worst start: a's volume has answered a call that b's has not heard of.
        var volume = new RollCalls(After(Founded, calls: 1)).Stamp;
        var known = Answer(Begin(After(Founded, calls: 1)), Nodes[0]);
        ImmutableArray<Store> start = [new(known, IsRefilling: true), new(known, IsRefilling: true), new(known, false)];
        var (seen, open) = (new HashSet<string>(), new Stack<ImmutableArray<Store>>([start]));
        while (open.TryPeek(out var world) && !world.Any(store => new RollCalls(store.State).IsOld(volume)))
        {
            foreach (var next in Steps(open.Pop(), flags, records).Where(next => seen.Add(string.Concat(next))))
                open.Push(next);
        }

        Assert.Equal(becomesOld, open.Count > 0);
    }

    [Theory]
    [InlineData(Founding - 500)]
    [InlineData(Founding + 500)]
    public void An_original_disk_never_condemns_a_recovery_and_is_old_before_the_recovery_reaps(long nowMs)
    {
        foreach (var (copy, original, since) in Forks())
        {
            var forgotten = RollCalls.Forget(copy);
            var recovered = After(forgotten.With(new RollCalls(forgotten).BeginRecovery(Founding, nowMs)), since);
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
        Assert.Contains(Forks(), fork => Condemns(fork.Original, After(fork.Copy, fork.Since)));
        Assert.DoesNotContain(Forks(), fork => Condemns(RollCalls.Forget(fork.Original), After(fork.Copy, fork.Since)));

        static bool Condemns(ClusterState disk, ClusterState running) =>
            new RollCalls(running.Merge(disk)).IsOld(new RollCalls(running).Stamp);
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

    private static ClusterState Boot(ClusterState state, ClusterState saved) => Nodes.Aggregate(state, (all, node) =>
        new StoreHistory(node, saved).Update(all, StoreGaps.OfNewStore.Close(KeyRange.All.First, KeyRange.All.Last)));

    private static IEnumerable<(ClusterState Copy, ClusterState Original, int Since)> Forks() =>
        from before in Enumerable.Range(0, 5)
        from lost in Enumerable.Range(0, 9)
        from since in Enumerable.Range(0, 9)
        select (After(Founded, before), After(Founded, before + lost), since);

    private static IEnumerable<ImmutableArray<Store>> Steps(ImmutableArray<Store> world, bool flags, bool records)
    {
        foreach (var (i, store) in world.Index())
        {
            var state = store.State.With(
                store.State.Entries.WithFlag(EntryTag.StoreReplaced, Nodes[i].Name, flags && store.IsRefilling));
            if (store.IsRefilling)
                yield return world.SetItem(
                    i, new(records && world[1 - i].IsRefilling ? PossibleLoss.Record(state, "fill") : state, false));
            foreach (var peer in world) yield return With(store.State.With(peer.State.Entries));
            yield return With(state);
            if (new RollCalls(state).MayAnswer(Nodes[i], isFull: false)) yield return With(Answer(state, Nodes[i]));
            if (new RollCalls(state).MayBegin) yield return With(Begin(state));

            ImmutableArray<Store> With(ClusterState next) => world.SetItem(i, store with { State = next });
        }
    }

    private static ClusterState Begin(ClusterState state) => state.With(new RollCalls(state).Begin());

    private static ClusterState Answer(ClusterState state, NodeId node) =>
        state.With(new RollCalls(state).Answer(node, new RollCalls(state).Stamp));

    private static ClusterState After(ClusterState state, int calls) =>
        calls == 0 ? state : After(Nodes.Aggregate(Begin(state), Answer), calls - 1);

    private sealed record Store(ClusterState State, bool IsRefilling)
    {
        public override string ToString() => $"{State.Entries.Hash}{IsRefilling}";
    }
}
