using Dynamo.Client;
using Dynamo.Cluster.Tests.Faults;
using Dynamo.Cluster.Tests.Worlds;
using Dynamo.Tests.Checker;

namespace Dynamo.Cluster.Tests.Endurance;

/// <summary>The callers of one minute, who use keys of their own, and the checks of what they have seen.</summary>
internal sealed class MinuteLoad
{
    private const int Workers = 6, RegisterWorkers = 3;
    private const int MaxAttempts = 3;

    // Stretches the pauses of the administrators, the tenant and the index's user, whose steps are costly.
    private const int Slowdown = 10;
    private static readonly TimeSpan Timeout = new DynamoClientOptions().Timeout;

    // A feed keeps its bucket's tombstones for this long.
    private static readonly TimeSpan TenantRetention = TimeSpan.FromMinutes(2);

    private readonly TaskCompletionSource _over = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly FaultPlan _plan = new() { Seed = Random.Shared.Next(), Workers = Workers + RegisterWorkers };
    private readonly EnduranceCluster _cluster;
    private readonly Logbook _logbook;
    private readonly int _minute;
    private readonly Workload _workload;
    private readonly Workload _slowWorkload;
    private readonly RoundMirror _mirror;
    private readonly IndexUser _indexUser;
    private readonly Tenant _tenant;
    private bool _isChecking;

    public MinuteLoad(EnduranceCluster cluster, int minute, History history, Logbook logbook)
    {
        _cluster = cluster;
        _logbook = logbook;
        _minute = minute;
        IEndpoint[] endpoints =
            [new ClientEndpoint(cluster.Client, Timeout), new ClientEndpoint(cluster.SecondClient, Timeout), cluster.Http];
        _workload = new(history, endpoints, PauseAsync)
        {
            Prefix = Cleaner.PrefixOf(minute),
            MaxPause = TimeSpan.FromSeconds(1),
            HasSessions = true,
        };
        _slowWorkload = new(history, endpoints, pause => PauseAsync(Slowdown * pause)) { Prefix = _workload.Prefix };
        _mirror = new(cluster.Wired, cluster.Admin, () => cluster.SecondClient, _workload, minute, _plan);
        _indexUser = new(_slowWorkload, cluster.Client, new Random(), mayHaveLostMajority: () => false)
        {
            IsDeclared = true,
        };
        _tenant = new(
            _slowWorkload, cluster.ConfinedClient, cluster.Client, cluster.Admin, () => cluster.Wired.InService[0].Address,
            new Random())
        {
            Retention = TenantRetention,
        };
    }

    /// <summary>Keeps the callers at work for as long as <paramref name="meanwhile"/> takes.</summary>
    public async Task RunAsync(Commands commands, Stock stock, Func<Task> meanwhile)
    {
        await _mirror.SetUpAsync();
        await RepeatAsync("the tenant's set-up", _tenant.SetUpAsync);
        var settings = new SettingsOperator(_slowWorkload, commands, _logbook, new Random());
        var series = new Series(_cluster.Client, commands, _logbook, _minute);
        Task[] callers =
        [
            .. Enumerable.Range(0, Workers).Select(i =>
                _logbook.TryAsync($"worker {i}", new Worker(_workload, i, _plan.Chance(_minute, i)).RunAsync)),
            .. Enumerable.Range(0, RegisterWorkers).Select(i => _logbook.TryAsync(
                $"register worker {i}", new RegisterWorker(_workload, i, _plan.Chance(_minute, Workers + i)).RunAsync)),
            _logbook.TryAsync("the settings operator", settings.RunAsync),
            _logbook.TryAsync("the mirror", _mirror.RunAsync),
            _logbook.TryAsync("the index user", _indexUser.RunAsync),
            _logbook.TryAsync("the tenant", _tenant.RunAsync),
            _logbook.TryAsync("the series", () => series.RunAsync(_workload, sums: _minute > Schedule.UpgradeMinute)),
            _logbook.TryAsync("the stock", () => stock.RewriteAsync(_workload, _logbook)),
        ];
        try
        {
            await meanwhile();
        }
        finally
        {
            _workload.IsOver = true;
            _slowWorkload.IsOver = true;
            _over.SetResult();
            await Task.WhenAll(callers);
        }
    }

    /// <summary>Waits until the replicas are equal, and notes each broken rule in the logbook.</summary>
    public async Task CheckAsync()
    {
        _isChecking = true;
        await Waiting.UntilAsync(
            () => Settling.IsHealedAsync(_cluster.Wired, _cluster.Admin), World.Limit, "equal replicas without hints");
        var mirrored = await _mirror.CheckAsync();
        await Settling.ReadAllAsync(_workload, _cluster.Client, World.Limit);
        await RepeatAsync("the tenant's check", _tenant.CheckAsync);
        await _indexUser.CheckAsync();
        Violation[] violations =
            [.. HistoryChecker.Check(_workload.History), .. mirrored, .. _indexUser.Violations, .. _tenant.Violations];
        foreach (var violation in violations) _logbook.Violations.Enqueue(violation);
    }

    // The verdict judges each failed attempt. The run can go on all the same.
    private async Task RepeatAsync(string subject, Func<Task> step)
    {
        for (var attempt = 1; ; attempt++)
        {
            var start = _logbook.Now;
            try
            {
                await step();
                return;
            }
            catch (DynamoException e) when (attempt < MaxAttempts)
            {
                _logbook.Fail(subject, start, e);
            }
        }
    }

    // The end of the load cuts the callers' pauses short. Those of the checks last their time.
    private Task PauseAsync(TimeSpan time) => _isChecking ? Task.Delay(time) : Task.WhenAny(Task.Delay(time), _over.Task);
}
