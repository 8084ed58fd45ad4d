using Dynamo.Core.Errors;

namespace Dynamo.Core.Buckets;

/// <summary>A request or bucket asks for an impossible quorum.</summary>
internal sealed class BadQuorumException(string message) : Exception(message)
{
    internal Violation Violation { get; init; } = new(message);

    /// <summary>A ring change that is under way will make the quorum possible.</summary>
    internal bool IsTransient { get; init; }
}

/// <summary>
/// How many replicas a key has (N) and how many must answer a read (R) and a write (W); of those, how many must be primaries (PR, PW)
/// and how many must have synced the write to disk (DW). 0 asks for none. Section 4.5 of the paper.
/// </summary>
public sealed record QuorumRules(int N, int R, int W, int PR = 0, int PW = 0, int DW = 0)
{
    public const int MaxN = 16;

    public static readonly QuorumRules Default = new(3, 2, 2);

    /// <summary>The number of nodes that must respond to a read.</summary>
    internal int NodesPerRead => Math.Max(R, PR);

    /// <summary>The number of nodes that must respond to a write.</summary>
    internal int NodesPerWrite => Math.Max(W, Math.Max(PW, DW));

    /// <exception cref="BadQuorumException">A number is out of range; the message names both.</exception>
    internal QuorumRules Checked()
    {
        Check(nameof(N), N, 1, MaxN);
        Check(nameof(R), R, 1, N);
        Check(nameof(W), W, 1, N);
        Check(nameof(PR), PR, 0, N);
        Check(nameof(PW), PW, 0, N);
        Check(nameof(DW), DW, 0, N);
        return this;
    }

    internal static int Majority(int of) => (of / 2) + 1;

    /// <summary>The same with every number at most n.</summary>
    internal QuorumRules Within(int n) => new(n, Math.Min(R, n), Math.Min(W, n), Math.Min(PR, n), Math.Min(PW, n), Math.Min(DW, n));

    /// <summary>The reason why a number is invalid; null: it is valid.</summary>
    internal static string? WhyNot(string name, int value, int min, int max = MaxN) => Validate(name, value, min, max)?.Reason;

    internal static Violation? Validate(string name, int? value, int min, int max = MaxN) => value < min || value > max
        ? new($"{name.ToLowerInvariant()} must be between {min} and {max} (got {value})", name.ToLowerInvariant(), $"from {min} to {max}")
        : null;

    private static void Check(string name, int value, int min, int max)
    {
        if (Validate(name, value, min, max) is { } bad) throw new BadQuorumException(bad.Reason) { Violation = bad };
    }
}
