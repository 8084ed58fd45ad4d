using System.Runtime.InteropServices;
using Dynamo.Hosting;
using Microsoft.Extensions.Hosting;

namespace Dynamo.Host;

/// <summary>
/// Returns the free pages of glibc's malloc to the system. Each arena keeps its peak size, so while many threads read
/// through RocksDB, free memory grows as large as the memory in use.
/// </summary>
/// <param name="budget">dynamo.memory, in bytes.</param>
internal sealed partial class MallocTrimmer(long budget) : BackgroundService
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        if (!TryTrim()) return;
        var policy = new TrimPolicy(budget, () => Environment.WorkingSet, () => TryTrim());
        using var timer = new PeriodicTimer(Interval);
        // Ends the loop without an exception, which the host would log if it is disposed after a failed start.
        await using var stop = stoppingToken.Register(timer.Dispose);
        while (await timer.WaitForNextTickAsync(CancellationToken.None)) policy.Check();
    }

    /// <returns>False: the C library is not glibc.</returns>
    private static bool TryTrim()
    {
        if (!OperatingSystem.IsLinux()) return false;
        try
        {
            _ = Trim(pad: 0);
            return true;
        }
        catch (Exception e) when (e is EntryPointNotFoundException or DllNotFoundException)
        {
            return false;
        }
    }

    [LibraryImport("libc", EntryPoint = "malloc_trim")]
    private static partial int Trim(nuint pad);
}
