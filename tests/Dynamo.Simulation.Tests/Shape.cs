using System.Collections.Immutable;
using Dynamo.Core.Buckets;
using Dynamo.Core.Ring;
using Dynamo.Tests.Checker;

namespace Dynamo.Simulation.Tests;

/// <summary>The configuration of a run's cluster.</summary>
/// <param name="Partitions">dynamo.ring.partitions</param>
/// <param name="Default">The options of buckets that have none of their own (dynamo.bucket).</param>
/// <param name="Zones">0: nodes name none.</param>
/// <param name="MaxWeight">Nodes have weights from 1 to this.</param>
public sealed record Shape(int Nodes, int Spares, int Partitions, BucketOptions Default, int Zones = 0, int MaxWeight = 1)
{
    /// <summary>The buckets that are created before the clients begin.</summary>
    public ImmutableSortedDictionary<string, BucketOptions> Buckets { get; init; } = ImmutableSortedDictionary<string, BucketOptions>.Empty;

    /// <summary>
    /// The number of nodes that may lose something for good in one run. An acknowledged write is on W nodes, so it survives the loss of all but one.
    /// </summary>
    public int MaxLosses => MayDropToOneCopy ? 0 : Buckets.Values.Append(Default).Min(b => b.Quorum.W) - 1;

    /// <summary>An operator may lower a bucket's N or W to 1 during the run.</summary>
    public bool MayDropToOneCopy { get; init; }

    /// <summary>A shape with the workload's buckets.</summary>
    public static Shape Of(Scenario scenario, Random random)
    {
        var spares = scenario.ChangesRing ? 3 : scenario.HasLastingFaults || scenario.IsFleet ? 1 : 0;
        // In every fourth run an acknowledged write may be on one node only, and then no node may lose anything.
        var minW = random.Next(4) == 0 ? 1 : 2;
        var variesQuorums = scenario.IsEverything || (scenario is { HasLastingFaults: true, Nodes: 5 } && random.Next(2) == 0);
        var shape = scenario.IsFleet ? new Shape(scenario.Nodes, spares, 64, Draw(), Zones: 3)
            : !scenario.IsEverything ? new Shape(scenario.Nodes, spares, 16, Draw()) : new Shape(
            random.Next(4, 8), spares, 16 << random.Next(3), Draw(), random.Next(2) * random.Next(2, 4), random.Next(1, 4));
        return shape with
        {
            Buckets = Workload.BucketsOf(Draw).ToImmutableSortedDictionary(),
            MayDropToOneCopy = minW == 1 && scenario is { ChangesN: true, IsVolatile: false },
        };

        BucketOptions Draw() => scenario.Quorum is { } quorum ? BucketOptions.Default with { Quorum = quorum }
            : variesQuorums ? Options(random, minW) : BucketOptions.Default;
    }

    /// <summary>Quorum numbers that keep the promise: no W below the one that <see cref="MaxLosses"/> counts on.</summary>
    public QuorumRules AnotherQuorum(Random random) => Quorum(random, MaxLosses + 1, Math.Min(Nodes, 4));

    private static BucketOptions Options(Random random, int minW) => BucketOptions.Default with { Quorum = Quorum(random, minW, maxR: 4) };

    private static QuorumRules Quorum(Random random, int minW, int maxR)
    {
        // A ring may have four nodes, which is fewer than N and must still make a quorum.
        var n = random.Next(minW, 6);
        if (random.Next(2) == 0 && (n / 2) + 1 is var majority && majority >= minW) return new(n, majority, majority);
        return new QuorumRules(n, random.Next(1, Math.Min(n, maxR) + 1), random.Next(minW, Math.Min(n, 3) + 1));
    }

    public override string ToString() =>
        $"{Nodes} nodes, {Partitions} partitions, {Zones} zones, {string.Join(", ", Buckets.Select(b => $"{b.Key} {b.Value.Quorum.N}/{b.Value.Quorum.R}/{b.Value.Quorum.W}"))}";
}
