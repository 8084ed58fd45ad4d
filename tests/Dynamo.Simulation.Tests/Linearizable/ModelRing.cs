using System.Collections.Immutable;
using Dynamo.Core.Buckets;
using Dynamo.Core.Membership;
using Dynamo.Core.Replicas;
using Dynamo.Core.Ring;

namespace Dynamo.Simulation.Tests.Linearizable;

/// <summary>How much of a ring change a node knows.</summary>
internal enum Stage { Old, Planned, KnownByAll, Moved }

/// <summary>The owners of a model's key before and after a ring change, and the cluster state at each stage.</summary>
internal sealed class ModelRing
{
    public const string Bucket = "names";
    private const int Partitions = 4;

    private readonly ClusterState[] _states;

    /// <param name="text">The owners, such as "012" for no change, or "012>123".</param>
    public ModelRing(string text)
    {
        var tables = Array.ConvertAll(text.Split('>'), table => table.Select(digit => digit - '0').ToArray());
        (Old, New) = (tables[0], tables[^1]);
        Nodes = [.. Old.Union(New).Order()];
        var standings = Nodes.ToImmutableSortedDictionary(IdOf, _ => MemberStatus.Up);
        var state = Nodes.Aggregate(ClusterState.Empty, (all, node) =>
                all.With(new Member(IdOf(node), new($"n{node}", 1), 1, MemberStatus.Up, "", 1)))
            .With(Bucket, new BucketEntry(1, BucketOptions.Default with { Quorum = new(Old.Length, 1, 1) }))
            .With(new NamedRegister(Bucket, LinearizableBuckets.Register, new(1, $"{Linearizability.On}")));
        var plan = new RingVersion(TableOf(1, Old), TableOf(2, New), planId: 2, standings);
        var known = Nodes.Aggregate(plan, (ring, node) => ring.KnownBy(IdOf(node)));
        var moved = Nodes.SelectMany(_ => Enumerable.Range(0, Partitions), (node, partition) => (node, partition))
            .Aggregate(known, (ring, report) => ring.With(IdOf(report.node), report.partition));
        RingVersion[] stages = [new(HashRing.None, TableOf(1, Old), planId: 1, standings), plan, known, moved];
        _states = Array.ConvertAll(stages, ring => state with { Ring = ring });
    }

    public int[] Old { get; }

    public int[] New { get; }

    public int[] Nodes { get; }

    public bool Changes => !Old.SequenceEqual(New);

    public static NodeId IdOf(int node) => new($"{node}");

    public int[] HoldersAt(Stage stage) => stage switch { Stage.Old => Old, Stage.Moved => New, _ => Nodes };

    public ClusterView ViewOf(int node, Stage stage) => new(IdOf(node), _states[(int)stage], []);

    private static HashRing TableOf(long epoch, int[] owners) =>
        new(epoch, [.. Enumerable.Repeat<ImmutableArray<NodeId>>([.. owners.Select(IdOf)], Partitions)]);
}
