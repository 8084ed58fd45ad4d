using Dynamo.Bench.Load;
using Dynamo.Bench.Processes;

namespace Dynamo.Bench.Compare;

internal readonly record struct Row(Operation Operation, int InFlight)
{
    public override string ToString() => $"{Operation.ToString().ToLowerInvariant()} × {InFlight}";
}

/// <summary>The measurement of one system, row and round. Process figures are per operation, CPU in microseconds.</summary>
/// <param name="NodeCpu">CPU time of the three nodes together.</param>
/// <param name="OthersCpu">CPU use of other processes on the machine, in cores.</param>
internal sealed record Measurement(
    string System, Row Row, int Round, double Rate, double P50Us, double P99Us, double NodeCpu, double ClientCpu,
    double OthersCpu, long Errors, string? FirstError)
{
    public static Measurement Of(string system, Row row, int round, LoadResult load, Counters before, Counters after)
    {
        var all = (double)Math.Max(1, load.AllOperations);
        var (nodes, client) = (after.NodeCpu - before.NodeCpu, after.ClientCpu - before.ClientCpu);
        return new Measurement(
            system, row, round, load.PerSecond, load.P50Us, load.P99Us,
            nodes.TotalMicroseconds / all, client.TotalMicroseconds / all,
            Math.Max(0, (after.MachineCpu - before.MachineCpu - nodes - client) / (after.Time - before.Time)), load.Errors, load.FirstError);
    }
}
