namespace Dynamo.Bench.Tail;

/// <summary>The results as Markdown.</summary>
internal static class TailTable
{
    public static string Of(IEnumerable<TailRow> rows) => string.Join('\n', [
        "| One node | System | Window, s | p99.9 | Get p99.9 | Put p99 | Put p99.9 | Failed |",
        "|---|---|---|---|---|---|---|---|",
        .. rows.GroupBy(row => row.Event).SelectMany(group => group.Select((row, i) =>
            $"| {(i == 0 ? row.Event : "")} | {row.Series} | {row.Seconds:0} | {Ms(row.Result.All.P999)} | {Ms(row.Result.Gets.P999)} "
            + $"| {Ms(row.Result.Puts.P99)} | {Ms(row.Result.Puts.P999)} | {row.Result.All.Failed:N0} |")),
    ]);

    public static string Progress(TailRow row) =>
        $"{row.Series}, {row.Event}: p50 {row.Result.All.P50:0.0} ms, p99.9 {row.Result.All.P999:0.0} ms, put p99 {row.Result.Puts.P99:0.0} ms, "
        + $"{row.Result.All.Failed} of {row.Result.All.Requests} failed{(row.Result.FirstError is { } error ? $": {error}" : "")}";

    public static bool IsTimeout(double ms) => ms >= SteadyLoad.Timeout.TotalMilliseconds;

    public static string Ms(double ms) => IsTimeout(ms) ? "timeout" : ms < 9.95 ? $"{ms:0.0}" : $"{ms:N0}";
}
