using Dynamo.Core.Buckets;
using Dynamo.Core.Errors;
using Dynamo.Core.Ring;

namespace Dynamo.Core.Membership;

/// <summary>The state of a bucket's option <c>linearizable</c>. The names are stored in the bucket's register.</summary>
internal enum Linearizability
{
    Off,

    /// <summary>Writes are refused while the members check that the bucket is empty. Reads are ordinary ones.</summary>
    TurningOn,

    On,

    /// <summary>Writes are refused while the members check that the bucket is empty. Reads are still linearizable.</summary>
    TurningOff,
}

/// <summary>Reads <see cref="Linearizability"/> from a cluster's state.</summary>
internal static class LinearizableBuckets
{
    /// <summary>The name of the bucket's register, and of the option.</summary>
    public const string Register = "linearizable";

    /// <summary>Cheap while no bucket has the option.</summary>
    public static Linearizability LinearizabilityOf(this ClusterState state, string bucket) =>
        state.BucketTable.Linearizable is { Count: > 0 } buckets ? buckets.GetValueOrDefault(bucket) : Linearizability.Off;

    /// <summary>The bucket's keys are read and written by rounds.</summary>
    public static bool IsLinearizable(this ClusterState state, string bucket) =>
        state.LinearizabilityOf(bucket) is Linearizability.On or Linearizability.TurningOff;

    /// <summary>The refusal of a request that requires a linearizable bucket.</summary>
    /// <param name="state">The state that <paramref name="node"/> has.</param>
    /// <returns>Null: the bucket is linearizable.</returns>
    public static Violation? WhyNotLinearizable(this ClusterState state, string bucket, NodeId node) =>
        state.IsLinearizable(bucket) ? null : new(
            $"the request requires a linearizable bucket, and node {node} does not know the bucket {bucket} as one: "
            + "check the name, and the options that 'dynamo admin bucket' shows",
            "bucket", Code: FailureCodes.NotLinearizable);

    public static IEnumerable<string> AllLinearizable(this ClusterState state) =>
        state.BucketTable.Linearizable.Keys.Where(state.IsLinearizable);

    /// <summary>In a ring of fewer than N nodes, a round needs fewer replicas than the bucket's stored quorum says.</summary>
    public static QuorumRules QuorumInForce(this ClusterState state, string bucket, QuorumRules stored)
    {
        if (!state.IsLinearizable(bucket) || state.Ring.To.IsNone) return stored;
        var (from, to) = (state.Ring.From, state.Ring.To);
        var nodes = state.Ring.IsSettled ? to.Nodes.Count : Math.Min(from.Nodes.Count, to.Nodes.Count);
        return stored.Within(QuorumRules.Majority(Math.Min(stored.N, nodes))) with { N = stored.N };
    }

    public static Linearizability Parse(Register register) =>
        Enum.TryParse<Linearizability>(register.Value, out var value) ? value : Linearizability.Off;
}
