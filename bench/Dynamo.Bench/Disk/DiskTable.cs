using System.Diagnostics;
using Dynamo.Bench.Large;
using Dynamo.Bench.Load;
using Dynamo.Client.Admin;
using Dynamo.Core.Membership;
using HdrHistogram;

namespace Dynamo.Bench.Disk;

/// <summary>The rows of `disk`.</summary>
internal sealed class DiskTable(List<LoadedSystem> systems, int rounds)
{
    private const int UpdatesPerSecond = 500;
    private static readonly TimeSpan Turn = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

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
                system.RunForAsync(Turn, isGet ? system.GetAsync : system.UpdateAsync);
        }
        reads.Use(isDirect: false, delayMicroseconds: 0);
    }

    public async Task MeasureCompactionAsync(CancellationToken cancellation)
    {
        await using var admin = DynamoAdmin.Open();
        await RowAsync($"Put p99 at {UpdatesPerSecond}/s in ms: healthy; during `admin compact`", async system =>
        {
            await system.RunForAsync(Turn, system.UpdateAsync);
            // The JIT compiler finishes only once the CPUs have time for it.
            await PutP99Async(system, Task.Delay(4 * Turn, cancellation));
            await system.SettleAsync();
            var healthy = await PutP99Async(system, Task.Delay(rounds * Turn, cancellation));
            var clock = Stopwatch.StartNew();
            var during = await PutP99Async(system, OneByOneAsync(await MembersAsync(system)));
            return $"{healthy:0.0}; {during:0.0} for {clock.Elapsed.TotalSeconds:0} s";
        });
        // Equal replicas fill at the same rate, so their automatic compactions coincide.
        await RowAsync("Gets: healthy; while all nodes compact", async system =>
        {
            await system.RunForAsync(2 * Turn, system.GetAsync);
            var healthy = await system.RunForAsync(rounds * Turn, system.GetAsync);
            var compactions = (await MembersAsync(system)).Select(CompactAsync).ToArray();
            var end = Task.WhenAny([.. compactions, Task.Delay(rounds * Turn, cancellation)]);
            var during = await system.RunUntilAsync(end, system.GetAsync);
            await Task.WhenAll(compactions);
            return $"{healthy.PerSecond:N0}; {during.PerSecond:N0}";
        });

        Task CompactAsync(MemberInfo member) => admin.CompactAsync(member, Timeout, cancellation);

        async Task<MemberInfo[]> MembersAsync(LoadedSystem system) =>
            [.. (await admin.ClusterAsync(NodeAddress.Parse(system.Nodes.Addresses[0]), Timeout)).Members];

        async Task OneByOneAsync(MemberInfo[] members)
        {
            foreach (var member in members) await CompactAsync(member);
        }
    }

    public void End() => _turns.Row("Requests that were retried", system => system.Retries);

    private async Task RowAsync(string name, Func<LoadedSystem, Task<string>> measure)
    {
        var cells = new Dictionary<LoadedSystem, string>();
        await _turns.EachAsync(async system => cells[system] = await measure(system));
        _turns.Row(name, system => cells[system]);
    }

    // An open loop of read-modify-writes. The put's latency includes the time by which its get was sent late.
    private static async Task<double> PutP99Async(LoadedSystem system, Task end)
    {
        var (latencies, updates, clock) = (ClosedLoop.NewHistogram(), new List<Task>(), Stopwatch.StartNew());
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(1));
        while (!end.IsCompleted && await timer.WaitForNextTickAsync())
        {
            while (TimeSpan.FromSeconds((double)updates.Count / UpdatesPerSecond) is var due && due <= clock.Elapsed)
                updates.Add(UpdateAsync(DataSet.KeyOf(Random.Shared.Next(system.Keys)), clock.Elapsed - due));
        }
        await Task.WhenAll([end, .. updates]);
        return latencies.GetValueAtPercentile(99) / 1e6;

        async Task UpdateAsync(string key, TimeSpan late)
        {
            var context = await system.GetAsync(key);
            var began = clock.Elapsed - late;
            await system.PutAsync(key, context);
            latencies.RecordValue((long)(clock.Elapsed - began).TotalNanoseconds);
        }
    }
}
