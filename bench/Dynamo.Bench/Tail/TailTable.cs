namespace Dynamo.Bench.Tail;

/// <summary>The results as Markdown.</summary>
internal static class TailTable
{
    public static string Of(IEnumerable<TailResult> results) => string.Join('\n', [
        "| One node | System | p99.9 | Get p99.9 | Put p99.9 | Failed |",
        "|---|---|---|---|---|---|",
        .. results.GroupBy(result => result.Event).SelectMany(group => group.Select((result, i) =>
            $"| {(i == 0 ? result.Event : "")} | {result.Series} | {result.P999.Format(Ms)} "
            + $"| {Ms(result.SpreadOf(run => run.Result.Gets.P999).Median)} "
            + $"| {Ms(result.SpreadOf(run => run.Result.Puts.P999).Median)} | {result.Failed} |")),
    ]);

    public static string Progress(TailRow row) =>
        $"{row.Series}, {row.Event}, {row.Seconds:0} s: p50 {row.Result.All.P50:0.0} ms, p99.9 {row.Result.All.P999:0.0} ms, "
        + $"get p99 {row.Result.Gets.P99:0.0} ms, put p99 {row.Result.Puts.P99:0.0} ms, "
        + $"{row.Result.All.Failed} of {row.Result.All.Requests} failed{(row.Result.FirstError is { } error ? $": {error}" : "")}";

    public static bool IsTimeout(double ms) => ms >= SteadyLoad.Timeout.TotalMilliseconds;

    public static string Ms(double ms) => IsTimeout(ms) ? "timeout" : ms < 9.95 ? $"{ms:0.0}" : $"{ms:N0}";
}
