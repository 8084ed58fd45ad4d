using System.Diagnostics;
using Dynamo.Fuzzing.Targets;

namespace Dynamo.Fuzzing.Searching;

/// <summary>Runs a decoder on an input and says what is wrong with how it took it.</summary>
internal static class Judge
{
    // Other threads may hold this one up, and the first run compiles: only the best of several runs counts.
    private const int Attempts = 5;
    private static readonly TimeSpan Slow = TimeSpan.FromMilliseconds(200);

    /// <returns>Null: nothing.</returns>
    public static string? FaultOf(Target target, byte[] input)
    {
        var fault = FaultOnce(target, input);
        for (var i = 1; i < Attempts && fault is { IsMeasured: true }; i++) fault = FaultOnce(target, input);
        return fault?.Text;
    }

    private static Fault? FaultOnce(Target target, byte[] input)
    {
        var (start, cpuBefore) = (Stopwatch.GetTimestamp(), Environment.CpuUsage.TotalTime);
        var before = GC.GetAllocatedBytesForCurrentThread();
        try
        {
            var check = target.Decode(input);
            var allocated = GC.GetAllocatedBytesForCurrentThread() - before;
            var allowed = target.FreeBytes + ((long)target.BytesPerByte * input.Length);
            if (allocated > allowed) return new Fault($"{allocated} bytes were allocated for an input of {input.Length}: {allowed} are allowed", IsMeasured: true);
            check?.Invoke();
        }
        catch (Exception e)
        {
            return new Fault(e.ToString(), IsMeasured: false);
        }
        var time = Stopwatch.GetElapsedTime(start);
        // The time that a busy machine gave to other processes does not count.
        return time > Slow && Environment.CpuUsage.TotalTime - cpuBefore > Slow
            ? new Fault($"an input of {input.Length} bytes took {time.TotalMilliseconds:0} ms", IsMeasured: true) : null;
    }

    private sealed record Fault(string Text, bool IsMeasured);
}
