using Dynamo.Tests.Checker;

namespace Dynamo.Cluster.Tests.Worlds;

/// <summary>Says which circumstances can explain a failure.</summary>
internal enum FailureClass
{
    /// <summary>A bad request, a crash or a wrong result. Nothing explains it.</summary>
    Permanent,

    /// <summary>A timeout, a missed quorum or an unreachable node.</summary>
    Transient,

    /// <summary>A node was at its configured limit of requests. A world's own load stays below that limit.</summary>
    AtLimit,

    /// <summary>A node had lowered its limit of requests because of their latency.</summary>
    AtLoweredLimit,

    /// <summary>The cluster did not settle in time, although all faults were mended.</summary>
    Stuck,
}

/// <summary>A request or command that failed without an intended refusal. Times are seconds since the world began.</summary>
internal sealed record Failure(string Subject, double Start, double End, FailureClass Class, string Text)
{
    /// <summary>An admin command may need every node, and a request needs only its quorum.</summary>
    public bool IsCommand { get; init; }

    /// <summary>The workload's request that failed. Null: a command or another step failed.</summary>
    public Operation? Request { get; init; }

    /// <summary>What two runs have in common if they meet the same failure: no key, number or port.</summary>
    public (FailureClass Class, string Subject) Kind => (Class, Request is { } request
        ? $"{request.Verb} {request.Key.Bucket}"
        : string.Join(' ', Subject.Split(' ').Where(word => !word.Any(char.IsAsciiDigit))));

    /// <summary>Classifies a failure that a retry may cure.</summary>
    public static FailureClass ClassOf(string message)
    {
        if (message.Contains("lowered because of high latency", StringComparison.Ordinal)) return FailureClass.AtLoweredLimit;
        if (message.Contains("dynamo.limits.in-flight", StringComparison.Ordinal)) return FailureClass.AtLimit;
        return FailureClass.Transient;
    }

    public override string ToString() => $"{Start:0.000}-{End:0.000} s {Subject}: {Text}";
}

/// <summary>A time in which the world itself takes nodes away: its faults, a restart, or the start of a node.</summary>
/// <param name="FailsRequests">False: every request still has its quorum, so only admin commands may fail.</param>
internal sealed record Outage(double Start, bool FailsRequests)
{
    // Clients avoid a node that has failed, and nodes keep a lowered limit, for up to this many seconds.
    public const double Aftermath = 5;

    /// <summary>When the cluster was whole again.</summary>
    public double End { get; set; } = double.PositiveInfinity;

    public bool Overlaps(double from, double to) => Start <= to && from <= End + Aftermath;

    public bool Explains(Failure failure) =>
        failure.Class is not (FailureClass.Permanent or FailureClass.Stuck)
        && (FailsRequests || failure.IsCommand) && Overlaps(failure.Start, failure.End);
}
