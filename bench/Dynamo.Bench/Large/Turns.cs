namespace Dynamo.Bench.Large;

/// <summary>
/// Measures systems in turns, and prints each row of a table at once. A system is paused outside its turns, and a
/// phase lasts until its compactions end, so they count against that system and phase and against no other.
/// </summary>
internal sealed class Turns(List<LoadedSystem> systems)
{
    public const int KeysPerTurn = 20_000;

    /// <summary>The length of a turn that is not bounded by a number of keys.</summary>
    public static readonly TimeSpan Turn = TimeSpan.FromSeconds(2);

    public static IEnumerable<(int From, int To)> Chunks(int from, int to)
    {
        for (; from < to; from += KeysPerTurn) yield return (from, Math.Min(to, from + KeysPerTurn));
    }

    /// <summary>The phases of loads that take turns on one cluster, after a turn each to warm up.</summary>
    public static async Task<Phases[]> AlternateAsync(int rounds, IReadOnlyList<Func<Task<Throughput>>> loads)
    {
        var totals = loads.Select(_ => new Throughput[Spread.Repeats]).ToArray();
        for (var round = 0; round <= Spread.Repeats * rounds; round++)
        {
            // The order rotates, so that no load always follows another's flushes.
            for (var place = 0; place < loads.Count; place++)
            {
                var index = (round + place) % loads.Count;
                var turn = await loads[index]();
                if (round > 0) totals[index][(round - 1) / rounds] += turn;
            }
        }
        return Array.ConvertAll(totals, phases => new Phases(phases));
    }

    public void Begin()
    {
        systems.ForEach(system => system.Pause());
        MarkdownTable.Begin([Throughput.Heading, .. systems.Select(system => system.Nodes.Name)]);
    }

    /// <summary>Runs the phases of one measurement, each of so many rounds of turns.</summary>
    public async Task<Dictionary<LoadedSystem, Phases>> RepeatAsync(Func<LoadedSystem, Task<Throughput>> run, int rounds)
    {
        var phases = new List<Dictionary<LoadedSystem, Throughput>>();
        while (phases.Count < Spread.Repeats)
            phases.Add(await TakeAsync(Enumerable.Range(0, rounds), (system, _) => run(system)));
        return systems.ToDictionary(system => system, system => new Phases(phases.ConvertAll(phase => phase[system])));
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

    public void Row(string name, Func<LoadedSystem, string> cell) => MarkdownTable.Row([name, .. systems.Select(cell)]);
}
