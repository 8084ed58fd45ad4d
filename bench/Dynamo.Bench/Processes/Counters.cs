using System.Diagnostics;

namespace Dynamo.Bench.Processes;

/// <summary>Cumulative resource use of processes; subtract two readings to get the use between them.</summary>
internal sealed record Counters(TimeSpan NodeCpu, TimeSpan ClientCpu, TimeSpan MachineCpu, TimeSpan Time)
{
    public const double TicksPerSecond = 100;

    public static Counters Read(IReadOnlyList<int> nodes, int client) => new(
        nodes.Aggregate(TimeSpan.Zero, (sum, node) => sum + CpuOf(node)), CpuOf(client), MachineBusy(),
        Stopwatch.GetElapsedTime(0));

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

    // user, nice, system, idle, iowait, irq, softirq, steal
    private static TimeSpan MachineBusy()
    {
        if (!File.Exists("/proc/stat")) return TimeSpan.Zero;
        var ticks = File.ReadLines("/proc/stat").First().Split(' ', StringSplitOptions.RemoveEmptyEntries).Skip(1).Select(long.Parse).ToArray();
        return TimeSpan.FromSeconds((ticks.Take(8).Sum() - ticks[3] - ticks[4]) / TicksPerSecond);
    }
}
