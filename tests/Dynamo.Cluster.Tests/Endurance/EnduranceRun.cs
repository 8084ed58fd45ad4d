using System.Diagnostics;
using Dynamo.Cluster.Tests.Worlds;
using Dynamo.Core.Buckets;
using Dynamo.Core.Patches;
using Dynamo.Tests.Checker;

namespace Dynamo.Cluster.Tests.Endurance;

/// <summary>Takes one cluster through the minutes of a schedule (docs/internals/testing.md#the-endurance-run).</summary>
internal sealed class EnduranceRun : IAsyncDisposable
{
    // A run that is behind its schedule catches up with shorter minutes.
    private static readonly TimeSpan MinLoad = TimeSpan.FromSeconds(30);
    private readonly Dictionary<string, BucketOptions> _buckets = Workload.BucketsOf(() => BucketOptions.Default);
    private readonly CancellationTokenSource _over = new();
    private readonly Stopwatch _clock = new();
    private readonly Schedule _schedule;
    private readonly EnduranceCluster _cluster;
    private readonly Sampler _sampler;
    private readonly EnduranceReport _report;
    private Task _sampling = Task.CompletedTask;
    private Minute? _minute;

    /// <param name="folder">Gets the logs, the samples and the chart.</param>
    public EnduranceRun(Schedule schedule, string folder)
    {
        _schedule = schedule;
        _buckets[Workload.Registers] = LinearizableSwitch.Pinned(BucketOptions.Default);
        _sampler = new(Path.Combine(folder, "samples.csv"), () => _clock.Elapsed);
        _report = new(schedule, folder);
        _cluster = new(folder);
    }

    /// <param name="previous">The folder of the programs that the upgrade starts from.</param>
    /// <returns>True if the run has passed.</returns>
    public async Task<bool> RunAsync(string previous)
    {
        await _cluster.StartAsync(previous);
        var stock = new Stock(_cluster.SecondClient);
        var canGoOn = await SetUpAsync(stock);
        _clock.Start();
        for (var number = 1; number <= _schedule.Minutes && canGoOn; number++)
        {
            canGoOn = await RunMinuteAsync(number, stock);
            // From the upgrade on, the watched nodes keep their processes.
            if (number == 1) _sampling = _sampler.WatchAsync(_cluster.Watched, _over.Token);
        }
        _over.Token.ThrowIfCancellationRequested();
        await _over.CancelAsync();
        await _sampling;
        string[] watched = [.. _cluster.Watched.Select(node => node.Name)];
        return await _report.FinishAsync(_sampler.ToArray(), watched, _clock.Elapsed, isComplete: canGoOn);
    }

    /// <summary>Ends all processes, also in the middle of a minute.</summary>
    public async ValueTask DisposeAsync()
    {
        await _over.CancelAsync();
        _report.IsMuted = true;
        _minute?.Dispose();
        await _cluster.DisposeAsync();
        _over.Dispose();
    }

    private async Task<bool> SetUpAsync(Stock stock)
    {
        var minute = NextMinute();
        var isDone = await minute.SetUpAsync(stock);
        await _report.AddAsync(0, minute);
        return isDone;
    }

    private async Task<bool> RunMinuteAsync(int number, Stock stock)
    {
        var minute = NextMinute();
        var left = TimeSpan.FromMinutes(number) - _clock.Elapsed;
        var isDone = await minute.RunAsync(_schedule, number, stock, left > MinLoad ? left : MinLoad)
            && await minute.TryAsync("the reading of the cluster's state", ReadStateAsync);
        await _report.AddAsync(number, minute);
        if (isDone) _sampler.Add("callers", Gauge.Latency, EnduranceReport.P99Of(minute));
        return isDone;
    }

    private async Task ReadStateAsync()
    {
        foreach (var node in _cluster.Watched)
            _sampler.Add(node.Name, Gauge.Records, (await _cluster.Admin.StatusAsync(node.Address, World.Limit)).Keys);
        // The administrators switch this bucket's TTL on and off.
        var state = await _cluster.Admin.ClusterAsync(_cluster.Watched[0].Address, World.Limit);
        _buckets[Workload.Brief] = state.Bucket(Workload.Brief).Options;
    }

    private Minute NextMinute()
    {
        _over.Token.ThrowIfCancellationRequested();
        _minute?.Dispose();
        _minute = new(_cluster, _buckets);
        return _minute;
    }
}
