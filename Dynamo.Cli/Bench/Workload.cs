using System.Collections.Immutable;

namespace Dynamo.Cli.Bench;

internal enum Operation
{
    Read,
    Update,
    Insert,
    ReadModifyWrite,
}

/// <summary>What the users do. Those of one letter are YCSB's core workloads; its E reads ranges of keys in order, which this store does not have.</summary>
/// <param name="Reads">The share of reads, 0 to 1.</param>
/// <param name="Write">What the other operations are.</param>
/// <param name="Distribution">How the keys are chosen unless the user says otherwise.</param>
internal sealed record Workload(string Name, double Reads, Operation Write, Distribution Distribution)
{
    public static readonly ImmutableArray<Workload> All =
    [
        new("put", 0, Operation.Update, Distribution.Uniform),
        new("get", 1, Operation.Update, Distribution.Uniform),
        new("mix", 0.5, Operation.Update, Distribution.Uniform),
        new("a", 0.5, Operation.Update, Distribution.Zipfian),
        new("b", 0.95, Operation.Update, Distribution.Zipfian),
        new("c", 1, Operation.Update, Distribution.Zipfian),
        new("d", 0.95, Operation.Insert, Distribution.Latest),
        new("f", 0.5, Operation.ReadModifyWrite, Distribution.Zipfian),
    ];

    /// <summary>True when its keys must be there before it begins.</summary>
    public bool NeedsKeys => Reads > 0;

    public Operation Next(Random random) => random.NextDouble() < Reads ? Operation.Read : Write;
}
