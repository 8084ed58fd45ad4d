namespace Dynamo.Bench.Large;

/// <summary>
/// Measures systems in turns, and prints each row of a table at once. A system is paused outside its turns, and a
/// phase lasts until its compactions end, so they count against that system and phase and against no other.
/// </summary>
internal sealed class Turns(List<LoadedSystem> systems)
{
    private const int KeysPerTurn = 20_000;

    public static IEnumerable<(int From, int To)> Chunks(int from, int to)
    {
        for (; from < to; from += KeysPerTurn) yield return (from, Math.Min(to, from + KeysPerTurn));
    }

    public void Begin()
    {
        systems.ForEach(system => system.Pause());
        Row("Per second (µs of CPU each: nodes + client)", system => system.Nodes.Name);
        Row("---", _ => "---");
    }

    /// <summary>Runs the phases of one measurement, each of so many rounds of turns.</summary>
    public async Task<Dictionary<LoadedSystem, Phases>> RepeatAsync(Func<LoadedSystem, Task<Throughput>> run, int rounds)
    {
        var phases = new List<Dictionary<LoadedSystem, Throughput>>();
        while (phases.Count < Phases.Count)
            phases.Add(await TakeAsync(Enumerable.Range(0, rounds), (system, _) => run(system)));
        return systems.ToDictionary(system => system, system => new Phases(phases.Select(phase => phase[system])));
    }

    /// <summary>Runs one phase.</summary>
    public async Task<Dictionary<LoadedSystem, Throughput>> TakeAsync<T>(
        IEnumerable<T> turns, Func<LoadedSystem, T, Task<Throughput>> run)
    {
        var totals = systems.ToDictionary(system => system, _ => default(Throughput));
        foreach (var turn in turns) await EachAsync(async system => totals[system] += await run(system, turn));
        await EachAsync(async system => totals[system] += await system.SettleAsync());
        return totals;
    }

    /// <summary>Gives each system one turn.</summary>
    public async Task EachAsync(Func<LoadedSystem, Task> run)
    {
        foreach (var system in systems)
        {
            await system.ResumeAsync();
            await run(system);
            system.Pause();
        }
    }

    public void Row(string name, Func<LoadedSystem, string> cell) =>
        Console.WriteLine($"| {name} | {string.Join(" | ", systems.Select(cell))} |");
}
