using System.Diagnostics;
using Dynamo.Bench.Large;
using Dynamo.Bench.Load;

namespace Dynamo.Bench.Rivals;

/// <summary>Measures loaded systems in turns, and prints the rows of `rivals`.</summary>
/// <param name="warmUp">Of the product, before each feature.</param>
internal sealed class RivalsTable(IReadOnlyList<Contender> contenders, int rounds, TimeSpan warmUp)
{
    private static readonly TimeSpan LoneTurn = TimeSpan.FromSeconds(1);

    private readonly Dictionary<LoadedSystem, Contender> _contenderOf = contenders.ToDictionary(c => c.System);
    private readonly Turns _turns = new([.. contenders.Select(contender => contender.System)]);

    /// <returns>The rates, for the chart.</returns>
    public async Task<IReadOnlyList<ChartBar>> RunAsync(HashSet<string> ids)
    {
        var bars = new List<ChartBar>();
        _turns.Begin();
        foreach (var contender in contenders) contender.System.WarmPageCache();
        _turns.Row("Keys", system => $"{system.Keys:N0}");
        foreach (var row in RivalsRow.All.Where(row => ids.Contains(row.Id)))
        {
            if (row.IsLone) await MeasureLatencyAsync(row);
            else bars.AddRange(await MeasureRateAsync(row));
        }
        foreach (var row in FeatureRow.All.Where(row => ids.Contains(row.Id))) await MeasureFeatureAsync(row);
        foreach (var row in BulkRow.All.Where(row => ids.Contains(row.Id))) await MeasureBulkAsync(row);
        _turns.Row("Peak RSS of a node, MiB", system => system.IsProduct ? $"{system.PeakBytesOfNodes.Max() >> 20:N0}" : "");
        _turns.Row("Requests that were retried", system => system.Retries);
        return bars;
    }

    private async Task<IEnumerable<ChartBar>> MeasureRateAsync(RivalsRow row)
    {
        var measured = contenders.Where(row.AppliesTo).ToArray();
        var turns = new Turns([.. measured.Select(contender => contender.System)]);
        // Sessions expire, so they are loaded only now.
        if (row.NeedsCache) await turns.EachAsync(system => _contenderOf[system].LoadSessionsAsync());
        // The warm-up.
        await turns.TakeAsync([0], (system, _) => RunTurnAsync(system));
        if (row.FollowsImport) await ImportAsync(turns);
        var phases = await turns.RepeatAsync(RunTurnAsync, rounds);
        _turns.Row(row.Title, system => $"{phases.GetValueOrDefault(system)}");
        return measured.Select(c => new ChartBar(row.Title, c.Title, phases[c.System].PerSecond.Median));

        Task<Throughput> RunTurnAsync(LoadedSystem system) => row.IsSkewed
            ? system.RunSkewedForAsync(Turns.Turn, key => row.Request(_contenderOf[system], key))
            : system.RunForAsync(Turns.Turn, key => row.Request(_contenderOf[system], key));
    }

    private async Task MeasureFeatureAsync(FeatureRow row)
    {
        var requests = new Dictionary<LoadedSystem, Func<int, Task>>();
        var writes = new Dictionary<LoadedSystem, Func<int, Task>>();
        await _turns.EachAsync(async system =>
        {
            if (_contenderOf[system].Features is not { } features || await features.PrepareAsync(row.Request) is not { } request) return;
            var write = row.Writes is null ? null : await features.PrepareAsync(row.Writes);
            if (write is not null) writes[system] = write;
            if (write is not null || row.Writes is null) requests[system] = request;
        });
        var turns = new Turns([.. requests.Keys]);
        // Each feature has code of its own to compile.
        await turns.EachAsync(system => RunAsync(system, system.IsProduct ? warmUp : Turns.Turn));
        var phases = await turns.RepeatAsync(system => RunAsync(system, Turns.Turn), rounds);
        _turns.Row(row.Title, system => $"{phases.GetValueOrDefault(system)}");

        async Task<Throughput> RunAsync(LoadedSystem system, TimeSpan time)
        {
            var usual = system.InFlight;
            system.InFlight = row.InFlight;
            var writing = writes.TryGetValue(system, out var write) ? WriteAsync(write, time) : Task.CompletedTask;
            var done = await system.RunOnNumbersAsync(Task.Delay(time), FeatureRow.Keys, requests[system]);
            await writing;
            system.InFlight = usual;
            return done;
        }
    }

    private static Task<bool[]> WriteAsync(Func<int, Task> write, TimeSpan time) => FixedRate.RunAsync(
        FeatureRow.WritesPerSecond, (int)(FeatureRow.WritesPerSecond * time.TotalSeconds),
        async _ =>
        {
            await write(Random.Shared.Next(FeatureRow.Keys));
            return true;
        },
        CancellationToken.None);

    // The CPU time of the commands is not counted, so the row shows only the rates.
    private async Task MeasureBulkAsync(BulkRow row)
    {
        var turns = new Turns([.. contenders.Where(c => c.BulkJobs is not null).Select(c => c.System)]);
        var phases = await turns.RepeatAsync(RunAsync, rounds: 1);
        _turns.Row(row.Title, system => $"{phases.GetValueOrDefault(system)?.PerSecond}");

        async Task<Throughput> RunAsync(LoadedSystem system)
        {
            var job = await _contenderOf[system].BulkJobs!.PrepareAsync(row.Id, $"run_{Guid.NewGuid():n}");
            await system.SettleAsync();
            return await system.TimeAsync(system.Data.Records, job);
        }
    }

    private Task ImportAsync(Turns turns) => turns.EachAsync(async system =>
    {
        await system.ForEachNumberAsync(0, system.Keys, _ => _contenderOf[system].InsertAsync());
        await system.SettleAsync();
    });

    private async Task MeasureLatencyAsync(RivalsRow row)
    {
        var medians = contenders.ToDictionary(contender => contender.System, _ => new List<double>());
        for (var turn = 0; turn < Spread.Repeats * rounds; turn++)
            await _turns.EachAsync(async system => medians[system].Add(await MedianMsAsync(system, row)));
        _turns.Row(row.Title, system => Spread.Of(medians[system]).Format(ms => $"{ms:0.00}"));
    }

    private async Task<double> MedianMsAsync(LoadedSystem system, RivalsRow row)
    {
        var latencies = new List<double>();
        var usual = system.InFlight;
        system.InFlight = 1;
        await system.RunForAsync(LoneTurn, async key =>
        {
            var began = Stopwatch.GetTimestamp();
            await row.Request(_contenderOf[system], key);
            latencies.Add(Stopwatch.GetElapsedTime(began).TotalMilliseconds);
        });
        system.InFlight = usual;
        return Spread.Of(latencies).Median;
    }
}
