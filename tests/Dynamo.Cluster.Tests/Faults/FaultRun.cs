using System.Diagnostics;
using Dynamo.Client;
using Dynamo.Client.Admin;
using Dynamo.Core.Buckets;
using Dynamo.Tests.Checker;

namespace Dynamo.Cluster.Tests.Faults;

/// <summary>What a round showed.</summary>
/// <param name="Wrong">The violations; empty: all promises were kept.</param>
/// <param name="Healing">From the end of the faults until all replicas were equal and no hints were left.</param>
internal sealed record RoundResult(
    int Round, IReadOnlyList<string> Struck, History History, IReadOnlyList<Violation> Wrong, TimeSpan Healing,
    IReadOnlyList<NodeFigures> Nodes);

/// <summary>Rounds of faults on one cluster of real processes. After each round the cluster heals, and the history is checked.</summary>
internal sealed class FaultRun(int nodes, string settings = "") : IAsyncDisposable
{
    private const int Clients = 2;
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(3);
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);
    private static readonly RequestSettings Patient = new(Timeout: TimeSpan.FromSeconds(30));

    private readonly WiredCluster _cluster = new(nodes, settings);
    private readonly List<DynamoClient> _clients = [];

    // The round's workload still sends through these.
    private readonly List<DynamoClient> _refused = [];
    private readonly DynamoAdmin _admin = DynamoAdmin.Open();
    private Dictionary<string, BucketOptions> _buckets = Workload.BucketsOf(() => BucketOptions.Default);
    private DynamoKey[] _deleted = [];
    private int _round;

    public async Task StartAsync(bool resendsPuts = false)
    {
        await _cluster.StartAsync();
        await ConnectAsync(resendsPuts);
        await Waiting.UntilAsync(IsHealedAsync, Limit, "a cluster");
        foreach (var (bucket, wanted) in _buckets) await _admin.SetBucketAsync(_cluster.Nodes[0].Address, bucket, wanted, Limit);
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var client in _clients.Concat(_refused)) await client.DisposeAsync();
        await _admin.DisposeAsync();
        _cluster.Dispose();
    }

    public async Task<RoundResult> RoundAsync(FaultPlan plan)
    {
        var (round, clock) = (++_round, Stopwatch.StartNew());
        var history = new History(_buckets, () => clock.Elapsed.TotalSeconds) { Nodes = nodes, ClockError = 2 };
        using var http = new HttpEndpoint([.. _cluster.Nodes.Select(node => node.HttpPort)]);
        IEndpoint[] endpoints = [.. _clients.Select(client => new ClientEndpoint(client, Timeout, plan.ResendsPuts)), http, http];
        var over = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var workload = new Workload(history, endpoints, PauseAsync)
        {
            Prefix = $"{round}-",
            Keys = plan.Keys,
            MaxPause = 2 * plan.Pause,
            HasSessions = true,
        };
        var chaos = new Chaos(_cluster, plan, plan.Chance(round), history);
        var mirror = new RoundMirror(_cluster, _admin, () => _clients[^1], workload, round, plan);
        await mirror.SetUpAsync();
        var (working, mirroring) = (WorkAsync(workload, plan), mirror.RunAsync());
        await chaos.RunAsync();
        var healing = Stopwatch.StartNew();
        workload.IsOver = true;
        over.SetResult();
        await Task.WhenAll(working, mirroring);
        await Waiting.UntilAsync(IsHealedAsync, Limit, "equal replicas without hints");
        healing.Stop();
        await RestartClientsAfterRebuildAsync(plan);
        var cluster = await _admin.ClusterAsync(_cluster.Nodes[0].Address, Limit);
        _buckets = _buckets.Keys.ToDictionary(name => name, name => cluster.Bucket(name).Options);
        Violation[] wrong =
        [
            .. chaos.Ended.Select(text => new Violation(Rule.Convergence, text)), .. await mirror.CheckAsync(),
            .. await CheckAsync(workload),
        ];
        return new(round, chaos.Struck, history, wrong, healing.Elapsed, [.. _cluster.Nodes.Select(n => NodeFigures.Of(n.ProcessId))]);

        // The end of the faults cuts short the pauses that have begun.
        Task PauseAsync(TimeSpan time) =>
            over.Task.IsCompleted ? Task.Delay(time) : Task.WhenAny(Task.Delay(time), over.Task);
    }

    private async Task ConnectAsync(bool resendsPuts)
    {
        var options = new DynamoClientOptions { Contacts = [.. _cluster.Nodes.Select(n => n.Address)], ResendsPuts = resendsPuts };
        while (_clients.Count < Clients) _clients.Add(await Cli.ConnectAsync(options));
    }

    // A client stays with its cluster's id, so the manual has applications restarted once all disks were lost.
    private async Task RestartClientsAfterRebuildAsync(FaultPlan plan)
    {
        var directory = await _admin.Nodes.DirectoryAsync(_cluster.Nodes[0].Address, Limit, CancellationToken.None);
        if (directory.State.Header.FoundingId == _clients[0].State!.Header.FoundingId) return;
        Assert.True(plan.MayLoseMajority, "the cluster has another id, although a majority has kept its disks");
        Assert.False((await _clients[0].TryGetAsync("any")).IsDone, "a client has followed the rebuilt cluster");
        _refused.AddRange(_clients);
        _clients.Clear();
        await ConnectAsync(plan.ResendsPuts);
    }

    private Task WorkAsync(Workload workload, FaultPlan plan)
    {
        var random = plan.Chance(_round, plan.Workers);
        var buckets = new BucketOperator(workload, _admin, _clients[0], () => [.. _cluster.Nodes.Select(n => n.Address)], random)
        {
            NextQuorum = _round % 3 == 0 ? () => new QuorumRules(random.Next(2, 4), 2, 2) : null,
        };
        return Task.WhenAll(Enumerable.Range(0, plan.Workers)
            .Select(i => new Worker(workload, i, plan.Chance(_round, i)).RunAsync()).Append(buckets.RunAsync()));
    }

    private async Task<IEnumerable<Violation>> CheckAsync(Workload workload)
    {
        var (history, client, wrong) = (workload.History, _clients[0], new List<Violation>());
        await Settling.ReadAllAsync(workload, client, Limit);
        foreach (var key in _deleted)
            if ((await client.GetAsync(key, Patient)).IsFound) wrong.Add(new(Rule.DeletedStaysDeleted, $"{key} of the last round"));
        // So that a long run needs no more room than a short one.
        _deleted = [.. history.Keys.Select(key => key.ForClient)];
        foreach (var keys in _deleted.Chunk(8)) await Task.WhenAll(keys.Select(key => client.RemoveAsync(key, Patient)));
        return wrong.Concat(HistoryChecker.Check(history));
    }

    private Task<bool> IsHealedAsync() => Settling.IsHealedAsync(_cluster, _admin);
}
