using System.Diagnostics;
using Dynamo.Client;
using Dynamo.Client.Admin;

namespace Dynamo.Cluster.Tests.Faults;

/// <summary>What a round showed.</summary>
/// <param name="Wrong">What the judge found; empty: all promises were kept.</param>
/// <param name="Healing">From the end of the faults until all replicas were equal and no hints were left.</param>
internal sealed record RoundResult(int Round, IReadOnlyList<string> Struck, IReadOnlyList<Operation> History, IReadOnlyList<string> Wrong, TimeSpan Healing, IReadOnlyList<NodeFigures> Nodes);

/// <summary>Rounds of faults on one cluster of real processes. After each all is mended, and what clients saw is judged.</summary>
internal sealed class FaultRun(int nodes, string settings = "") : IAsyncDisposable
{
    private const int Clients = 4;
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(3);
    private readonly WiredCluster _cluster = new(nodes, settings);
    private readonly List<DynamoClient> _clients = [];
    private readonly DynamoAdmin _admin = DynamoAdmin.Open();
    private Workload? _before;
    private int _round;

    public async Task StartAsync(bool resendsPuts = false)
    {
        await _cluster.StartAsync();
        var options = new DynamoClientOptions { Contacts = [.. _cluster.Nodes.Select(n => n.Address)], ResendsPuts = resendsPuts, Timeout = TimeSpan.FromSeconds(5) };
        while (_clients.Count < Clients) _clients.Add(await Cli.ConnectAsync(options));
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var client in _clients) await client.DisposeAsync();
        await _admin.DisposeAsync();
        _cluster.Dispose();
    }

    public async Task<RoundResult> RoundAsync(FaultPlan plan)
    {
        var round = ++_round;
        var workload = new Workload(_clients, plan, round);
        var chaos = new Chaos(_cluster, plan, plan.Chance(round));
        using var stop = new CancellationTokenSource();
        var working = workload.RunAsync(stop.Token);
        await chaos.RunAsync(() => workload.NowMs);
        var healing = Stopwatch.StartNew();
        await stop.CancelAsync();
        await working;
        await Waiting.UntilAsync(IsEqualAsync, Limit, "equal replicas without hints");
        healing.Stop();
        await workload.ReadAllAsync();
        var wrong = new List<string>(chaos.Ended);
        if (_before is not null) wrong.AddRange((await _before.FoundAsync()).Select(key => $"{key} is back: it was deleted in the round before"));
        await workload.DeleteAllAsync();
        _before = workload;
        Operation[] history = [.. workload.History];
        wrong.AddRange(Judge.Faults(history, plan.ResendsPuts));
        return new RoundResult(round, chaos.Struck, history, wrong, healing.Elapsed, [.. _cluster.Nodes.Select(n => NodeFigures.Of(n.ProcessId))]);
    }

    private async Task<bool> IsEqualAsync()
    {
        try
        {
            var verified = await _admin.VerifyAsync(_cluster.Nodes[0].Address, TimeSpan.FromSeconds(10));
            return verified.IsClean && verified.Hints == 0;
        }
        catch (DynamoUnavailableException)
        {
            // Some node does not see the others again yet.
            return false;
        }
    }
}
