using Dynamo.Client;
using Dynamo.Client.Admin;
using Dynamo.Cluster.Tests.Faults;
using Dynamo.Core.Buckets;
using Dynamo.Core.Patches;
using Dynamo.Tests.Checker;

namespace Dynamo.Cluster.Tests.Worlds;

/// <summary>One drawn cluster of real processes with its callers and operators, from the first start to the verdict.</summary>
internal sealed class World : IAsyncDisposable
{
    /// <summary>For the cluster to settle. Requests and commands have their default timeouts.</summary>
    public static readonly TimeSpan Limit = TimeSpan.FromMinutes(2);

    private const int Workers = 6, RegisterWorkers = 3;
    private static readonly TimeSpan Timeout = new DynamoClientOptions().Timeout;
    private static readonly TimeSpan UsualLength = TimeSpan.FromSeconds(8);
    private readonly Logbook _logbook = new();
    private readonly List<DynamoClient> _clients = [];
    private readonly TaskCompletionSource _workloadEnd = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly WorldDraw _draw;
    private readonly Credentials? _credentials;
    private readonly WiredCluster _cluster;
    private readonly DynamoAdmin _admin;
    private readonly Commands _commands;
    private readonly HttpEndpoint _http;
    private readonly History _history;
    private readonly Catalog _catalog;
    private readonly DataOperator _data;
    private readonly NodeOperator _nodes;
    private double _workloadStart;

    private World(WorldDraw draw)
    {
        _draw = draw;
        _credentials = draw.HasTls ? new Credentials() : null;
        _cluster = new(draw.Nodes, $"{draw.Settings}\n{_credentials?.Settings}", new Machine
        {
            Cpus = draw.Cpus,
            HasSmallDisk = draw.Has("full-disk"),
            HasOwnClock = draw.Has("clock-step"),
            OnLog = (node, line) => _logbook.NodeLog.Enqueue(new(_logbook.Now, node, line)),
        });
        _admin = DynamoAdmin.Open(new() { Tls = _credentials?.TlsOf(Credentials.Admin) });
        _commands = new(_cluster, _logbook, _credentials);
        _http = new([])
        {
            Ports = () => [.. _cluster.InService.Select(node => node.HttpPort)],
            Token = draw.HasTls ? Credentials.ClientToken : null,
        };
        var options = BucketOptions.Default with { Quorum = draw.Quorum };
        var buckets = Workload.BucketsOf(() => options);
        if (draw.HasRegisters) buckets[Workload.Registers] = LinearizableSwitch.Pinned(options);
        _history = new(buckets, () => _logbook.Now)
        {
            Nodes = draw.Nodes + (draw.Joins ? 1 : 0),
            Founders = draw.Nodes,
            ClockError = 2,
            Tally = _logbook.Tally,
        };
        _catalog = new(_commands, _logbook);
        _data = new(draw, _commands, _catalog, _logbook);
        _nodes = new(draw, _cluster, _admin, _commands, _history, _logbook);
    }

    /// <param name="keep">The folder for the history, logs and settings of a world that does not pass.</param>
    public static async Task<Verdict> RunAsync(WorldDraw draw, string keep)
    {
        await using var world = new World(draw);
        using var queue = new RunQueue(() => world._logbook.Now);
        await world._logbook.TryAsync("the world", world.LiveAsync);
        var samples = queue.Stop();
        var verdict = Verdict.Of(world._logbook, world._history, samples);
        if (!verdict.HasPassed) await world.SaveAsync(keep, verdict, samples);
        return verdict;
    }

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_clients.Select(client => client.DisposeAsync().AsTask()));
        await _admin.DisposeAsync();
        _http.Dispose();
        _cluster.Dispose();
        _commands.Dispose();
        _credentials?.Dispose();
    }

    private async Task LiveAsync()
    {
        await _nodes.StartAsync();
        var client = await ConnectAsync(Credentials.Application);
        var second = await ConnectAsync(Credentials.Application);
        IEndpoint[] endpoints = _draw.Callers switch
        {
            Callers.DotNet => [EndpointOf(client), EndpointOf(second)],
            Callers.Http => [_http, _http],
            _ => [EndpointOf(client), EndpointOf(second), _http],
        };
        var workload = new Workload(_history, endpoints, PauseAsync)
        {
            Keys = _draw.Hotspot == Hotspot.Key ? 1 : 4,
            Focus = _draw.Hotspot == Hotspot.Collection ? Step.Query : null,
            MaxPause = TimeSpan.FromMilliseconds(400),
            HasSessions = true,
        };
        var indexUser = new IndexUser(workload, client, _draw.Chance("index user"), mayHaveLostMajority: () => false)
        {
            IsDeclared = true,
            Majority = new(PR: _draw.Majority, PW: _draw.Majority),
        };
        var tenant = !_draw.HasTls ? null : new Tenant(
            workload, await ConnectAsync(Tenant.Name), client, _admin, () => _cluster.InService[0].Address,
            _draw.Chance("tenant"));
        await SetUpAsync(tenant);

        _logbook.Note("the workload begins");
        if (!await WorkAsync(workload, indexUser, tenant)) return;
        _logbook.Note("the burst begins");
        await BurstAsync(workload);
        _logbook.Note("the checks begin");
        await CheckAsync(workload, indexUser, tenant);
    }

    private async Task SetUpAsync(Tenant? tenant)
    {
        await WorkloadBuckets.DeclareAsync(_commands, _history.Buckets);
        await Task.WhenAll(_catalog.SetUpAsync(Limit), _data.ImportAsync(), tenant?.SetUpAsync() ?? Task.CompletedTask);
        if (_draw is { HasBlobs: true, Engine: "rocksdb" })
            Assert.NotEmpty(_cluster.Nodes.SelectMany(node => Directory.GetFiles(node.DataDir, "*.blob")));
    }

    // The callers go on until the operators have taken all their steps. Returns false if the nodes are in no known state.
    private async Task<bool> WorkAsync(Workload workload, IndexUser indexUser, Tenant? tenant)
    {
        _workloadStart = _logbook.Now;
        var settings = new SettingsOperator(workload, _commands, _logbook, _draw.Chance("settings operator"));
        Task[] callers =
        [
            .. Enumerable.Range(0, Workers).Select(i =>
                _logbook.TryAsync($"worker {i}", new Worker(workload, i, _draw.Chance($"worker {i}")).RunAsync)),
            .. Enumerable.Range(0, _draw.HasRegisters ? RegisterWorkers : 0).Select(i => _logbook.TryAsync(
                $"register worker {i}", new RegisterWorker(workload, i, _draw.Chance($"register worker {i}")).RunAsync)),
            _logbook.TryAsync("the settings operator", settings.RunAsync),
            _logbook.TryAsync("the catalog", () => _catalog.ProbeAsync(workload, UsesHttp(0) ? null : _clients[1])),
            _logbook.TryAsync("the index user", indexUser.RunAsync),
            _logbook.TryAsync("the tenant", () => tenant?.RunAsync() ?? Task.CompletedTask),
        ];
        var nodes = _logbook.TryAsync("the node operator", () => _nodes.RunAsync(_data));
        await Task.WhenAll(nodes, _logbook.TryAsync("the data operator", _data.RunAsync), Task.Delay(UsualLength));
        workload.IsOver = true;
        _workloadEnd.SetResult();
        await Task.WhenAll(callers);
        return await nodes;
    }

    private async Task BurstAsync(Workload workload)
    {
        List<(IEndpoint, DynamoClient?)> applications = [];
        for (var i = 0; i < Burst.Applications; i++)
        {
            var client = UsesHttp(i) ? null : await ConnectAsync(Credentials.Application);
            applications.Add((client is null ? _http : EndpointOf(client), client));
        }
        await new Burst(workload, _catalog, _draw.Hotspot).RunAsync(applications, EndpointOf(_clients[0]));
    }

    private async Task CheckAsync(Workload workload, IndexUser indexUser, Tenant? tenant)
    {
        var client = _clients[0];
        foreach (var node in _cluster.Nodes)
        {
            if (await node.EndedAsync() is { } ended) throw new InvalidOperationException(ended);
        }
        await _logbook.TryAsync("the check of the backups", () => _data.CheckAsync(_history));
        await Waiting.UntilAsync(() => Settling.IsHealedAsync(_cluster, _admin), Limit, "equal replicas without hints");
        await Settling.ReadAllAsync(workload, client, Limit);
        foreach (var violation in HistoryChecker.Check(_history)) _logbook.Violations.Enqueue(violation);
        await _nodes.CheckLevelAsync();
        await _catalog.CheckAsync(client, Limit);
        await (tenant?.CheckAsync() ?? Task.CompletedTask);
        var start = _logbook.Now;
        await indexUser.CheckAsync();
        foreach (var violation in indexUser.Violations.Concat(tenant?.Violations ?? []))
        {
            if (violation.Rule != Rule.Available) _logbook.Violations.Enqueue(violation);
            else _logbook.Failures.Enqueue(new("the last lookup", start, _logbook.Now, FailureClass.Stuck, violation.Text));
        }
        if (_draw.Rebuilds && _data.LastBackup is { } backup)
            await Rebuild.CheckAsync(Path.Combine(_commands.Folder, DataOperator.Target), backup, _history, _logbook);
    }

    // The pauses grow once the workload has run for its usual length. Otherwise a slow machine would get ever more load.
    private Task PauseAsync(TimeSpan pause)
    {
        var stretch = Math.Max(1, (_logbook.Now - _workloadStart) / UsualLength.TotalSeconds);
        return Task.WhenAny(Task.Delay(pause * stretch), _workloadEnd.Task);
    }

    private bool UsesHttp(int application) =>
        _draw.Callers == Callers.Http || (_draw.Callers == Callers.Both && application % 4 == 3);

    private static ClientEndpoint EndpointOf(DynamoClient client) => new(client, Timeout);

    private async Task<DynamoClient> ConnectAsync(string holder)
    {
        _clients.Add(await Cli.ConnectAsync(new DynamoClientOptions
        {
            Contacts = [.. _cluster.Nodes.Select(node => node.Address)],
            Tls = _credentials?.TlsOf(holder),
        }));
        return _clients[^1];
    }

    private async Task SaveAsync(string folder, Verdict verdict, IEnumerable<QueueSample> samples)
    {
        Directory.CreateDirectory(folder);
        await WriteAsync(
            "verdict.txt",
            [$"{_draw}", .. verdict.Faults, .. verdict.Unjudged.Select(delay => $"not judged: {delay}")]);
        await WriteAsync("history.txt", _history.Operations.Select(operation => $"{operation}"));
        await WriteAsync("commands.txt", _logbook.Events);
        await WriteAsync("run-queue.txt", samples.Select(sample => $"{sample.At:0.000} {sample.PerCpu:0.0}"));
        foreach (var lines in _logbook.NodeLog.GroupBy(line => line.Node))
            await WriteAsync($"{lines.Key}.log", lines.Select(line => $"{line.At:0.000} s {line.Text}"));
        foreach (var node in _cluster.Nodes.Where(node => File.Exists(node.ConfigFile)))
            File.Copy(node.ConfigFile, Path.Combine(folder, $"{node.Name}.conf"), overwrite: true);

        Task WriteAsync(string file, IEnumerable<string> lines) => File.WriteAllLinesAsync(Path.Combine(folder, file), lines);
    }
}
