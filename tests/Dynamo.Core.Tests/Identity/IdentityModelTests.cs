using System.Collections.Immutable;
using Dynamo.Core.Buckets;
using Dynamo.Core.Identity;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;
using Dynamo.Core.Versioning;

namespace Dynamo.Core.Tests.Identity;

/// <summary>The real rules of init and of joining on three founders, in every interleaving.</summary>
public sealed class IdentityModelTests
{
    private const string Names = "abc";
    private const long StrangerId = 99;

    private static readonly ImmutableArray<NodeId> Founders = [.. Names.Select(name => new NodeId($"{name}"))];
    private static readonly ClusterState Former = Clusters.Of(7, Names);

    // Another cluster, whose node c has taken the address of the founder c. Its other nodes have the founders' names too.
    private static readonly ClusterState Stranger = Clusters.Of(
        StrangerId,
        [Clusters.MemberAt('a') with { Address = new("x", 1) }, Clusters.MemberAt('b') with { Address = new("y", 1) }, Clusters.MemberAt('c')]);

    [Theory]
    [InlineData("abc")]
    [InlineData("b")]
    public void Racing_inits_create_one_cluster_that_every_founder_joins(string seeds)
    {
        var worlds = Search(new([new(), new(), new()]), seeds);
        Assert.All(worlds, world => Assert.InRange(world.Foundings, 0, 1));
        Assert.Contains(worlds, world => world.Nodes[0].Id is { } id && world.Nodes.All(node => node.Id == id));
    }

    [Theory]
    [InlineData("abc")]
    [InlineData("ab")]
    public void No_init_succeeds_and_no_empty_founder_serves_apart_while_one_member_keeps_its_disk(string seeds)
    {
        var worlds = Search(new([new(Former), new(Former), new(Former)]) { DisksToLose = 2 }, seeds);
        Assert.All(worlds, world => Assert.Equal(0, world.Foundings));
        Assert.Contains(worlds, world => world.DisksToLose == 0 && world.Nodes.All(node => node.Id == 7));
    }

    // A call that has its responses may outlast a join, and then founds a second cluster. The two never share an id.
    [Fact]
    public void A_lost_disk_during_init_gives_no_id_to_two_clusters() => Assert.All(
        Search(new([new(), new(), new()]) { DisksToLose = 1 }, "abc"),
        world => Assert.All(
            world.Nodes.Where(node => node.State is not null).GroupBy(node => node.Id),
            cluster => Assert.Single(cluster.Select(node => node.State).Distinct())));

    [Theory]
    [InlineData("abc")]
    [InlineData("ac")]
    public void A_stranger_at_a_seed_s_address_gets_no_founder_and_blocks_init(string seeds) => Assert.All(
        Search(new([new(), new(), new(Stranger)]), seeds),
        world => Assert.Equal((0, null, null), (world.Foundings, world.Nodes[0].Id, world.Nodes[1].Id)));

    [Fact]
    public void Copies_get_one_new_id_and_only_while_no_member_serves_under_the_former()
    {
        Node copy = new() { Copy = Former };
        var recovered = Search(new([new(), copy, copy]), "abc");
        Assert.All(recovered, world => Assert.InRange(world.Foundings, 0, 1));
        Assert.Contains(recovered, world => world.Nodes.All(node => node.Id > 7));
        Assert.All(Search(new([copy, copy, new(Former)]), "ab"), world => Assert.Equal(0, world.Foundings));
    }

    private static List<World> Search(World start, string seeds)
    {
        var (seen, open) = (new Dictionary<string, World> { [start.Key] = start }, new Stack<World>([start]));
        while (open.TryPop(out var world))
        {
            foreach (var next in Enumerable.Range(0, 3).SelectMany(at => Steps(world, at, Clusters.AddressesOf(seeds))))
                if (seen.TryAdd(next.Key, next)) open.Push(next);
        }
        return [.. seen.Values];
    }

    private static IEnumerable<World> Steps(World world, int at, ImmutableArray<NodeAddress> seeds)
    {
        var node = world.Nodes[at];
        if (world.DisksToLose > 0) yield return world.With(at, new() { Disk = node.Disk + 1 }) with { DisksToLose = world.DisksToLose - 1 };
        if (node.State is not null) yield break;
        int[] others = [.. Enumerable.Range(0, 3).Where(other => other != at)];
        foreach (var other in others.Where(other => !node.Reports.ContainsKey(other)))
            yield return world.With(at, node with { Reports = node.Reports.Add(other, CandidateOf(world, other)) });

        // The call ends with the responses that it has.
        var init = new Init(CandidateOf(world, at), [.. node.Reports.Values], seeds, NowMs: world.Foundings + 1);
        foreach (var step in (InitStep[])[init.FromEmpty(2, 3), init.FromCopies(acceptsAbsent: false)])
        {
            yield return step is InitStep.Found found
                ? world.With(at, new(found.State)) with { Foundings = world.Foundings + 1 }
                : world.With(at, node with { Reports = node.Reports.Clear() });
        }

        var joining = new Joining(
            Founders[at], Clusters.MemberAt(Names[at]).Address, seeds, IsFounder: true, node.Copy, BucketOptions.Default);
        foreach (var responders in (int[][])[others, others[..1], others[1..]])
        {
            if (joining.Choose([.. responders.Select(other => SightingOf(world, other))], isLate: true).Cluster is { } chosen)
                yield return world.With(at, new(chosen.State));
        }
    }

    private static Candidate CandidateOf(World world, int at) => new(
        Clusters.MemberAt(Names[at]), new StoreId((ulong)world.Nodes[at].Disk), Founders, HoldsLevel: false, world.Nodes[at].Id,
        world.Nodes[at].Copy);

    private static ClusterSighting SightingOf(World world, int at) =>
        new("c", Founders[at], world.Nodes[at].State ?? ClusterState.Empty.With(Clusters.MemberAt(Names[at])));

    /// <param name="State">Null: the node waits.</param>
    private sealed record Node(ClusterState? State = null)
    {
        public ClusterState? Copy { get; init; }

        public int Disk { get; init; }

        /// <summary>The responses to the init that the node is carrying out. They may be out of date.</summary>
        public ImmutableSortedDictionary<int, Candidate> Reports { get; init; } = ImmutableSortedDictionary<int, Candidate>.Empty;

        public long? Id => State is null ? null : ClusterId.Of(State);

        public string Key => $"{Id} {Copy is null} {Disk} {string.Concat(Reports.Select(r => (r.Key, r.Value.Id, r.Value.Store)))}";
    }

    private sealed record World(ImmutableArray<Node> Nodes)
    {
        public int DisksToLose { get; init; }

        public int Foundings { get; init; }

        public string Key => $"{DisksToLose} {Foundings} {string.Join('|', Nodes.Select(node => node.Key))}";

        public World With(int at, Node node) => this with { Nodes = Nodes.SetItem(at, node) };
    }
}
