using System.Diagnostics;

namespace Dynamo.Bench.Large;

/// <summary>The rows of `large`.</summary>
/// <param name="keys">The size of the full data set. A system with a smaller one is loaded in proportion.</param>
/// <param name="loadLimit">No further key is loaded after this time.</param>
internal sealed class LargeTable(List<LoadedSystem> systems, int keys, int rounds, TimeSpan loadLimit)
{
    private readonly Stopwatch _clock = Stopwatch.StartNew();
    private readonly Turns _turns = new(systems);
    private int _loaded;

    /// <param name="marks">Smaller sizes at which requests are measured too.</param>
    public async Task RunAsync(IEnumerable<int> marks, int overwrites)
    {
        _turns.Begin();
        foreach (var mark in marks.Where(mark => mark < keys).Append(keys).Distinct().Order())
        {
            for (var fifths = 1L; fifths <= 5; fifths++) await LoadAsync((int)(mark * fifths / 5));
            Row("Keys", system => $"{system.Keys:N0}");
            await MeasureRequestsAsync();
            PrintFootprint();
            if (_clock.Elapsed >= loadLimit) break;
        }
        for (var pass = 1; pass <= overwrites; pass++) await OverwriteAsync(systems[^1], pass);
        Row("Requests that were retried", system => system.Retries);
    }

    private async Task LoadAsync(int to)
    {
        var (from, written) = (_loaded, systems.ToDictionary(system => system, system => system.WrittenBytes));
        var totals = await _turns.TakeAsync(
            Turns.Chunks(from, to).TakeWhile(_ => _clock.Elapsed < loadLimit),
            (system, chunk) => system.LoadAsync(Scaled(system, _loaded = chunk.To)));
        if (_loaded == from) return;
        Row($"Inserts, {from:N0} to {_loaded:N0}", system => $"{totals[system]}");
        Row("Bytes written per node and insert", s =>
            $"{(s.WrittenBytes - written[s]) / Math.Max(1, totals[s].Operations):N0}");
    }

    // The passes are slow and measure growth, not speed, so the other systems take no turns.
    private async Task OverwriteAsync(LoadedSystem last, int pass)
    {
        await last.ResumeAsync();
        var total = await last.ForEachAsync(0, last.Keys, last.UpdateAsync) + await last.SettleAsync();
        last.Pause();
        Row($"Overwrite of every key, pass {pass}", system => system == last ? $"{total}" : "");
        PrintFootprint();
    }

    private async Task MeasureRequestsAsync()
    {
        await MeasureAsync("Gets", system => system.RunForAsync(Turns.Turn, system.GetAsync));
        await MeasureAsync("Read-modify-writes", system => system.RunForAsync(Turns.Turn, system.UpdateAsync));
    }

    private async Task MeasureAsync(string name, Func<LoadedSystem, Task<Throughput>> run)
    {
        systems.ForEach(system => system.WarmPageCache());
        // The warm-up.
        await _turns.TakeAsync([0], (system, _) => run(system));
        var phases = await _turns.RepeatAsync(run, rounds);
        Row(name, system => $"{phases[system]}");
    }

    private void PrintFootprint()
    {
        Row("Data folder of a node, MB", system => $"{system.FolderBytes / 1e6:N0}");
        Row("Anonymous memory; peak RSS of a node, MB", s => $"{s.AnonymousBytes / 1e6:N0}; {s.PeakBytes / 1e6:N0}");
    }

    private int Scaled(LoadedSystem system, int key) => (int)((((long)key * system.Data.Keys) + keys - 1) / keys);

    private void Row(string name, Func<LoadedSystem, string> cell) => _turns.Row(name, cell);
}
