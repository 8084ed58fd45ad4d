using System.Collections.Immutable;
using Dynamo.Core.Buckets;
using Dynamo.Core.Patches;
using Dynamo.Core.Ring;
using Dynamo.Tests.Checker;

namespace Dynamo.Simulation.Tests.Harness;

/// <summary>The configuration of a run's cluster.</summary>
/// <param name="Partitions">dynamo.ring.partitions</param>
/// <param name="Default">The options of buckets that have none of their own (dynamo.bucket).</param>
/// <param name="Zones">0: nodes name none.</param>
/// <param name="MaxWeight">Nodes have weights from 1 to this.</param>
public sealed record Shape(int Nodes, int Spares, int Partitions, BucketOptions Default, int Zones = 0, int MaxWeight = 1)
{
    private static readonly QuorumRules[] LinkedQuorums = [new(3, 2, 2), new(3, 2, 2), new(2, 1, 2), new(3, 1, 3), new(3, 3, 1)];

    /// <summary>The buckets that are created before the clients begin.</summary>
    public ImmutableSortedDictionary<string, BucketOptions> Buckets { get; init; } = ImmutableSortedDictionary<string, BucketOptions>.Empty;

    /// <summary>
    /// The number of nodes that may lose something for good in one run. An acknowledged write is on W nodes, so it survives the loss of all but one.
    /// </summary>
    public int MaxLosses => MayDropToOneCopy ? 0 : Buckets.Values.Append(Default).Min(b => b.Quorum.W) - 1;

    /// <summary>An operator may lower a bucket's N or W to 1 during the run.</summary>
    public bool MayDropToOneCopy { get; init; }

    /// <summary>The largest R or W that may be drawn. The ring never has fewer nodes.</summary>
    public int MaxQuorum { get; init; } = 4;

    /// <summary>A shape with the workload's buckets.</summary>
    public static Shape Of(Scenario scenario, Random random)
    {
        // In every fourth run an acknowledged write may be on one node only, and then no node may lose anything.
        var minW = random.Next(4) == 0 || scenario.MinNodes == 1 ? 1 : 2;
        var variesQuorums = scenario.IsSwarm || (scenario is { HasLastingFaults: true, Nodes: 5 } && random.Next(2) == 0);
        var maxQuorum = scenario.IsSwarm ? scenario.MinNodes : 4;
        // The applications' buckets have the default options, and need majorities.
        var defaults = !scenario.IsSwarm ? Draw() : WithQuorum(scenario.Nodes == 1 ? new(1, 1, 1) : QuorumRules.Default);
        return new(scenario.Nodes, SparesOf(scenario), scenario.Partitions, defaults with { Conflicts = scenario.DefaultConflicts })
        {
            Zones = scenario.Zones,
            MaxWeight = scenario.IsSwarm ? random.Next(1, 4) : 1,
            Buckets = Workload.BucketsOf(Draw).ToImmutableSortedDictionary().AddRange(RegistersOf(scenario, random)),
            MayDropToOneCopy = minW == 1 && scenario is { ChangesN: true, IsVolatile: false },
            MaxQuorum = maxQuorum,
        };

        BucketOptions Draw() => WithQuorum(scenario.Quorum
            ?? (variesQuorums ? Quorum(random, minW, maxQuorum, maxQuorum)
                : scenario.Sites > 1 ? random.GetItems(LinkedQuorums, 1)[0] : QuorumRules.Default));
    }

    /// <summary>Quorum numbers that keep the promise: no W below the one that <see cref="MaxLosses"/> counts on.</summary>
    public QuorumRules AnotherQuorum(Random random) => Quorum(random, MaxLosses + 1, Math.Min(Nodes, MaxQuorum), MaxQuorum);

    // The history counts receipts against the stored quorum, so the ring must never have fewer nodes than that.
    private static IEnumerable<KeyValuePair<string, BucketOptions>> RegistersOf(Scenario scenario, Random random)
    {
        if (!scenario.HasRegisters) yield break;
        var n = scenario.MinNodes == 1 ? 1 : scenario is { Nodes: >= 5, ChangesRing: false } ? random.Next(3, 6) : 3;
        yield return new(Workload.Registers, LinearizableSwitch.Pinned(WithQuorum(new(n, 1, 1))));
    }

    private static int SparesOf(Scenario scenario) =>
        scenario.ChangesRing ? (scenario is { Sites: > 1, IsSwarm: false } ? 1 : 3)
        : scenario.HasLastingFaults || scenario.IsFleet ? 1 : 0;

    private static BucketOptions WithQuorum(QuorumRules quorum) => BucketOptions.Default with { Quorum = quorum };

    private static QuorumRules Quorum(Random random, int minW, int maxR, int maxW)
    {
        // A ring may have fewer nodes than N, and must still make a quorum.
        var n = random.Next(minW, 6);
        if (random.Next(2) == 0 && (n / 2) + 1 is var majority && majority >= minW && majority <= maxW)
            return new(n, majority, majority);
        return new QuorumRules(n, random.Next(1, Math.Min(n, maxR) + 1), random.Next(minW, Math.Min(n, Math.Min(maxW, 3)) + 1));
    }

    public override string ToString() =>
        $"{Nodes} nodes, {Partitions} partitions, {Zones} zones, {string.Join(", ", Buckets.Select(b => $"{b.Key} {b.Value.Quorum.N}/{b.Value.Quorum.R}/{b.Value.Quorum.W}"))}";
}
