using System.Diagnostics;

namespace Dynamo.Bench.Large;

/// <summary>
/// Measures systems in turns, and prints each row of the table at once. A system is paused outside its turns, so its
/// compactions count against it and against no other.
/// </summary>
/// <param name="keys">The size of the full data set. A system with a smaller one is loaded in proportion.</param>
/// <param name="loadLimit">No further key is loaded after this time.</param>
internal sealed class LargeTable(List<LoadedSystem> systems, int keys, int rounds, TimeSpan loadLimit)
{
    private const int KeysPerTurn = 20_000;
    private const int HotKeys = 20_000;

    // Any replica may coordinate a get, so each hot key takes many gets to reach all three caches.
    private const int HotWarmUpTurns = 10;
    private static readonly TimeSpan Turn = TimeSpan.FromSeconds(2);

    private readonly Stopwatch _clock = Stopwatch.StartNew();
    private int _loaded;

    /// <param name="marks">Smaller sizes at which requests are measured too.</param>
    public async Task RunAsync(IEnumerable<int> marks, int overwrites)
    {
        systems.ForEach(system => system.Pause());
        Row("Per second (µs of CPU each: nodes + client)", system => system.Nodes.Name);
        Row("---", _ => "---");
        foreach (var mark in marks.Where(mark => mark < keys).Append(keys).Distinct().Order())
        {
            for (var fifths = 1L; fifths <= 5; fifths++) await LoadAsync((int)(mark * fifths / 5));
            Row("Keys", system => $"{system.Keys:N0}");
            await MeasureRequestsAsync();
            PrintFootprint();
            if (_clock.Elapsed >= loadLimit) break;
        }
        for (var pass = 1; pass <= overwrites; pass++) await OverwriteAsync(systems[^1], pass);
        Row("Requests that were retried", system => $"{system.Retries}");
    }

    private static IEnumerable<(int From, int To)> Chunks(int from, int to)
    {
        for (; from < to; from += KeysPerTurn) yield return (from, Math.Min(to, from + KeysPerTurn));
    }

    private async Task LoadAsync(int to)
    {
        var (from, written) = (_loaded, systems.ToDictionary(system => system, system => system.WrittenBytes));
        var totals = await TakeTurnsAsync(
            Chunks(from, to).TakeWhile(_ => _clock.Elapsed < loadLimit),
            (system, chunk) => system.LoadAsync(Scaled(system, _loaded = chunk.To)));
        if (_loaded == from) return;
        Row($"Inserts, {from:N0} to {_loaded:N0}", system => $"{totals[system]}");
        Row("Bytes written per node and insert", s =>
            $"{(s.WrittenBytes - written[s]) / Math.Max(1, totals[s].Operations):N0}");
    }

    // The passes are slow and measure growth, not speed, so the other systems take no turns.
    private async Task OverwriteAsync(LoadedSystem last, int pass)
    {
        last.Nodes.Resume();
        var total = await last.ForEachAsync(0, last.Keys, last.UpdateAsync);
        last.Pause();
        Row($"Overwrite of every key, pass {pass}", system => system == last ? $"{total}" : "");
        PrintFootprint();
    }

    private async Task MeasureRequestsAsync()
    {
        systems.ForEach(system => system.WarmPageCache());
        await MeasureAsync("Gets, uniform", system => system.RunForAsync(Turn, system.GetAsync));
        await MeasureAsync(
            $"Gets, {HotKeys:N0} keys", system => system.RunForAsync(Turn, system.GetAsync, HotKeys), HotWarmUpTurns);
        systems.ForEach(system => system.WarmPageCache());
        await MeasureAsync("Read-modify-writes, uniform", system => system.RunForAsync(Turn, system.UpdateAsync));
    }

    private async Task MeasureAsync(string name, Func<LoadedSystem, Task<Throughput>> run, int warmUpTurns = 1)
    {
        await TakeTurnsAsync(Enumerable.Range(0, warmUpTurns), (system, _) => run(system));
        var totals = await TakeTurnsAsync(Enumerable.Range(0, rounds), (system, _) => run(system));
        Row(name, system => $"{totals[system]}");
    }

    private async Task<Dictionary<LoadedSystem, Throughput>> TakeTurnsAsync<T>(
        IEnumerable<T> turns, Func<LoadedSystem, T, Task<Throughput>> run)
    {
        var totals = systems.ToDictionary(system => system, _ => default(Throughput));
        foreach (var turn in turns)
        {
            foreach (var system in systems)
            {
                system.Nodes.Resume();
                totals[system] += await run(system, turn);
                system.Pause();
            }
        }
        return totals;
    }

    private void PrintFootprint()
    {
        Row("Data folder of a node, MB", system => $"{system.FolderBytes / 1e6:N0}");
        Row("Anonymous memory; peak RSS of a node, MB", s => $"{s.AnonymousBytes / 1e6:N0}; {s.PeakBytes / 1e6:N0}");
    }

    private int Scaled(LoadedSystem system, int key) => (int)((((long)key * system.Data.Keys) + keys - 1) / keys);

    private void Row(string name, Func<LoadedSystem, string> cell) =>
        Console.WriteLine($"| {name} | {string.Join(" | ", systems.Select(cell))} |");
}
