using System.Diagnostics;
using System.Text.Json;
using Dynamo.Bench.Processes;

namespace Dynamo.Bench.Tail;

/// <param name="Seconds">The shortest window.</param>
internal sealed record TailOptions(IReadOnlyList<Disruption> Events, int Keys, int Rate, int Seconds, int WarmUp);

/// <param name="Series">The system, with the victim's role if it has several.</param>
internal sealed record TailRow(string Event, string Series, double Seconds, WindowResult Result);

/// <summary>Takes one system through the events, under a load that never stops.</summary>
internal sealed class TailRun(string name, TailCluster cluster, TailOptions options, CancellationToken cancellation)
{
    private static readonly TimeSpan LoadLimit = TimeSpan.FromMinutes(5);

    // Time for the others to notice that the victim is down.
    private static readonly TimeSpan Downtime = TimeSpan.FromSeconds(3);
    private bool _isDown;

    public async IAsyncEnumerable<TailRow> RunAsync()
    {
        await cluster.StartAsync();
        await using var load = Child.Start(["tail-client", $"{options.Keys}", $"{options.Rate}", .. cluster.Client]);
        await Console.Error.WriteLineAsync($"{name}: loading {options.Keys:N0} keys");
        await load.HearAsync(LoadLimit, cancellation);
        await Console.Error.WriteLineAsync($"{name}: loaded");
        if (cluster.NeedsWarmUp) await Task.Delay(TimeSpan.FromSeconds(options.WarmUp), cancellation);
        foreach (var role in cluster.Roles)
        {
            foreach (var disruption in options.Events.Where(e => !e.SkipsLeader || role != EtcdCluster.Leader))
            {
                if (disruption.NeedsProduct && cluster is not ProductCluster) continue;
                await PrepareAsync(disruption, role);
                yield return await MeasureAsync(disruption, role == "" ? name : $"{name} {role}", load);
                _isDown = disruption.LeavesDown;
            }
        }
    }

    private async Task PrepareAsync(Disruption disruption, string role)
    {
        if (_isDown && disruption.NeedsDown) return;
        if (_isDown) cluster.Restart();
        await cluster.RecoverAsync(role);
        if (!disruption.NeedsDown && !disruption.NeedsEmpty) return;
        await (disruption.NeedsEmpty ? cluster.WipeAsync() : cluster.KillAsync());
        await Task.Delay(Downtime, cancellation);
    }

    private async Task<TailRow> MeasureAsync(Disruption disruption, string series, Child load)
    {
        await load.TellAsync("open");
        var (clock, window) = (Stopwatch.StartNew(), Task.Delay(TimeSpan.FromSeconds(options.Seconds), cancellation));
        // The window is open before the event begins.
        await Task.Delay(100, cancellation);
        await Task.WhenAll(disruption.During(cluster, window), window);
        await load.TellAsync("close");
        var seconds = clock.Elapsed.TotalSeconds;
        return new(disruption.Title, series, seconds, JsonSerializer.Deserialize<WindowResult>(await load.HearAsync(LoadLimit, cancellation))!);
    }
}
