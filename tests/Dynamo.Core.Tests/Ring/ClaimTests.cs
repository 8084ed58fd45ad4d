using System.Collections.Immutable;
using Dynamo.Core.Ring;

namespace Dynamo.Core.Tests.Ring;

/// <summary>Section 6.2, strategy 3: the places of each node as nodes come, go, are replaced and change their weight.</summary>
public sealed class ClaimTests
{
    [Fact]
    [Trait("Level", "Gate")]
    public void Any_sequence_of_changes_keeps_to_the_rules() => Seeds.Run(1000, random =>
    {
        var partitions = 1 << random.Next(3, 7);
        var replicas = random.Next(1, 5);
        var zones = random.Next(3) == 0 ? 0 : random.Next(1, 7);
        var isWeighted = random.Next(2) == 0;
        var isCertified = random.Next(8) == 0;
        var next = 0;
        Claimant New() => new(new NodeId($"n{++next:00}"), isWeighted ? random.Next(1, 12) : 1, zones == 0 ? "" : $"z{random.Next(zones)}");

        var table = Enumerable.Repeat(ImmutableArray<NodeId>.Empty, partitions).ToImmutableArray();
        var claimants = new List<Claimant>();
        for (var step = 0; step < 12; step++)
        {
            var replacements = new Dictionary<NodeId, NodeId>();
            for (var changes = random.Next(1, 4); changes > 0 || claimants.Count == 0; changes--) Change(random, claimants, New, isWeighted, replacements);
            var after = Claim.Assign(table, [.. claimants.Shuffled(random)], replicas, replacements);
            CheckTable(after, claimants, replicas);
            CheckMoves(table, after, claimants, replicas, replacements, isCertified);
            CheckOrder(table, after);
            Assert.Equal(Text(after), Text(Claim.Assign(table, claimants, replicas, replacements)));
            Assert.Equal(Text(after), Text(Claim.Assign(after, claimants, replicas)));
            table = after;
        }
    });

    [Fact]
    public void A_node_replaced_by_its_like_hands_over_exactly_its_places() => Seeds.Run(200, random =>
    {
        var claimants = Enumerable.Range(0, random.Next(2, 12)).Select(i => new Claimant(new NodeId($"n{i}"), random.Next(1, 5), random.Next(2) == 0 ? "" : $"z{i % 4}")).ToList();
        var before = Claim.Assign(Empty(64), claimants, 3);
        var old = claimants[random.Next(claimants.Count)];
        var like = old with { Id = new NodeId("a-new-one") };
        // A node without a zone is a zone of its own, by its name: another name is another zone.
        var after = Claim.Assign(before, [.. claimants.Where(c => c != old), like], 3, new Dictionary<NodeId, NodeId> { [old.Id] = like.Id });
        Assert.Equal(Text(before.Select(o => o.Select(n => n == old.Id ? like.Id : n))), Text(after));
    });

    [Theory]
    // A new cluster, then balance by weight, each place on a different node.
    [InlineData("||||||||", "a b c", 3, "a9 b9 c9", 27)]
    [InlineData("|||||||", "a b", 3, "a8 b8", 16)]
    [InlineData("|||||||", "a:2 b c", 1, "a4 b2 c2", 8)]
    // A node cannot be in a partition twice, whatever its weight: it is capped, and the rest goes to the others.
    [InlineData("|||||||", "a:9 b c", 2, "a8 b4 c4", 16)]
    // No change moves nothing; a joining node gets its share and nothing else moves; a leaver's places go to nodes that do not have them yet.
    [InlineData("a b|b c|c a|a c|b a|c b", "a b c", 2, "a4 b4 c4", 0)]
    [InlineData("a b|b c|c a|a c|b a|c b", "a b c d", 2, "a3 b3 c3 d3", 3)]
    [InlineData("a b|b c|c a|a c|b a|c b", "a b", 2, "a6 b6", 4)]
    [InlineData("a b c|b c d|c d a|d a b", "a b c", 3, "a4 b4 c4", 3)]
    // Fewer and more replicas.
    [InlineData("a b c|b c a|c a b", "a b c", 2, "a2 b2 c2", 0)]
    [InlineData("a|b|c", "a b c", 3, "a3 b3 c3", 6)]
    // At least as many zones as replicas: each zone once per partition, whatever that does to balance.
    [InlineData("|||||||", "a@x b@x c@x d@y", 2, "a2..3 b2..3 c2..3 d8", 16)]
    // Fewer zones: each at least once per partition.
    [InlineData("|||||||", "a@x b@x c@x d@y", 3, "a5..6 b5..6 c5..6 d8", 24)]
    [InlineData("a b|a b|a b|a b", "a@x b@x c@y d@y", 2, "a2 b2 c2 d2", 4)]
    public void Small_cases(string current, string claimants, int replicas, string held, int moves)
    {
        var nodes = Nodes(claimants);
        var before = Table(current);
        var after = Claim.Assign(before, nodes, replicas);
        CheckTable(after, nodes, replicas);
        foreach (var expected in held.Split(' '))
        {
            var range = expected[1..].Split("..").Select(int.Parse).ToArray();
            Assert.InRange(after.Count(o => o.Contains(new NodeId(expected[..1]))), range[0], range[^1]);
        }
        Assert.Equal(moves, Claim.Moves(before, after).Length);
    }

    [Fact]
    public void A_node_that_stays_keeps_its_place_in_the_list()
    {
        var before = Table("a b c|b c d|c d a|d a b");
        var after = Claim.Assign(before, Nodes("a b c e"), 3, new Dictionary<NodeId, NodeId> { [new("d")] = new("e") });
        Assert.Equal("a b c|b c e|c e a|e a b", Text(after));
    }

    [Fact]
    public void First_places_are_balanced_and_stay_nearly_so() => Seeds.Run(20, random =>
    {
        var claimants = Enumerable.Range(0, 5).Select(i => new Claimant(new NodeId($"n{i}"), 1, "")).ToList();
        var table = Claim.Assign(Empty(256), claimants, 3);
        Assert.All(claimants, c => Assert.InRange(table.Count(o => o[0] == c.Id), 51, 52));
        for (var step = 0; step < 10; step++)
        {
            if (claimants.Count < 5 || random.Next(2) == 0) claimants.Add(new Claimant(new NodeId($"m{step}"), 1, ""));
            else claimants.RemoveAt(random.Next(claimants.Count));
            table = Claim.Assign(table, claimants, 3);
            var share = 256.0 / claimants.Count;
            Assert.All(claimants, c => Assert.InRange(table.Count(o => o[0] == c.Id), share / 2, share * 2));
        }
    });

    [Fact]
    public void Partitions_at_risk_are_named()
    {
        Assert.Equal([new PartitionRisk(1, 1, 1)], Claim.Risks(Table("a b|a|b c"), Nodes("a b c"), 2).ToArray());
        Assert.Equal([new PartitionRisk(0, 2, 1)], Claim.Risks(Table("a b|a c|b c"), Nodes("a@x b@x c@y"), 2).ToArray());
        Assert.Equal([new PartitionRisk(0, 3, 2)], Claim.Risks(Table("a b c"), Nodes("a@x b@x c@y"), 3).ToArray());
        Assert.Equal([new PartitionRisk(0, 1, 1)], Claim.Risks(Table("a gone"), Nodes("a b"), 2).ToArray());
        Assert.Empty(Claim.Risks(Table("a b|b c"), Nodes("a@x b@x c@x"), 2));
    }

    [Fact]
    public void When_a_node_leaves_all_others_share_its_places()
    {
        var claimants = Enumerable.Range(0, 10).Select(i => new Claimant(new NodeId($"n{i}"), 1, "")).ToArray();
        var before = Claim.Assign(Empty(256), claimants, 3);
        foreach (var gone in claimants)
        {
            var partners = before.Where(o => o.Contains(gone.Id)).SelectMany(o => o).Where(o => o != gone.Id).Distinct();
            Assert.Equal(9, partners.Count());
            var heirs = Claim.Moves(before, Claim.Assign(before, [.. claimants.Where(c => c != gone)], 3)).CountBy(m => m.To);
            Assert.All(heirs, h => Assert.InRange(h.Value, 7, 10));
            Assert.Equal(9, heirs.Count());
        }
    }

    [Fact]
    [Trait("Level", "Gate")]
    public void The_largest_ring_stays_balanced_as_it_grows()
    {
        var claimants = Enumerable.Range(0, 100).Select(i => new Claimant(new NodeId($"n{i:000}"), 1, $"z{i % 5}")).ToArray();
        var before = Claim.Assign(Empty(HashRing.MaxPartitions), claimants[..^1], 3);
        var after = Claim.Assign(before, claimants, 3);
        CheckTable(after, claimants, 3);
        CheckMoves(before, after, claimants, 3, new Dictionary<NodeId, NodeId>(), isCertified: false);
    }

    [Fact]
    public void Impossible_claims_are_refused()
    {
        Assert.Throws<ArgumentException>(() => Claim.Assign(Empty(8), Nodes("a b"), 0));
        Assert.Throws<ArgumentException>(() => Claim.Assign(Empty(8), Nodes("a:0 b"), 1));
        Assert.Throws<ArgumentException>(() => Claim.Assign(Empty(8), Nodes("a:1001 b"), 1));
        Assert.Throws<ArgumentException>(() => Claim.Assign(Empty(8), Nodes("a a"), 1));
        Assert.All(Claim.Assign(Table("a b|b a"), [], 2), o => Assert.Empty(o));
    }

    private static void Change(Random random, List<Claimant> claimants, Func<Claimant> create, bool isWeighted, Dictionary<NodeId, NodeId> replacements)
    {
        var kind = random.Next(10);
        if (claimants.Count < 2 || kind < 4)
        {
            if (claimants.Count < 14) claimants.Add(create());
            return;
        }
        var one = random.Next(claimants.Count);
        if (kind < 7) claimants.RemoveAt(one);
        else if (kind < 9)
        {
            var (old, successor) = (claimants[one], create());
            replacements[old.Id] = successor.Id;
            claimants[one] = successor;
        }
        else if (isWeighted) claimants[one] = claimants[one] with { Weight = random.Next(1, 12) };
    }

    private static void CheckTable(ImmutableArray<ImmutableArray<NodeId>> table, IReadOnlyCollection<Claimant> claimants, int replicas)
    {
        var zoneOf = claimants.ToDictionary(c => c.Id, ClaimOracle.ZoneOf);
        var zones = zoneOf.Values.Distinct().Count();
        foreach (var owners in table)
        {
            Assert.Equal(Math.Min(replicas, claimants.Count), owners.Length);
            Assert.Equal(owners.Length, owners.Distinct().Count());
            Assert.Equal(Math.Min(owners.Length, zones), owners.Select(o => zoneOf[o]).Distinct().Count());
        }
        var quotas = Claim.Quotas(table.Length, claimants, replicas);
        var shares = ClaimOracle.Shares(table.Length, claimants, replicas);
        foreach (var claimant in claimants)
        {
            var (held, quota) = (table.Count(o => o.Contains(claimant.Id)), quotas[claimant.Id]);
            Assert.InRange(held, quota.Min, quota.Max);
            Assert.InRange(quota.Max - quota.Min, 0, 1);
            Assert.InRange(shares[claimant.Id], quota.Min - 1e-3, quota.Max + 1e-3);
        }
    }

    private static void CheckMoves(
        ImmutableArray<ImmutableArray<NodeId>> before, ImmutableArray<ImmutableArray<NodeId>> after, IReadOnlyCollection<Claimant> claimants, int replicas,
        IReadOnlyDictionary<NodeId, NodeId> replacements, bool isCertified)
    {
        var quotas = Claim.Quotas(before.Length, claimants, replicas);
        var moves = Claim.Moves(before, after).Length;
        var min = ClaimOracle.LeastMoves(before, quotas, after.Sum(o => o.Length));
        Assert.InRange(moves, min, int.MaxValue);
        // The counts alone cannot always be reached (no node that needs a place may lack it). Then the oracle must show that no better table exists.
        isCertified |= moves > min * 1.1;
        var renamed = before.Select(owners => owners.Select(o => replacements.GetValueOrDefault(o, o)).ToImmutableArray()).ToImmutableArray();
        if (isCertified) Assert.False(ClaimOracle.CanBeBettered(renamed, after, [.. claimants], quotas));
    }

    // A bucket with a smaller N uses only the first nodes of a list: none may move up among them without being sent the partition.
    private static void CheckOrder(ImmutableArray<ImmutableArray<NodeId>> before, ImmutableArray<ImmutableArray<NodeId>> after)
    {
        for (var p = 0; p < before.Length; p++)
        {
            if (after[p].Length < before[p].Length) continue;
            foreach (var stays in before[p].Intersect(after[p]))
                Assert.InRange(after[p].IndexOf(stays), before[p].IndexOf(stays), int.MaxValue);
        }
    }

    private static ImmutableArray<ImmutableArray<NodeId>> Empty(int partitions) => [.. Enumerable.Repeat(ImmutableArray<NodeId>.Empty, partitions)];

    private static ImmutableArray<ImmutableArray<NodeId>> Table(string text) =>
        [.. text.Split('|').Select(owners => owners.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(o => new NodeId(o)).ToImmutableArray())];

    private static string Text(IEnumerable<IEnumerable<NodeId>> table) => string.Join('|', table.Select(o => string.Join(' ', o)));

    private static string Text(ImmutableArray<ImmutableArray<NodeId>> table) => Text(table.Select(o => o.AsEnumerable()));

    // name[:weight][@zone]
    private static Claimant[] Nodes(string text) => [.. text.Split(' ').Select(word =>
    {
        var parts = word.Split('@');
        var node = parts[0].Split(':');
        return new Claimant(new NodeId(node[0]), node.Length > 1 ? int.Parse(node[1]) : 1, parts.Length > 1 ? parts[1] : "");
    })];
}

internal static class Shuffling
{
    public static T[] Shuffled<T>(this IReadOnlyCollection<T> items, Random random)
    {
        var all = items.ToArray();
        random.Shuffle(all);
        return all;
    }
}
