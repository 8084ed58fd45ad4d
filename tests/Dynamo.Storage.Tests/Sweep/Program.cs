using System.Collections.Concurrent;
using System.Diagnostics;
using System.Runtime.InteropServices;
using Dynamo.Cluster.Tests;
using Dynamo.Tests.Support;

namespace Dynamo.Storage.Tests.Sweep;

/// <param name="Run">Returns the kind of outcome, or throws if the store broke a promise.</param>
internal sealed record SweepCase(string Name, Func<Task<string>> Run);

/// <summary>The fault sweep (docs/internals/testing.md). Arguments: [cases per engine and sweep, or "all"] [part of a name].</summary>
internal static partial class Program
{
    private const string PreloadedVariable = "DYNAMO_SWEEP_PRELOADED";
    private const string RocksDb = "rocksdb";

    // A case spends most of its time waiting for its syncs.
    private const int CasesInFlight = 16;

    public static async Task<int> Main(string[] args)
    {
        if (Environment.GetEnvironmentVariable(PreloadedVariable) is null)
            return await RunPreloadedAsync(args, Console.Out, CancellationToken.None);
        AddThreads();
        var sample = int.TryParse(args.FirstOrDefault(), out var count) ? count : int.MaxValue;
        var filter = args.ElementAtOrDefault(1) ?? "";
        var failed = await RunAsync([CallSweep.OptionAfterManifestFailure], sample, filter);
        foreach (var engine in (string[])["rocksdb", "sqlite"])
        {
            using var folder = new StoreFolder(engine);
            failed += await RunAsync(await FileSweep.CasesAsync(folder), sample, filter);
            failed += await RunAsync(await CallSweep.CasesAsync(engine), sample, filter);
        }
        return Math.Sign(failed);
    }

    // Each case blocks a pool thread, and all stores of a process share RocksDB's threads for flushes and compactions.
    private static void AddThreads()
    {
        ThreadPool.SetMinThreads(2 * CasesInFlight, 1);
        var shared = rocksdb_create_default_env();
        rocksdb_env_set_background_threads(shared, CasesInFlight);
        rocksdb_env_set_high_priority_background_threads(shared, CasesInFlight);
    }

    /// <returns>The number of cases that failed.</returns>
    private static async Task<int> RunAsync(List<SweepCase> all, int sample, string filter)
    {
        var cases = all.Where(c => c.Name.Contains(filter, StringComparison.Ordinal)).ToArray();
        new Random(1).Shuffle(cases);
        var outcomes = new ConcurrentBag<string>();
        var failed = 0;
        var options = new ParallelOptions { MaxDegreeOfParallelism = CasesInFlight };
        await Parallel.ForEachAsync(cases.Take(sample), options, async (sweepCase, cancellation) =>
        {
            var (name, run) = sweepCase;
            try
            {
                outcomes.Add(await Task.Run(run, cancellation).WaitAsync(TimeSpan.FromMinutes(5), cancellation));
            }
            catch (Exception e)
            {
                Interlocked.Increment(ref failed);
                Console.WriteLine($"FAILED {name}: {e.GetType().Name}: {e.Message.ReplaceLineEndings(" ")}");
            }
        });
        var counts = string.Concat(outcomes.Order().CountBy(outcome => outcome).Select(c => $", {c.Value} {c.Key}"));
        Console.WriteLine($"{outcomes.Count + failed} of {all.Count} cases: {failed} wrong{counts}");
        return failed;
    }

    /// <summary>Compiles faults.c, and runs this program with the library preloaded.</summary>
    public static async Task<int> RunPreloadedAsync(string[] args, TextWriter report, CancellationToken cancellation)
    {
        using var temp = new TempFolder();
        var (library, source) = (temp.At("libfaults.so"), Path.Combine(AppContext.BaseDirectory, "Sweep", "faults.c"));
        SmallDisk.Run("cc", "-shared", "-fPIC", "-o", library, source, "-ldl");
        var dotnet = Environment.GetEnvironmentVariable("DOTNET_HOST_PATH") ?? "dotnet";
        using var child = Process.Start(new ProcessStartInfo(dotnet, [typeof(Program).Assembly.Location, .. args])
        {
            UseShellExecute = false,
            RedirectStandardOutput = true,
            Environment = { [PreloadedVariable] = "1", ["LD_PRELOAD"] = library, ["LD_LIBRARY_PATH"] = temp.At("") },
        })!;
        await using var killer = cancellation.Register(child.Kill);
        while (await child.StandardOutput.ReadLineAsync(CancellationToken.None) is { } line)
            await report.WriteLineAsync(line);
        await child.WaitForExitAsync(CancellationToken.None);
        return child.ExitCode;
    }

    [LibraryImport(RocksDb)]
    private static partial nint rocksdb_create_default_env();

    [LibraryImport(RocksDb)]
    private static partial void rocksdb_env_set_background_threads(nint env, int threads);

    [LibraryImport(RocksDb)]
    private static partial void rocksdb_env_set_high_priority_background_threads(nint env, int threads);
}
