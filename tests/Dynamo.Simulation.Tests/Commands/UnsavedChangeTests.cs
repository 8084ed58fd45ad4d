using Dynamo.Client;

namespace Dynamo.Simulation.Tests.Commands;

/// <summary>Every command that changes the cluster state succeeds once no crash can undo its change, and only then.</summary>
public sealed class UnsavedChangeTests
{
    public static TheoryData<string> Commands => [.. CommandStage.Commands.Keys];

    public static TheoryData<string> CommandsThatNeedOneSave => ["join", "leave", "replace", "force-remove", "split", "clear"];

    [Theory]
    [MemberData(nameof(Commands))]
    public void A_command_fails_if_all_disks_are_stalled(string command) => CommandStage.Run(command, stage =>
    {
        foreach (var node in stage.Nodes) node.Disk.Stall = TimeSpan.FromSeconds(100);

        var error = Assert.Throws<DynamoUnavailableException>(() => stage.Cluster.Finish(stage.StartCommand()));

        Assert.True(error.MayHaveTakenEffect || error.IsTimeout, error.Message);
    });

    [Theory]
    [MemberData(nameof(Commands))]
    public void A_change_survives_a_crash_of_all_nodes_as_soon_as_its_command_has_succeeded(string command) =>
        CommandStage.Run(command, stage =>
        {
            foreach (var node in stage.Nodes) node.Disk.Stall = TimeSpan.FromMilliseconds(400);
            stage.Cluster.Finish(stage.StartCommand());

            stage.CrashAndRestart();

            Assert.True(stage.HasEffect());
        });

    [Theory]
    [MemberData(nameof(Commands))]
    public void A_command_succeeds_beside_three_others(string command) => CommandStage.Run(command, stage =>
    {
        foreach (var node in stage.Nodes) node.Disk.Slowness = TimeSpan.FromMilliseconds(20);
        var others = stage.StartOtherCommands();
        stage.Cluster.World.RunFor(TimeSpan.FromMilliseconds(50));

        stage.Cluster.Finish(Task.WhenAll(others, stage.StartCommand()));

        Assert.True(stage.HasEffect());
    });

    [Theory]
    [MemberData(nameof(CommandsThatNeedOneSave))]
    public void Staging_does_not_wait_for_the_stalled_disk_of_its_contact(string command) => CommandStage.Run(command, stage =>
    {
        stage.Nodes[0].Disk.Stall = TimeSpan.FromSeconds(100);
        var began = stage.Cluster.World.Now;

        stage.Cluster.Finish(stage.StartCommand());

        Assert.True(stage.Cluster.World.Now - began < TimeSpan.FromSeconds(1));
        Assert.True(stage.HasEffect());
    });
}
