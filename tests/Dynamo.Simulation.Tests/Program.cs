using System.Diagnostics;
using System.Runtime.InteropServices;
using Dynamo.Simulation.Tests.Swarm;
using Dynamo.Tests.Checker;

namespace Dynamo.Simulation.Tests;

/// <summary>
/// The simulation as a program: runs seeds of one scenario, or of all, and prints a line for each and a table of what the faults met. One seed runs in this process;
/// DYNAMO_LOG names a folder for its events. More run in as many processes as there are cores, or as DYNAMO_WORKERS says.
/// </summary>
public static class Program
{
    private const string All = "all";
    private const int MinSeedsToCover = 400;

    // Some pairs need a topology and two actions in one short run.
    private const int MinSeedsToCoverPairs = 4000;

    public static int Main(string[] args)
    {
        if (args is [Workers.Word])
        {
            Workers.Serve();
            return 0;
        }
        if (args is [ScaleFigures.Word])
        {
            ScaleFigures.Print();
            return 0;
        }
        if (args is ["search", var time] && uint.TryParse(time, out var seconds)) return SearchNewSeeds(seconds) ? 0 : 1;
        if (args.Length is < 2 or > 3 || !(args[0] == All || Scenario.Find(args[0]) is not null) || !int.TryParse(args[1], out var first) || !int.TryParse(args[^1], out var last) || last < first)
        {
            Console.Error.WriteLine($"usage: Dynamo.Simulation.Tests ({All}|{string.Join('|', Scenario.Names)}) FIRST-SEED [LAST-SEED]");
            Console.Error.WriteLine("       Dynamo.Simulation.Tests search SECONDS");
            return 2;
        }
        (string Scenario, int Seed)[] asked = [.. Enumerable.Range(first, last - first + 1).Select(seed => (args[0] == All ? Scenario.NameFor(seed) : args[0], seed))];
        if (asked is [var one])
        {
            var run = Alone(one.Scenario, one.Seed);
            Print(one.Scenario, run);
            Console.Write(Tally.Sum([run.Judged]));
            return run.Faults.Count == 0 ? 0 : 1;
        }
        return Search(asked, mustCover: args[0] == All) ? 0 : 1;
    }

    internal static string ReplayLine(string scenario, int seed) =>
        $"replay: DYNAMO_LOG=/tmp dotnet {typeof(Program).Assembly.Location} {scenario} {seed}";

    private static bool SearchNewSeeds(uint seconds)
    {
        var (first, clock) = (Random.Shared.Next(1_000_000, 1_000_000_000), Stopwatch.StartNew());
        Console.WriteLine($"searching from seed {first} for {seconds} s");
        var seeds = Enumerable.InfiniteSequence(first, 1).TakeWhile(_ => clock.Elapsed.TotalSeconds < seconds);
        return Search(seeds.Select(seed => (Scenario.NameFor(seed), seed)), mustCover: true);
    }

    // A search that is interrupted (Ctrl+C, SIGTERM) shows what it has found so far.
    private static bool Search(IEnumerable<(string Scenario, int Seed)> asked, bool mustCover)
    {
        using var stop = new CancellationTokenSource();
        using var interrupt = PosixSignalRegistration.Create(PosixSignal.SIGINT, Stop);
        using var terminate = PosixSignalRegistration.Create(PosixSignal.SIGTERM, Stop);
        var (runs, broken) = (new List<SimulationRun>(), new List<string>());
        try
        {
            Workers.Run(
                asked,
                (scenario, run) =>
                {
                    Print(scenario, run);
                    runs.Add(run);
                    if (run.Faults.Count > 0) broken.Add($"{scenario} {run.Seed}");
                },
                stop.Token);
        }
        catch (OperationCanceledException)
        {
            Console.WriteLine("interrupted");
        }
        Console.WriteLine($"{runs.Count} runs, {broken.Count} with faults: {string.Join(", ", broken)}");
        foreach (var (name, count) in runs.SelectMany(run => run.Known.Keys).CountBy(name => name))
            Console.WriteLine($"{count} runs, known as {name}");
        Console.WriteLine($"\n{MeetingTable.Of(runs)}");
        var coverage = new Coverage(runs.Select(run => run.Covered), Chaos.FaultNames);
        var tally = Tally.Sum(runs.Select(run => run.Judged));
        string[] empty = mustCover && runs.Count >= MinSeedsToCover
            ? [.. coverage.EmptyCells, .. tally.IdleRules.Select(rule => $"{rule}")] : [];
        var pairs = new PairCoverage(runs.Select(run => run.Pairs));
        if (mustCover && runs.Count >= MinSeedsToCoverPairs) empty = [.. empty, .. pairs.Missing];
        Console.WriteLine($"{coverage}\n{pairs}\n{tally}{(empty.Length > 0 ? $"\nnot covered: {string.Join(", ", empty)}" : "")}");
        return broken.Count == 0 && empty.Length == 0;

        void Stop(PosixSignalContext signal)
        {
            signal.Cancel = true;
            stop.Cancel();
        }
    }

    private static SimulationRun Alone(string scenario, int seed)
    {
        var log = Environment.GetEnvironmentVariable("DYNAMO_LOG");
        var run = Simulation.Run(seed, Scenario.Named(scenario) with { KeepsLog = log is not null });
        if (log is not null) File.WriteAllText(Path.Combine(log, $"{scenario}-{seed}.txt"), run.Log);
        return run;
    }

    private static void Print(string scenario, SimulationRun run)
    {
        Console.WriteLine($"{scenario} {run}");
        foreach (var fault in run.Faults) Console.WriteLine($"  {fault}");
        foreach (var (name, violation) in run.Known) Console.WriteLine($"  known as {name}: {violation}");
        if (run.Faults.Count > 0) Console.WriteLine($"  {ReplayLine(scenario, run.Seed)}");
    }
}
