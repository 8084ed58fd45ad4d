using System.Collections.Concurrent;
using System.Diagnostics;
using System.Text.Json;
using Dynamo.Tests.Checker;

namespace Dynamo.Simulation.Tests.Harness;

/// <summary>
/// Processes of this program that run seeds for another one: each line of input names a run, each line of output is its result. They end with
/// the process that started them.
/// </summary>
internal static class Workers
{
    /// <summary>The word that makes the program a worker.</summary>
    public const string Word = "worker";

    private static readonly int Count = int.TryParse(Environment.GetEnvironmentVariable("DYNAMO_WORKERS"), out var asked) ? asked : Environment.ProcessorCount;
    private static readonly SemaphoreSlim Free = new(Count);
    private static readonly ConcurrentBag<Process> Idle = [];

    /// <param name="done">Called for one run after the other, as they end.</param>
    /// <exception cref="OperationCanceledException">Cancelled: the runs that had begun are done.</exception>
    public static void Run(
        IEnumerable<(string Scenario, int Seed)> asked, Action<string, SimulationRun> done, CancellationToken cancellation = default)
    {
        // One at a time: some runs take ten times as long as others.
        var partitions = Partitioner.Create(asked, EnumerablePartitionerOptions.NoBuffering);
        Parallel.ForEach(partitions, new ParallelOptions { MaxDegreeOfParallelism = Count, CancellationToken = cancellation }, one =>
        {
            var run = Run(one.Scenario, one.Seed);
            lock (Free) done(one.Scenario, run);
        });
    }

    private static SimulationRun Run(string scenario, int seed)
    {
        Free.Wait();
        try
        {
            var worker = Idle.TryTake(out var idle) ? idle : Start();
            if (TryAsk(worker, scenario, seed) is not { } run)
            {
                // Something outside may have killed it. A run that kills its process does so again.
                worker.WaitForExit();
                Console.Error.WriteLine($"the process that ran {scenario} {seed} ended with exit code {worker.ExitCode}: another one runs it again");
                worker = Start();
                run = Ask(worker, scenario, seed);
            }
            Idle.Add(worker);
            return run;
        }
        finally
        {
            Free.Release();
        }
    }

    internal static SimulationRun Ask(Process worker, string scenario, int seed) =>
        TryAsk(worker, scenario, seed) ?? throw new InvalidOperationException($"{scenario} {seed}: the process that ran it is gone");

    private static SimulationRun? TryAsk(Process worker, string scenario, int seed)
    {
        worker.StandardInput.WriteLine($"{scenario} {seed}");
        return worker.StandardOutput.ReadLine() is { } answer ? JsonSerializer.Deserialize<SimulationRun>(answer) : null;
    }

    /// <summary>The worker's side: runs until its input ends, as it does with the process that writes it.</summary>
    public static void Serve()
    {
        var asked = new BlockingCollection<string>();
        new Thread(() =>
        {
            foreach (var line in asked.GetConsumingEnumerable())
            {
                var words = line.Split(' ');
                var scenario = Scenario.Named(words[0]) with { Sought = words is [_, _, var rule] ? Enum.Parse<Rule>(rule) : null };
                Console.WriteLine(JsonSerializer.Serialize(Simulation.Run(int.Parse(words[1]), scenario)));
            }
        })
        { IsBackground = true }.Start();
        while (Console.ReadLine() is { } line) asked.Add(line);
    }

    internal static Process Start()
    {
        var start = new ProcessStartInfo("dotnet") { RedirectStandardInput = true, RedirectStandardOutput = true };
        foreach (var word in new[] { typeof(Workers).Assembly.Location, Word }) start.ArgumentList.Add(word);
        start.Environment.Remove("DOTNET_STARTUP_HOOKS");
        // Pages that are both written and run: a fifth of the time goes into compiling, and this makes it shorter.
        start.Environment["DOTNET_EnableWriteXorExecute"] = "0";
        // 64 MiB: a world's messages die young, and fewer collections promote fewer of them. Measured: 5 to 9 % less CPU.
        start.Environment["DOTNET_GCgen0size"] = "0x4000000";
        return Process.Start(start)!;
    }
}
