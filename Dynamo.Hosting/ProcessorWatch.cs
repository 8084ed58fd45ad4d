using System.Diagnostics;
using System.Globalization;
using Dynamo.Core.Background;

namespace Dynamo.Hosting;

/// <summary>
/// Measures the processors that are left to this process: no more than the machine has idle, which only Linux tells, and no more than the process leaves of those that
/// it may use. Not thread-safe.
/// </summary>
internal sealed class ProcessorWatch
{
    private Reading _last = Read();

    /// <summary>Since the last call.</summary>
    public IdleProcessors Measure()
    {
        var (before, now) = (_last, _last = Read());
        return now.Since(before, Environment.ProcessorCount);
    }

    public static Reading Read() =>
        new(Stopwatch.GetElapsedTime(0).TotalSeconds, Environment.CpuUsage.TotalTime.TotalSeconds, OperatingSystem.IsLinux() ? IdleSeconds() : null);

    // Of all processors together. Sandboxes hide the file, or fill in 0.
    private static double? IdleSeconds()
    {
        try
        {
            return File.ReadAllText("/proc/uptime").Split(' ') is [_, var idle] && double.TryParse(idle, CultureInfo.InvariantCulture, out var seconds) && seconds > 0 ? seconds : null;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    /// <param name="OwnSeconds">CPU time of this process.</param>
    /// <param name="IdleSeconds">Null: unknown.</param>
    public readonly record struct Reading(double Seconds, double OwnSeconds, double? IdleSeconds)
    {
        public IdleProcessors Since(Reading before, int all)
        {
            var seconds = Seconds - before.Seconds;
            var left = (all * seconds) - (OwnSeconds - before.OwnSeconds);
            var idle = Math.Min(left, (IdleSeconds - before.IdleSeconds) ?? left);
            return new IdleProcessors(seconds > 0 ? Math.Max(0, idle / seconds) : all, all);
        }
    }
}
