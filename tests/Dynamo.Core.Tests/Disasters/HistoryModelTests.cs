using Dynamo.Core.Membership;
using Dynamo.Core.Planning;
using Dynamo.Core.Ring;
using Dynamo.Core.Tombstones;
using World = System.Collections.Immutable.ImmutableArray<Dynamo.Core.Tests.Disasters.ModelNode>;

namespace Dynamo.Core.Tests.Disasters;

/// <summary>
/// Who serves when histories meet, in every interleaving of exchanges and restarts. A node that a world lacks is down.
/// In a picture of a world, S serves and - has stopped.
/// </summary>
[Trait("Level", "Gate")]
public sealed class HistoryModelTests
{
    private const long First = 1000, Rebuilt = 2000, RecoveredMs = 3000, Later = 4000;
    private const string Two = "ab", Three = "abc", Four = "abcd", Five = "abcde";

    private static readonly Dictionary<string, Func<Scenario>> Strays = new()
    {
        ["a disk of a young restore"] = () => new(Running(Live(Three), Disk('c', Young(Three))), "SS-", Steady: "ab"),
        ["the same, with restarts"] = () => new(Running(Live(Three), Disk('c', Young(Three))), "SS-", Restarts: 2),
        ["the same, in a cluster without roll calls"] =
            () => new(Running(Founded(First, Three), Disk('c', Young(Three))), "SS-", Restarts: 1),
        ["a stray in a ring of two"] = () => new(Running(Live(Two), Disk('b', Restored(Two))), "S-", Steady: "a"),
        ["the same, when both start"] = () => new([Disk('a', Live(Two)), Disk('b', Restored(Two))], "--", Restarts: 1),
        ["two strays of five, with a member down"] =
            () => new([.. Disks("ab", Restored(Five)), .. Disks("cd", Live(Five))], "----", Restarts: 1),
        ["two strays of four"] = () => new(Running(Live(Four), Disks("cd", Restored(Four))), "SS--", Steady: "ab"),
        ["two strays of five"] = () => new(Running(Live(Five), Disks("ab", Restored(Five))), "--SSS", Restarts: 1),
        ["the same, when a member stops"] = () => new(Running(Live(Five), Disks("ab", Restored(Five)))[..4], "--SS", "cd"),
        ["one stray of five, with two members down"] =
            () => new([Disk('a', Restored(Five)), .. Disks("bc", Live(Five))], "-SS", Restarts: 1),
        ["young copies that would discard a plan"] =
            () => new(Running(Planned(Three), Disk('c', WithRecoveredRing(YoungCopies(Three)))), "SS-", Restarts: 1),
        ["an empty store beside a stray"] =
            () => new(Running(Live(Three), Empty('b'), Disk('c', Restored(Three))), "S-- SS-", Steady: "a"),
        ["an old machine"] = () => new(Running(Restored(Three), Disk('c', Planned(Three))), "SS-", Restarts: 1),
        ["an old machine in a ring of two"] = () => new(Running(Restored(Two), Disk('b', Live(Two))), "S-", Steady: "a"),
        ["an old machine whose former peers are gone"] =
            () => new([.. Running(Restored(Two)), Disk('c', Planned("cde"))], "SS-", Restarts: 1),
        ["an old machine reaches a rebuilt ring of one"] =
            () => new([Disk('a', Restored("a")), Disk('b', Live(Two))], "S-", Steady: "a", Restarts: 1),
        ["limit: three old machines reach a rebuilt ring of two"] =
            () => new([.. Running(Restored(Two)), .. Disks("cde", Live(Five))], "SSSSS", Steady: "ab"),
        ["limit: two strays of three"] = () => new(Running(Live(Three), Disks("bc", Restored(Three))), "-SS", Restarts: 1),
        ["limit: strays of a smaller ring"] = () => new(Running(Live(Five), Disks("ab", Restored(Three))), "SSSSS", "cde"),
        ["limit: an empty store beside an old machine"] =
            () => new(Running(Restored(Three), Empty('b'), Disk('c', Live(Three))), "-SS S--"),
    };

    private static readonly Dictionary<string, Func<World>> Healthy = new()
    {
        ["two marked copies rejoin"] = () => Running(Copied(Three), Copy('b', Copied(Three)), Copy('c', Copied(Three))),
        ["a copy and an empty node rejoin"] = () => Running(Copied(Three), Copy('b', Copied(Three)), Empty('c')),
        ["two marked old machines join a rebuilt cluster"] =
            () => Running(Restored(Three), Copy('b', Planned(Three)), Copy('c', Planned(Three))),
        ["two marked volumes join a stopgap"] = () => Running(Young(Three), Copy('b', Live(Three)), Copy('c', Live(Three))),
        ["an original disk among copies"] = () => [Copy('a', Live(Three)), Copy('b', Live(Three)), Disk('c', Live(Three))],
        ["a disk is replaced in a restored cluster"] = () => Running(Restored(Three), Empty('c')),
        ["a member misses a restore"] = () => [.. Disks("ab", Young(Three)), Disk('c', Founded(Rebuilt, Three))],
        ["a founder with an earlier id misses it"] = () => [.. Disks("ab", Young(Three)), Disk('c', Founded(Rebuilt - 1, Three))],
        ["founders with a later id miss it"] = () => [Disk('a', Young(Three)), .. Disks("bc", Founded(Rebuilt + 1, Three))],
        ["a member misses a restore of the cluster's own backup"] =
            () => [.. Disks("ab", WithRestore(Live(Three))), Disk('c', Live(Three))],
        ["a joiner misses a whole recovery"] = () => [.. Running(Restored(Two)), Disk('c', Founded(Rebuilt, Two))],
        ["a volume returns to an empty boot"] = () => [Disk('a', Restored(Three)), .. Disks("bc", Founded(Later, Three))],
        ["the same, with other founders"] = () => [Disk('a', Restored(Three)), .. Disks("bc", Founded(Later, Four))],
    };

    public static TheoryData<string> StrayNames => [.. Strays.Keys];

    public static TheoryData<string> HealthyNames => [.. Healthy.Keys];

    [Theory]
    [MemberData(nameof(StrayNames))]
    public void Peers_decide_only_who_serves(string name)
    {
        var (start, ends, steady, restarts) = Strays[name]();
        var pictures = new SortedSet<string>(StringComparer.Ordinal);

        foreach (var world in ModelNode.Search(start, world => Steps(world, restarts)))
        {
            Assert.DoesNotContain(world, node => node.Store.IsOld);
            Assert.All(world.Where(node => steady.Contains(node.Id.Name[0])), node => Assert.True(node.Serves));
            foreach (var (first, now) in start.Zip(world).Where(node => StampOf(node.First) != default))
                Assert.Equal(StampOf(first), StampOf(now));
            if (IsSettled(world)) pictures.Add(string.Concat(world.Select(node => node.Serves ? 'S' : '-')));
        }

        Assert.Equal(ends, string.Join(' ', pictures));
    }

    [Theory]
    [MemberData(nameof(HealthyNames))]
    public void No_node_stops_in_a_healthy_procedure(string name)
    {
        var ends = 0;

        foreach (var world in ModelNode.Search(Healthy[name](), world => Steps(world, restarts: 0)))
        {
            Assert.All(world, node => Assert.True(node.Serves && !node.Store.IsOld));
            if (!IsSettled(world)) continue;
            ends++;
            Assert.Single(world.Select(node => (StampOf(node), node.State.Ring.Epoch)).Distinct());
        }

        Assert.NotEqual(0, ends);
    }

    private static IEnumerable<World> Steps(World world, int restarts)
    {
        foreach (var (i, node) in world.Index())
        {
            for (var j = i + 1; j < world.Length; j++) yield return Exchange(world, i, j);
            if (node.Serves && node.Store.LacksRollCalls(node.State)) yield return world.SetItem(i, node.BeginCall());
            if (world.Sum(other => other.Restarts) < restarts)
                yield return world.SetItem(i, node.Restart() with { Restarts = node.Restarts + 1 });
        }
    }

    private static bool IsSettled(World world)
    {
        var key = ModelNode.KeyOf(world);
        return Steps(world, restarts: 0).All(next => key.Equals(ModelNode.KeyOf(next)));
    }

    // Both send a syn, but only a node that serves answers one with its state.
    private static World Exchange(World world, int i, int j)
    {
        var (a, b) = (world[i].HearSyn(world[j]), world[j].HearSyn(world[i]));
        if (world[i].Serves || world[j].Serves) (a, b) = (a.Receive(b.Id, b.State), b.Receive(a.Id, a.State));
        return world.SetItem(i, a).SetItem(j, b);
    }

    /// <summary>All members have met, and then some have started on other disks.</summary>
    private static World Running(ClusterState state, params ModelNode[] restarted)
    {
        World world = [.. Disks(string.Concat(state.RingMembers), state)];
        for (var i = 0; i < world.Length; i++)
            for (var j = i + 1; j < world.Length; j++) world = Exchange(world, i, j);
        return [.. world.Select(node => restarted.SingleOrDefault(other => other.Id == node.Id) ?? node)];
    }

    private static ModelNode[] Disks(string names, ClusterState state) => [.. names.Select(name => Disk(name, state))];

    private static ModelNode Disk(char name, ClusterState state) =>
        ModelNode.Boot(new($"{name}"), state.With(ModelNode.MemberOf(new($"{name}"))), ModelNode.Intact);

    private static ModelNode Copy(char name, ClusterState state) => ModelNode.Boot(new($"{name}"), state, ModelNode.MarkedCopy);

    private static ModelNode Empty(char name) =>
        ModelNode.Boot(new($"{name}"), ClusterState.Empty, ModelNode.Blank).MeetFormerLife();

    private static ClusterState Founded(long founding, string ring) =>
        ModelNode.Founded(FeatureLevel.V0120, founding, [.. ring.Select(name => new NodeId($"{name}"))]);

    private static ClusterState Live(string ring) => ModelNode.After(Founded(First, ring), calls: 1);

    private static ClusterState Planned(string ring) => Live(ring).With(Live(ring).Ring.At(3));

    private static ClusterState Young(string ring) => WithRestore(Founded(Rebuilt, ring));

    private static ClusterState Restored(string ring) => WithRecoveredRing(ModelNode.After(Young(ring), RollStamp.MaxLag));

    private static ClusterState YoungCopies(string ring) =>
        Founded(First, ring).With(new RollCalls(Founded(First, ring)).BeginRecovery(First, RecoveredMs));

    private static ClusterState Copied(string ring) => WithRecoveredRing(ModelNode.After(YoungCopies(ring), RollStamp.MaxLag));

    private static ClusterState WithRestore(ClusterState state) =>
        state.With(new RollCalls(state).BeginRestore(First + 1, RecoveredMs));

    private static ClusterState WithRecoveredRing(ClusterState state) =>
        RingRecovery.Advance(RingRecovery.Enrol(state, state.RingMembers, RecoveredMs), state.RingMembers.First(), _ => true);

    private static RollStamp StampOf(ModelNode node) => new RollCalls(node.State).Stamp;

    /// <param name="Ends">The pictures of the worlds in which nothing more happens.</param>
    /// <param name="Steady">The nodes that never stop.</param>
    private sealed record Scenario(World Start, string Ends, string Steady = "", int Restarts = 0);
}
