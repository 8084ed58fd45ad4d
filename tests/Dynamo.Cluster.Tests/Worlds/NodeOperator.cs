using Dynamo.Client.Admin;
using Dynamo.Cluster.Tests.Faults;
using Dynamo.Core.Membership;
using Dynamo.Tests.Checker;

namespace Dynamo.Cluster.Tests.Worlds;

/// <summary>
/// Everything that happens to a world's nodes, one step after another: the upgrade, the faults, a join and a salvage. The
/// faults strike after the first node's upgrade, while both releases run.
/// </summary>
internal sealed class NodeOperator(
    WorldDraw draw, WiredCluster cluster, DynamoAdmin admin, Commands commands, History history, Logbook logbook)
{
    private const string Hold = "\ndynamo.cluster.hold-feature-level = on";
    private static readonly TimeSpan FaultsLength = TimeSpan.FromSeconds(6);
    private string? _firstLevel;

    public async Task StartAsync()
    {
        foreach (var node in cluster.Nodes)
        {
            if (draw.Release == Release.Held) node.Settings += Hold;
            if (draw.IsUpgraded && OldProgramsFactAttribute.Folder is { } previous)
                node.Program = Path.Combine(previous, "host", "dynamo-host");
        }
        await cluster.StartAsync();
        await UntilWholeAsync();
        await Waiting.UntilAsync(IsReadyAsync, World.Limit, "ready nodes");
    }

    public async Task RunAsync(DataOperator data)
    {
        _firstLevel = await LevelAsync();
        if (draw.Release == Release.UpgradedHeld) cluster.Nodes[0].Settings += Hold;
        if (draw.IsUpgraded) await UpgradeAsync(cluster.Nodes[0]);
        if (draw.Faults.Count > 0) await StrikeAsync();
        foreach (var node in draw.IsUpgraded ? cluster.Nodes.Skip(1) : []) await UpgradeAsync(node);
        if (draw.Joins) await JoinAsync();
        if (draw.Salvages) await SalvageAsync(data);
    }

    /// <summary>Call in the healed cluster. A held level has stayed, and after an upgrade any other has risen.</summary>
    public async Task CheckLevelAsync()
    {
        if (draw.Release == Release.UpgradedHeld)
        {
            var level = await LevelAsync();
            logbook.Judge(Rule.OptionsHold, level == _firstLevel, $"the held feature level {_firstLevel} has become {level}");
        }
        if (draw.Release != Release.Upgraded || OldProgramsFactAttribute.Folder is null) return;
        var current = ((FeatureLevel)NodeProtocol.Current).Release();
        await Waiting.UntilAsync(async () => await LevelAsync() == current, World.Limit, $"feature level {current}");
    }

    private async Task<string?> LevelAsync() =>
        (string?)(await commands.SendAsync(HttpMethod.Get, "/admin/status")).OrThrow().Json["featureLevel"];

    private async Task<bool> IsReadyAsync()
    {
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        foreach (var node in cluster.Nodes)
        {
            using var response = await http.GetAsync(new Uri($"http://127.0.0.1:{node.HttpPort}/health/ready"));
            if (!response.IsSuccessStatusCode) return false;
        }
        return true;
    }

    private Task UntilWholeAsync() =>
        Waiting.UntilAsync(() => Settling.IsWholeAsync(cluster, admin), World.Limit, "a whole cluster");

    private async Task StrikeAsync()
    {
        var plan = new FaultPlan { Length = FaultsLength, Kinds = draw.Faults, StruckAtOnce = draw.Nodes == 5 ? 2 : 1 };
        var chaos = new Chaos(cluster, plan, draw.Chance("chaos"), history);
        var outage = logbook.BeginOutage(failsRequests: draw.Faults.Any(kind => kind.FailsRequests));
        await chaos.RunAsync();
        logbook.Note($"faults: {string.Join(", ", chaos.Struck)}");
        foreach (var ended in chaos.Ended) logbook.Violations.Enqueue(new(Rule.Convergence, ended));
        await UntilWholeAsync();
        outage.End = logbook.Now;
    }

    private Task UpgradeAsync(WiredNode node) => RestartAsync(node, () => Task.CompletedTask);

    // The node comes back on the programs under test.
    private async Task RestartAsync(WiredNode node, Func<Task> whileStopped)
    {
        node.IsInService = false;
        // The manual's check before a stop. Meanwhile, the requests that were just sent to the node reach it.
        await UntilWholeAsync();
        var outage = logbook.BeginOutage(failsRequests: !draw.SparesANode);
        var period = history.Begin("restart");
        var stop = await node.StopAsync();
        logbook.Judge(Rule.SafeStops, stop.Status == 0, $"{node.Name} has stopped with status {stop.Status}: {stop.Errors}");
        await whileStopped();
        node.Program = Programs.Host;
        await node.StartAsync();
        await UntilWholeAsync();
        await Waiting.UntilAsync(IsReadyAsync, World.Limit, "ready nodes");
        node.IsInService = true;
        outage.End = period.End = logbook.Now;
        logbook.Note($"{node.Name} has restarted");
    }

    private async Task JoinAsync()
    {
        var node = cluster.Add();
        await node.StartAsync();
        var change = history.Begin(History.RingChange);
        (await commands.RunAsync(["admin", "join", $"{node.Address}"])).OrThrow();
        (await commands.RunOnceAsync(["admin", "commit", "--wait"])).OrThrow();
        await UntilWholeAsync();
        change.End = logbook.Now;
        node.IsInService = true;
    }

    private async Task SalvageAsync(DataOperator data)
    {
        var node = cluster.Nodes[draw.Chance("salvaged node").Next(cluster.Nodes.Count)];
        Reply? salvage = null;
        await RestartAsync(node, async () => salvage = await commands.RunLocallyAsync(
            ["admin", "salvage", node.DataDir, "salvage", "--conflicts", "siblings", "--json"]));
        await data.RestoreAsync(["salvage", "--merge", "--backup", (string)salvage!.OrThrow().Json["backup"]!]);
    }
}
