using System.Diagnostics;
using Dynamo.Bench.Processes;

namespace Dynamo.Bench.Links;

/// <summary>Keeps two groups of processes off each other's cores, as two data centres are.</summary>
internal static class CoreSplit
{
    public static async Task ApplyAsync(int[] local, int[] remote)
    {
        using var self = Process.GetCurrentProcess();
        var allowed = OperatingSystem.IsLinux() ? (long)self.ProcessorAffinity : 0;
        var cores = Enumerable.Range(0, 64).Where(core => ((allowed >> core) & 1) != 0).ToArray();
        if (cores.Length < 2) throw new BenchException("--split-cores needs at least two cores");
        foreach (var process in remote) await PinAsync(process, cores[..(cores.Length / 2)]);
        foreach (var process in local) await PinAsync(process, cores[(cores.Length / 2)..]);
    }

    // Process.ProcessorAffinity would move only the main thread.
    private static async Task PinAsync(int process, int[] cores)
    {
        using var taskset = Servers.Start(new ProcessStartInfo("taskset", ["-acp", string.Join(',', cores), $"{process}"])
        {
            UseShellExecute = false,
            RedirectStandardOutput = true,
        });
        await taskset.StandardOutput.ReadToEndAsync();
        await taskset.WaitForExitAsync();
        if (taskset.ExitCode != 0) throw new BenchException($"taskset could not pin process {process}");
    }
}
