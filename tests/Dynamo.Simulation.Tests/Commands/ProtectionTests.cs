using Dynamo.Client;
using Dynamo.Client.Admin;
using Dynamo.Core.Membership;
using Dynamo.Simulation.Tests.World;
using Dynamo.Tests.Checker;

namespace Dynamo.Simulation.Tests.Commands;

/// <summary>A drop obeys a bucket's protection, also if its contact has not heard of the last change.</summary>
public sealed class ProtectionTests
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_drop_through_a_node_that_is_cut_off_is_refused(bool isRemoved) => Run((run, admin) =>
    {
        var stale = Isolate(run);
        if (isRemoved) run.Commit(run.Nodes[0], ChangeKind.ForceRemove, stale);
        run.Pass(20);
        run.Await(admin.SetProtectedAsync(run.Nodes[0].Address, Workload.Scratch, true, Timeout));
        Assert.False(run.Await(admin.IsProtectedAsync(stale.Address, Workload.Scratch, Timeout)));

        var refusal = Assert.Throws<DynamoBadRequestException>(() => Drop(run, admin, stale));

        Assert.StartsWith($"bucket {Workload.Scratch} is protected", refusal.Message);
        Assert.Equal(1, DropUnprotected(run, admin).Deleted);
    });

    [Fact]
    public void A_member_that_has_missed_the_end_of_the_protection_prevents_no_drop() => Run((run, admin) =>
    {
        Assert.Empty(run.Await(admin.SetProtectedAsync(run.Nodes[0].Address, Workload.Scratch, true, Timeout)));
        var stale = Isolate(run);

        Assert.Equal(1, DropUnprotected(run, admin).Deleted);

        Assert.True(run.Await(admin.IsProtectedAsync(stale.Address, Workload.Scratch, Timeout)));
    });

    private static SimNode Isolate(ScriptedRun run)
    {
        var node = run.Nodes[^1];
        foreach (var other in run.Nodes[..^1]) run.Cluster.World.Network.Cut(node.Id.Name, other.Id.Name);
        run.Pass(8);
        return node;
    }

    private static DroppedBucket DropUnprotected(ScriptedRun run, DynamoAdmin admin)
    {
        run.Await(admin.SetProtectedAsync(run.Nodes[0].Address, Workload.Scratch, false, Timeout));
        return Drop(run, admin, run.Nodes[0]);
    }

    private static DroppedBucket Drop(ScriptedRun run, DynamoAdmin admin, SimNode contact)
    {
        var client = run.Cluster.Client($"dropper-{contact.Id}", resendsPuts: false);
        return run.Await(admin.DropBucketAsync(contact.Address, client, Workload.Scratch, Timeout));
    }

    private static void Run(Action<ScriptedRun, DynamoAdmin> test) => OwnThread.Run(() =>
    {
        using var run = new ScriptedRun(Scenario.Usual, new(Nodes: 4));
        run.Put(new Key(Workload.Scratch, "k"));
        test(run, run.Cluster.Admin("guard"));
    });
}
