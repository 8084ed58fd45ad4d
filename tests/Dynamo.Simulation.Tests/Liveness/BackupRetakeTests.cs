using Dynamo.Simulation.Tests.World;

namespace Dynamo.Simulation.Tests.Liveness;

public sealed class BackupRetakeTests
{
    [Fact]
    public void A_backup_does_not_start_again_in_a_cluster_that_was_founded_anew() => OwnThread.Run(() =>
    {
        using var run = new ScriptedRun(Scenario.Usual, new(Nodes: 3));

        Assert.Contains("of a new cluster", RestartCourses.EmptyDuringBackup(run), StringComparison.Ordinal);
    });
}
