using System.Collections.Concurrent;
using Xunit.Abstractions;

namespace Dynamo.Simulation.Tests.Harness;

/// <summary>The common part of tests with random runs. More seeds: DYNAMO_SEEDS=1000; one seed again: DYNAMO_SEED=17.</summary>
[Trait("Kind", "Seeded")]
public abstract class Judging(ITestOutputHelper output)
{
    private const int MaxSeed = 35;

    // A seed always gives the same run (ReplayTests), so tests share the results.
    private static readonly ConcurrentDictionary<(string Scenario, int Seed), Lazy<SimulationRun>> Known = new();

    protected ITestOutputHelper Output { get; } = output;

    /// <summary>The scenario's fixed seeds run in this process, so that a debugger sees them; many seeds run in workers.</summary>
    protected IReadOnlyList<SimulationRun> Judged(string scenario, int fixedSeeds = 2)
    {
        var seeds = Simulation.IsOne || Simulation.Asked is not null ? Simulation.Seeds(0) : FixedSeeds(scenario, fixedSeeds);
        if (Simulation.Asked is null) Parallel.ForEach(seeds, seed => RunOf(scenario, seed));
        else
        {
            Workers.Run(
                seeds.Select(seed => (scenario, seed)).Where(run => !Known.ContainsKey(run)),
                (_, run) => Known[(scenario, run.Seed)] = new(run));
        }
        return [.. seeds.Select(seed => Judge(scenario, seed))];
    }

    /// <summary>Judges further seeds until a run reaches the case under test. A single seed need not reach it.</summary>
    protected void AssertReached(
        string scenario, Func<SimulationRun, bool> reaches, string what = "the case under test", int fixedSeeds = 2) =>
        Assert.True(
            Judged(scenario, fixedSeeds).Any(reaches) || Simulation.IsOne
            || Enumerable.Range(1, MaxSeed).Any(seed => reaches(Judge(scenario, seed))),
            $"no seed of {scenario} up to {MaxSeed} reached {what}");

    // Seeds differ by scenario, since runs of one seed share their draws, and their message path.
    private static int[] FixedSeeds(string scenario, int count) =>
        [.. Enumerable.Range(1 + (scenario.Sum(letter => letter) % (MaxSeed - 1)), count)];

    private static SimulationRun RunOf(string scenario, int seed) =>
        Known.GetOrAdd((scenario, seed), new Lazy<SimulationRun>(() => Simulation.Run(seed, Scenario.Named(scenario)))).Value;

    private SimulationRun Judge(string scenario, int seed)
    {
        var run = RunOf(scenario, seed);
        Assert.True(run.Faults.Count == 0, $"{string.Join('\n', run.Faults)}\n{Program.ReplayLine(scenario, seed)}");
        Output.WriteLine($"{scenario} {run}");
        foreach (var (name, violation) in run.Known) Output.WriteLine($"  known as {name}: {violation}");
        return run;
    }
}
