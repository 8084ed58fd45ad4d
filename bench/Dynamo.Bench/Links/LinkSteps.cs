using System.Diagnostics;
using Dynamo.Bench.Compare;
using Dynamo.Bench.Load;
using Dynamo.Client.Admin;

namespace Dynamo.Bench.Links;

/// <param name="Lags">Samples of the recovery point's age during the puts, in seconds.</param>
internal sealed record SteadyTurn(LoadResult Puts, LoadResult Gets, List<double> Lags);

/// <summary>The measurements of one site, linked or not.</summary>
internal sealed class LinkSteps(
    Site east, Site west, WanProxy wan, InsertTarget target, DynamoAdmin admin, CancellationToken cancellation)
{
    public const int ValueBytes = 1000;
    private const int InFlight = 256;
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan SyncLimit = TimeSpan.FromHours(1);

    // No multiple of the link's heartbeat, so that samples fall on all its phases.
    private static readonly TimeSpan SampleInterval = TimeSpan.FromMilliseconds(230);
    private string? _linked;

    private string State => _linked is null ? "unlinked" : "linked";

    public async Task FillAsync(int keys)
    {
        await target.FillAsync(
            ValueBytes, new ParallelOptions { MaxDegreeOfParallelism = InFlight, CancellationToken = cancellation });
        Console.WriteLine($"loaded {keys:n0} keys, {target.ChangedBytes / 1e6:0.0} MB");
    }

    public async Task SeedAsync(int keys)
    {
        var before = Read() with { Changed = 0 };
        _linked = await admin.LinkAsync(east.Nodes[0], west.Nodes[0], Timeout, cancellation);
        var used = await SyncAsync(before);
        Console.WriteLine($"seeding: {used.Changed / 1e6 / used.Time.TotalSeconds:0.0} MB/s, {used.Time.TotalSeconds:0.0} s");
        PrintCost(used, keys);
    }

    // East may accept more than the link carries, so the time includes the catching up.
    public async Task<double> PeakAsync(double seconds)
    {
        var before = Read();
        var puts = await LoadAsync(new LoadOrder(Operation.Put, InFlight, 0, seconds));
        var used = await SyncAsync(before);
        var peak = puts.AllOperations / used.Time.TotalSeconds;
        Console.WriteLine($"{State} peak: {peak:n0} puts/s"
            + (_linked is null ? "" : $" until west has all; east acknowledged {puts.PerSecond:n0}/s"));
        PrintCost(used, puts.AllOperations);
        return peak;
    }

    public Task WarmUpGetsAsync(double seconds) => LoadAsync(new LoadOrder(Operation.Get, InFlight, 0, seconds));

    public async Task<SteadyTurn> SteadyAsync(double rate, double seconds)
    {
        var puts = LoadAsync(new LoadOrder(Operation.Put, 0, 0, seconds, Rate: rate));
        var lags = await SampleLagsAsync(puts);
        return new SteadyTurn(await puts, await LoadAsync(new LoadOrder(Operation.Get, 0, 0, seconds, Rate: rate)), lags);
    }

    // Polls an unlinked site too, so that both pay for the polling.
    private async Task<List<double>> SampleLagsAsync(Task load)
    {
        var lags = new List<double>();
        do
        {
            await Task.Delay(SampleInterval, cancellation);
            var site = await admin.DatacenterAsync(east.Nodes[0], Timeout, cancellation);
            lags.Add(site.Links is [{ Lag: { } lag }] ? lag.TotalSeconds : double.PositiveInfinity);
        }
        while (!load.IsCompleted);
        return lags;
    }

    private async Task<LoadResult> LoadAsync(LoadOrder order)
    {
        var result = await (order.Rate > 0
            ? new OpenLoop(target, ValueBytes).RunAsync(order) : new ClosedLoop(target, ValueBytes).RunAsync(order));
        if (result.AllOperations == 0)
            throw new BenchException($"no request succeeded: {result.FirstError ?? "none was due"}");
        if (result.Errors > 0) Console.WriteLine($"{result.Errors:n0} requests failed; the first: {result.FirstError}");
        return result;
    }

    /// <returns>The use since an earlier reading, once a linked west has caught up.</returns>
    private async Task<Usage> SyncAsync(Usage before)
    {
        if (_linked is not null) await admin.SyncAsync(east.Nodes[0], _linked, SyncLimit, null, cancellation);
        var now = Read();
        return new Usage(
            now.Time - before.Time, now.East - before.East, now.West - before.West, now.Link - before.Link,
            now.Changed - before.Changed);
    }

    private void PrintCost(Usage used, long puts) => Console.WriteLine(
        $"  CPU per put: east {used.East.TotalMicroseconds / puts:n0} µs" + (_linked is null ? ""
            : $", west {used.West.TotalMicroseconds / puts:n0} µs; link bytes : changed bytes {(double)used.Link / used.Changed:0.00}"));

    private Usage Read() => new(Stopwatch.GetElapsedTime(0), east.Cpu, west.Cpu, wan.Bytes, target.ChangedBytes);

    private sealed record Usage(TimeSpan Time, TimeSpan East, TimeSpan West, long Link, long Changed);
}
