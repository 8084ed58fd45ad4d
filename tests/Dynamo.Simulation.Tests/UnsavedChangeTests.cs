using Dynamo.Client;
using Dynamo.Core.Access;
using Dynamo.Core.Membership;
using Dynamo.Simulation.Tests.World;
using Dynamo.Tests.Checker;

namespace Dynamo.Simulation.Tests;

/// <summary>No command succeeds while a crash could undo it on all nodes.</summary>
public sealed class UnsavedChangeTests
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    [Theory]
    [InlineData("commit")]
    [InlineData("bucket")]
    [InlineData("grant")]
    public void A_command_fails_if_no_node_saves_its_change(string command) => OwnThread.Run(() =>
    {
        using var run = new ScriptedRun(Scenario.Usual, new(Nodes: 3, Spares: 1));
        var (admin, contact) = (run.Cluster.Admin("admin"), run.Nodes[0].Address);
        run.Start(run.Nodes[3]);
        run.Cluster.Finish(admin.StageAsync(contact, run.Nodes[3].Id, ChangeKind.Join, null, Timeout));
        var plan = run.Await(admin.PlanAsync(contact, Timeout));
        foreach (var node in run.Nodes) node.Disk.Stall = TimeSpan.FromSeconds(30);

        var error = Assert.Throws<DynamoUnavailableException>(() => run.Cluster.Finish(command switch
        {
            "commit" => admin.CommitAsync(contact, plan, Timeout),
            "bucket" => admin.SetStaleReadsAsync(contact, Workload.Plain, true, Timeout),
            _ => admin.GrantAsync(contact, new("token:shop", AccessRight.Read, Workload.Plain), Timeout),
        }));

        Assert.StartsWith("no node has confirmed that it has saved the change", error.Message, StringComparison.Ordinal);
        Assert.True(error.MayHaveTakenEffect);
    });
}
