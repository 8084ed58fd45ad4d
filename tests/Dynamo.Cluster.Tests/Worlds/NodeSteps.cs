using Dynamo.Client.Admin;
using Dynamo.Cluster.Tests.Faults;
using Dynamo.Core.Membership;
using Dynamo.Tests.Checker;

namespace Dynamo.Cluster.Tests.Worlds;

/// <summary>The manual's procedures for one node: a restart, a join and a leave. Each ends in a whole cluster.</summary>
internal sealed class NodeSteps(
    WiredCluster cluster, DynamoAdmin admin, Commands commands, History history, Logbook logbook)
{
    /// <inheritdoc cref="WorldDraw.SparesANode"/>
    public bool SparesANode { get; init; } = true;

    public async Task<string?> LevelAsync() =>
        (string?)(await commands.SendAsync(HttpMethod.Get, "/admin/status")).OrThrow().Json["featureLevel"];

    public Task UntilCurrentLevelAsync()
    {
        var current = ((FeatureLevel)NodeProtocol.Current).Release();
        return Waiting.UntilAsync(async () => await LevelAsync() == current, World.Limit, $"feature level {current}");
    }

    public Task UntilWholeAsync() =>
        Waiting.UntilAsync(() => Settling.IsWholeAsync(cluster, admin), World.Limit, "a whole cluster");

    /// <summary>Waits until the cluster is whole, and every node passes its readiness check.</summary>
    public async Task UntilReadyAsync()
    {
        await UntilWholeAsync();
        await Waiting.UntilAsync(IsReadyAsync, World.Limit, "ready nodes");
    }

    /// <summary>The node comes back on the programs under test.</summary>
    public async Task RestartAsync(WiredNode node, Func<Task>? whileStopped = null)
    {
        node.IsInService = false;
        // The manual's check before a stop. Meanwhile, the requests that were just sent to the node reach it.
        await UntilWholeAsync();
        var outage = logbook.BeginOutage(failsRequests: !SparesANode);
        var period = history.Begin("restart");
        JudgeStop(node, await node.StopAsync());
        if (whileStopped is not null) await whileStopped();
        node.Program = Programs.Host;
        await node.StartAsync();
        await UntilReadyAsync();
        node.IsInService = true;
        outage.End = period.End = logbook.Now;
        logbook.Note($"{node.Name} has restarted");
    }

    public async Task JoinAsync()
    {
        var node = cluster.Add();
        await node.StartAsync();
        var change = history.Begin(History.RingChange);
        await CommitAsync(["admin", "join", $"{node.Address}"]);
        await UntilWholeAsync();
        change.End = logbook.Now;
        node.IsInService = true;
    }

    /// <summary>The node hands off its data, and must then exit by itself.</summary>
    public async Task LeaveAsync(WiredNode node)
    {
        node.IsInService = false;
        var change = history.Begin(History.RingChange);
        await CommitAsync(["admin", "leave", node.Name]);
        JudgeStop(node, await node.Host.EndAsync());
        cluster.Remove(node);
        await UntilWholeAsync();
        change.End = logbook.Now;
    }

    private async Task CommitAsync(string[] staging)
    {
        (await commands.RunAsync(staging)).OrThrow();
        (await commands.RunOnceAsync(["admin", "commit", "--wait"])).OrThrow();
    }

    private void JudgeStop(WiredNode node, Outcome stop) =>
        logbook.Judge(Rule.SafeStops, stop.Status == 0, $"{node.Name} has stopped with status {stop.Status}: {stop.Errors}");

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
}
