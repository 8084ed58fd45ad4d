using Dynamo.Cluster.Tests.Faults;
using Dynamo.Cluster.Tests.Worlds;
using Dynamo.Tests.Checker;

namespace Dynamo.Cluster.Tests.Endurance;

/// <summary>Carries out an event of the <see cref="Schedule"/>, and waits until the cluster is whole again.</summary>
internal sealed class EventOperator(EnduranceCluster cluster, Commands commands, History history, Logbook logbook)
{
    // Long enough for the others to declare the node down, and to collect hints for it.
    private static readonly TimeSpan FaultLength = TimeSpan.FromSeconds(10);
    private readonly NodeSteps _steps = new(cluster.Wired, cluster.Admin, commands, history, logbook);

    /// <param name="target">See <see cref="Schedule.TargetOf"/>.</param>
    public Task RunAsync(ClusterEvent kind, WiredNode target) => kind switch
    {
        ClusterEvent.Upgrade => UpgradeAsync(),
        ClusterEvent.Kill => StrikeAsync("kill", target),
        ClusterEvent.Pause => StrikeAsync("pause", target),
        ClusterEvent.Partition => StrikeAsync("cut", target),
        ClusterEvent.Restart => _steps.RestartAsync(target),
        ClusterEvent.Join => _steps.JoinAsync(),
        ClusterEvent.Leave => _steps.LeaveAsync(cluster.Wired.Nodes[^1]),
        ClusterEvent.Backup => BackUpAsync(),
        _ => throw new ArgumentOutOfRangeException(nameof(kind)),
    };

    private async Task UpgradeAsync()
    {
        foreach (var node in cluster.Wired.Nodes) await _steps.RestartAsync(node);
        await _steps.UntilCurrentLevelAsync();
    }

    private async Task StrikeAsync(string fault, WiredNode node)
    {
        logbook.Note($"{fault} {node.Name}");
        var outage = logbook.BeginOutage(failsRequests: true);
        var period = history.Begin(fault);
        var mend = await FaultKind.All.Single(kind => kind.Name == fault).StrikeAsync(cluster.Wired, node, Random.Shared);
        await Task.Delay(FaultLength);
        await mend();
        await _steps.UntilWholeAsync();
        outage.End = period.End = logbook.Now;
        logbook.Note("the cluster is whole");
    }

    private async Task BackUpAsync()
    {
        var backup = await commands.RunAsync(["admin", "backup", cluster.BackupTarget, "--keep", "1"]);
        if (backup.IsDone) await commands.RunLocallyAsync(["admin", "backup", cluster.BackupTarget, "--verify"]);
    }
}
