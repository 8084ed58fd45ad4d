using System.Collections.Concurrent;
using Xunit.Abstractions;

namespace Dynamo.Simulation.Tests;

/// <summary>The common part of tests with random runs. More seeds: DYNAMO_SEEDS=1000; one seed again: DYNAMO_SEED=17.</summary>
[Trait("Level", "Seeded")]
public abstract class Judging(ITestOutputHelper output)
{
    // A seed always gives the same run (ReplayTests), so tests share the results.
    private static readonly ConcurrentDictionary<(string Scenario, int Seed), Lazy<SimulationRun>> Known = new();

    protected ITestOutputHelper Output { get; } = output;

    protected IReadOnlyList<SimulationRun> Judged(string scenario)
    {
        var runs = Runs(scenario);
        foreach (var run in runs) Output.WriteLine(run.ToString());
        var broken = runs.Where(r => r.Faults.Count > 0).Select(r => $"{scenario} {r.Seed}: {string.Join("; ", r.Faults)}").ToArray();
        Assert.True(broken.Length == 0, $"""
            {string.Join('\n', broken)}
            One of them again: DYNAMO_LOG=/tmp dotnet {typeof(Judging).Assembly.Location} {scenario} SEED
            """);
        return runs;
    }

    /// <summary>Asserts that the runs reached the case under test. A single seed need not reach it.</summary>
    protected static void AssertReached(long count) =>
        Assert.True(count > 0 || Simulation.IsOne, "no run reached the case under test");

    /// <summary>Runs the seeds in this process, so that a debugger sees them; many seeds run in as many processes as there are cores.</summary>
    protected static IReadOnlyList<SimulationRun> Runs(string scenario)
    {
        var all = Simulation.Seeds(SeedsOf(scenario));
        if (Simulation.Asked is null)
        {
            Parallel.ForEach(
                Partitioner.Create(all, EnumerablePartitionerOptions.NoBuffering), new ParallelOptions { MaxDegreeOfParallelism = Environment.ProcessorCount },
                seed => _ = Known.GetOrAdd(
                    (scenario, seed), new Lazy<SimulationRun>(() => Simulation.Run(seed, Scenario.Named(scenario)))).Value);
        }
        else
        {
            Workers.Run([.. all.Where(s => !Known.ContainsKey((scenario, s))).Select(s => (scenario, s))], (_, run) => Known[(scenario, run.Seed)] = new(run));
        }
        return [.. all.Select(s => Known[(scenario, s)].Value)];
    }

    private static int SeedsOf(string scenario) => scenario switch
    {
        "everything" => 35,
        "usual" or "resends-puts" or "refills" or "lasting" or "linked" => 20,
        "operators" => 16,
        "strict" => 15,
        "clock-bucket" or "reaps" or "changes-ring" or "reaps-and-changes-ring" => 10,
        "bursts" => 8,
        "fleet" => 1,
        _ => 3,
    };
}
