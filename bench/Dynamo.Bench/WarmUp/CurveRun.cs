using Dynamo.Bench.Load;
using Dynamo.Bench.Product;

namespace Dynamo.Bench.WarmUp;

/// <param name="Seconds">The length of the curve of three fresh nodes.</param>
/// <param name="RestartSeconds">The length of the curve after the restart of one; 0: none restarts.</param>
/// <param name="Step">The seconds of each point.</param>
internal sealed record CurveOptions(int Seconds, int RestartSeconds, int Step);

/// <summary>Measures curves on new clusters, one at a time. The client is in this process, so it stays warm.</summary>
internal sealed class CurveRun(CurveOptions options, CancellationToken cancellation)
{
    // Few keys, because loading them warms the nodes up before the curve begins.
    public const int KeyCount = 2000, ValueBytes = 100, InFlight = 64;

    /// <summary>Runs the loads on a cluster that is then discarded, so that no curve shows the client's warm-up.</summary>
    public async Task WarmUpClientAsync(Build build, IReadOnlyList<CurveLoad> loads, int seconds)
    {
        await using var nodes = await StartAsync(build);
        foreach (var load in loads)
        {
            await using var target = await load.ConnectAsync([.. nodes.Addresses]);
            var loop = await FillAsync(target);
            await loop.RunAsync(new LoadOrder(load.Operation, InFlight, Settle: 0, seconds), cancellation);
        }
    }

    public async Task<(Curve Fresh, Curve Restarted)> MeasureAsync(Build build, CurveLoad load)
    {
        await using var nodes = await StartAsync(build);
        await using var target = await load.ConnectAsync([.. nodes.Addresses]);
        var loop = await FillAsync(target);
        var order = new LoadOrder(load.Operation, InFlight, Settle: 0, options.Step);
        var fresh = await CurveAsync(nodes, loop, order, options.Seconds);
        if (options.RestartSeconds > 0) await nodes.RestartLastNodeAsync(ProductNodes.Restart);
        var restarted = await CurveAsync(nodes, loop, order, options.RestartSeconds);
        return (fresh, restarted);
    }

    private Task<Peer> StartAsync(Build build) =>
        Peer.StartServersAsync("dynamo-durable", build, cancellation);

    private async Task<ClosedLoop> FillAsync(ITarget target)
    {
        var loop = new ClosedLoop(target, ValueBytes, KeyCount);
        var filled = await loop.RunAsync(LoadOrder.Fill, cancellation);
        if (filled.AllOperations < KeyCount) throw new BenchException($"loading the keys failed: {filled.FirstError}");
        return loop;
    }

    private async Task<Curve> CurveAsync(Peer nodes, ClosedLoop loop, LoadOrder order, int seconds)
    {
        var points = new List<CurvePoint>();
        while (points.Count * options.Step < seconds)
        {
            var before = nodes.CpuOfNodes();
            var step = await loop.RunAsync(order, cancellation);
            var cpu = nodes.CpuOfNodes() - before;
            points.Add(new(step.PerSecond, cpu.TotalMicroseconds / Math.Max(1, step.AllOperations), step.Errors));
            if (step.FirstError is { } error) await Console.Error.WriteLineAsync($"{nodes.Name}: {error}");
        }
        return new Curve(points);
    }
}
