using System.Diagnostics;

namespace Dynamo.Bench.Processes;

/// <summary>The CPU time of processes.</summary>
internal static class Counters
{
    public const double TicksPerSecond = 100;

    /// <exception cref="BenchException">The process has ended.</exception>
    public static TimeSpan CpuOf(int processId)
    {
        try
        {
            using var process = Process.GetProcessById(processId);
            return process.TotalProcessorTime;
        }
        catch (Exception e) when (e is ArgumentException or InvalidOperationException)
        {
            throw new BenchException($"the process {processId} ended during the run");
        }
    }
}
