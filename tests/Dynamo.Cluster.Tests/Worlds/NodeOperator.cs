using Dynamo.Client.Admin;
using Dynamo.Cluster.Tests.Faults;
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
    private readonly NodeSteps _steps = new(cluster, admin, commands, history, logbook) { SparesANode = draw.SparesANode };
    private string? _firstLevel;

    public async Task StartAsync()
    {
        foreach (var node in cluster.Nodes)
        {
            if (draw.Release == Release.Held) node.Settings += Hold;
            if (draw.IsUpgraded && OldProgramsFactAttribute.Folder is { } previous)
                node.Program = Path.Combine(previous, "host", "dynamo-host");
        }
        await cluster.StartAsync(admin);
        await _steps.UntilReadyAsync();
    }

    public async Task RunAsync(DataOperator data)
    {
        _firstLevel = await _steps.LevelAsync();
        if (draw.Release == Release.UpgradedHeld) cluster.Nodes[0].Settings += Hold;
        if (draw.IsUpgraded) await _steps.RestartAsync(cluster.Nodes[0]);
        if (draw.Faults.Count > 0) await StrikeAsync();
        foreach (var node in draw.IsUpgraded ? cluster.Nodes.Skip(1) : []) await _steps.RestartAsync(node);
        if (draw.Joins) await _steps.JoinAsync();
        if (draw.Salvages) await SalvageAsync(data);
    }

    /// <summary>Call in the healed cluster. A held level has stayed, and after an upgrade any other has risen.</summary>
    public async Task CheckLevelAsync()
    {
        if (draw.Release == Release.UpgradedHeld)
        {
            var level = await _steps.LevelAsync();
            logbook.Judge(Rule.OptionsHold, level == _firstLevel, $"the held feature level {_firstLevel} has become {level}");
        }
        if (draw.Release != Release.Upgraded || OldProgramsFactAttribute.Folder is null) return;
        await _steps.UntilCurrentLevelAsync();
    }

    private async Task StrikeAsync()
    {
        var plan = new FaultPlan { Length = FaultsLength, Kinds = draw.Faults, StruckAtOnce = draw.Nodes == 5 ? 2 : 1 };
        var chaos = new Chaos(cluster, plan, draw.Chance("chaos"), history);
        var outage = logbook.BeginOutage(failsRequests: draw.Faults.Any(kind => kind.FailsRequests));
        await chaos.RunAsync();
        logbook.Note($"faults: {string.Join(", ", chaos.Struck)}");
        foreach (var ended in chaos.Ended) logbook.Violations.Enqueue(new(Rule.Convergence, ended));
        await _steps.UntilWholeAsync();
        outage.End = logbook.Now;
    }

    private async Task SalvageAsync(DataOperator data)
    {
        var node = cluster.Nodes[draw.Chance("salvaged node").Next(cluster.Nodes.Count)];
        Reply? salvage = null;
        await _steps.RestartAsync(node, async () => salvage = await commands.RunLocallyAsync(
            ["admin", "salvage", node.DataDir, "salvage", "--conflicts", "siblings", "--json"]));
        await data.RestoreAsync(["salvage", "--merge", "--backup", (string)salvage!.OrThrow().Json["backup"]!]);
    }
}
