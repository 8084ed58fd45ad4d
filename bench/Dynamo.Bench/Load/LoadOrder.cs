namespace Dynamo.Bench.Load;

internal enum Operation
{
    Put,
    Get,
}

/// <summary>An order to a client process.</summary>
/// <param name="IsFill">Put every key once, and do nothing else.</param>
/// <param name="Settle">Seconds of unmeasured load at the start.</param>
/// <param name="Rate">Requests to send a second, whether or not earlier ones are answered; 0: so many are in flight at a time.</param>
/// <param name="IsHot">All requests are for one key.</param>
internal sealed record LoadOrder(Operation Operation, int InFlight, double Settle, double Seconds, bool IsFill = false, double Rate = 0, bool IsHot = false)
{
    /// <summary>The keys that are used, when so many requests are in flight at a time.</summary>
    public int KeyCount { get; init; } = Keys.Count;

    /// <summary>See <see cref="ITarget.Forgetful"/>.</summary>
    public bool IsForgetful { get; init; }

    /// <summary>
    /// A turn of each operation, for clusters that stand still between their turns. What came due meanwhile is done while the load settles. A turn is short: a node that stood still for 3 s asks
    /// whether it is still a member.
    /// </summary>
    public static LoadOrder[] Turns(int inFlight) => [.. Enum.GetValues<Operation>().Select(operation => new LoadOrder(operation, inFlight, Settle: 0.25, Seconds: 1))];
}

/// <param name="Operations">Operations in the measured time.</param>
/// <param name="AllOperations">All operations, including settling and those in flight at the end; process counters are divided by this.</param>
internal sealed record LoadResult(long Operations, double Seconds, double P50Us, double P99Us, long AllOperations, long Errors, string? FirstError)
{
    public double PerSecond => Operations / Seconds;

    /// <summary>Measured when no rate was ordered.</summary>
    public double P999Us { get; init; }

    /// <summary>How long the failed requests took; measured when a rate was ordered.</summary>
    public double FailedP50Us { get; init; }

    public double FailedP99Us { get; init; }
}
