using Dynamo.Bench.Large;

namespace Dynamo.Bench.Disk;

/// <summary>The rows of `disk`.</summary>
internal sealed class DiskTable(List<LoadedSystem> systems, int rounds)
{
    private readonly Turns _turns = new(systems);

    public async Task LoadAsync(int keys)
    {
        _turns.Begin();
        systems.ForEach(system => system.InFlight = 256);
        // The first half warms up the JIT compiler.
        await _turns.TakeAsync(Turns.Chunks(0, keys / 2), (system, chunk) => system.LoadAsync(chunk.To));
        var before = systems.ToDictionary(system => system, WriterCpu);
        var totals = await _turns.TakeAsync(Turns.Chunks(keys / 2, keys), (system, chunk) => system.LoadAsync(chunk.To));
        _turns.Row("Inserts, second half", system => $"{totals[system]}");
        _turns.Row("The writer thread's share of their CPU", s => $"{(WriterCpu(s) - before[s]) / totals[s].NodeCpu:0%}");

        static TimeSpan WriterCpu(LoadedSystem system) => system.CpuOfThreads("store writer");
    }

    public async Task MeasureReadsAsync(DiskReads reads, int delayMicroseconds)
    {
        (string Name, bool IsDirect, int Delay)[] disks =
        [
            ("page cache", false, 0), ("direct reads", true, 0), ($"{delayMicroseconds} µs a read", false, delayMicroseconds),
        ];
        foreach (var isGet in (bool[])[true, false])
        {
            foreach (var (disk, isDirect, delay) in disks)
            {
                systems.ForEach(system => system.WarmPageCache());
                reads.Use(isDirect, delay);
                var counts = systems.ToDictionary(system => system, _ => 0L);
                await _turns.EachAsync(RunAsync);
                var totals = await _turns.RepeatAsync(async system =>
                {
                    var (before, done) = (reads.Count, await RunAsync(system));
                    counts[system] += reads.Count - before;
                    return done;
                }, rounds);
                _turns.Row($"{(isGet ? "Gets" : "Read-modify-writes")}, {disk}", system => $"{totals[system]}"
                    + (counts[system] == 0 ? "" : $", {(double)counts[system] / totals[system].Operations:0.0} reads each"));
            }

            Task<Throughput> RunAsync(LoadedSystem system) =>
                system.RunForAsync(Turns.Turn, isGet ? system.GetAsync : system.UpdateAsync);
        }
        _turns.Row("Requests that were retried", system => system.Retries);
    }
}
