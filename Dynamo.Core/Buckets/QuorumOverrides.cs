using Dynamo.Core.Errors;

namespace Dynamo.Core.Buckets;

/// <summary>Quorum numbers that one request, or one change of a bucket, sets in place of the bucket's own; null keeps the bucket's.</summary>
/// <param name="N">Replicas that take part, from 1 to 16. Copies beyond the bucket's own N serve this request alone: they are not kept.</param>
/// <param name="R">Replicas that must answer a get, from 1 to N.</param>
/// <param name="W">Nodes that must store a put, from 1 to N.</param>
/// <param name="PR">Primaries that must answer a get, from 0 to N.</param>
/// <param name="PW">Primaries that must store a put, from 0 to N.</param>
/// <param name="DW">Nodes that must have a put on disk, from 0 to N.</param>
public record QuorumOverrides(int? N = null, int? R = null, int? W = null, int? PR = null, int? PW = null, int? DW = null)
{
    public static readonly QuorumOverrides None = new();

    /// <summary>R, W, PR and PW are a majority of the coordinator's N for the bucket.</summary>
    internal bool IsMajority { get; init; }

    /// <summary>
    /// With <see cref="IsMajority"/>: a get or query stores its result on a majority before it responds, and says so.
    /// </summary>
    internal bool Settles { get; init; }

    public bool IsNone => !IsMajority && N is null && R is null && W is null && PR is null && PW is null && DW is null;

    /// <summary>The rules of one request. Numbers that it leaves to the bucket shrink with a smaller N of its own.</summary>
    /// <exception cref="BadQuorumException">The numbers do not fit together.</exception>
    internal QuorumRules Over(QuorumRules bucket) => IsNone ? bucket : UncheckedOver(bucket).Checked();

    /// <summary>As <see cref="Over"/>, also if the numbers do not fit together.</summary>
    internal QuorumRules UncheckedOver(QuorumRules bucket) => IsNone ? bucket : ReplaceIn(bucket.Within(N ?? bucket.N));

    /// <summary>The rules with these numbers replaced, unchecked.</summary>
    internal QuorumRules ReplaceIn(QuorumRules rules) => IsMajority && QuorumRules.Majority(rules.N) is var majority
        ? new(rules.N, majority, majority, majority, majority, rules.DW)
        : new(N ?? rules.N, R ?? rules.R, W ?? rules.W, PR ?? rules.PR, PW ?? rules.PW, DW ?? rules.DW);

    /// <summary>Why no bucket can allow the numbers, or null. A bucket's own N may allow less.</summary>
    internal string? WhyNot() => Validate()?.Reason;

    /// <inheritdoc cref="WhyNot"/>
    internal Violation? Validate() => IsNone ? null
        : QuorumRules.Validate("n", N, 1) ?? QuorumRules.Validate("r", R, 1) ?? QuorumRules.Validate("w", W, 1)
        ?? QuorumRules.Validate("pr", PR, 0) ?? QuorumRules.Validate("pw", PW, 0) ?? QuorumRules.Validate("dw", DW, 0);
}
