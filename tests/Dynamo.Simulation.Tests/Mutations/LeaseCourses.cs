using Dynamo.Backup.Tests;
using Dynamo.Client;
using Dynamo.Client.Leases;
using Dynamo.Simulation.Tests.Backups;
using Dynamo.Simulation.Tests.Harness;
using Dynamo.Simulation.Tests.Linearizable;
using Dynamo.Simulation.Tests.World;
using Dynamo.Tests.Checker;

namespace Dynamo.Simulation.Tests.Mutations;

/// <summary>A lease ends in the middle of a page, or loses its stored fencing number.</summary>
internal static class LeaseCourses
{
    private const int Deployments = 3;

    /// <summary>The machine is suspended while the handler runs, which then returns without applying its changes.</summary>
    public static IEnumerable<Violation> SuspendHandler(ScriptedRun run)
    {
        var (view, client) = PrepareView(run);
        var process = run.Cluster.World.Network.Process("app");
        var released = run.Await(client.TakeLeaseAsync(LeaseUsers.Bucket, "released"))!;
        run.Cluster.Finish(released.DisposeAsync().AsTask());
        _ = view.RunAsync(client, CancellationToken.None);
        run.Pass(5);

        view.BeforeNextCall = Suspend;
        run.Await(ProcessedView.SourceOf(client).OverwriteAsync("k", "v"));
        var found = run.Await(view.CheckAsync(client));
        Assert.Equal(1, view.AbandonedCalls);
        return found;

        DynamoLease Suspend(DynamoLease lease)
        {
            // Only the handler sees a lost lease.
            if (run.Cluster.World.Mutation == WireMutation.CursorsSavedUnheld) return released;
            process.ClockSkew += LeaseUsers.Ttl;
            return lease;
        }
    }

    /// <summary>A processor gets another name after some deployments, and keeps its fenced view.</summary>
    public static IEnumerable<Violation> RenameProcessor(ScriptedRun run)
    {
        var (view, client) = PrepareView(run);
        if (run.Cluster.World.Mutation == WireMutation.RenamedFencesRestart) DropTimeFromFences(run.Cluster, "app");
        for (var i = 0; i < Deployments; i++)
        {
            using var stop = new CancellationTokenSource();
            var running = view.RunAsync(client, stop.Token);
            run.Await(ProcessedView.SourceOf(client).OverwriteAsync("k", $"{i}"));
            run.Pass(3);
            stop.Cancel();
            Assert.True(run.Cluster.World.RunUntil(() => running.IsCompleted, LeaseUsers.Ttl));
        }

        _ = view.RunAsync(client, CancellationToken.None, name: "renamed");
        run.Await(ProcessedView.SourceOf(client).OverwriteAsync("k", "renamed"));
        return run.Await(view.CheckAsync(client));
    }

    /// <summary>The cluster is rebuilt from a backup that lacks the latest fencing numbers.</summary>
    public static IEnumerable<Violation> RestoreLease(ScriptedRun run)
    {
        run.MakeLinearizable(LeaseUsers.Bucket);
        var users = new LeaseUsers(run.Cluster.World.Tally);
        using var backups = new MemoryTarget();
        Hold(run.Cluster, "before", times: 1);
        var name = new LinearizableStage(run.Cluster).BackUp(backups).Name;
        var backup = run.Await(MadeBackup.ReadAsync(backups, name));
        Hold(run.Cluster, "after", Deployments);
        foreach (var node in run.Nodes) run.Cluster.Kill(node, losesTail: false);

        using var rebuild = new Rebuild(run.Cluster, backup);
        Assert.Null(rebuild.TryRestore(backups));
        Hold(rebuild.Cluster, "rebuilt", times: 1);
        return users.Violations;

        void Hold(SimCluster cluster, string process, int times)
        {
            var client = cluster.Client(process, resendsPuts: false);
            if (cluster.World.Mutation == WireMutation.RestoredFencesRepeat) DropTimeFromFences(cluster, process);
            var wanted = users.Taken + times;
            cluster.Finish(users.RunAsync(client, () => users.Taken == wanted));
        }
    }

    // A clock before 1970 leaves a fence that only counts.
    private static void DropTimeFromFences(SimCluster cluster, string process) =>
        cluster.World.Network.Process(cluster.NameOf(process)).ClockSkew =
            DateTimeOffset.UnixEpoch.AddDays(-1) - SimScheduler.Epoch;

    private static (ProcessedView View, DynamoClient Client) PrepareView(ScriptedRun run)
    {
        run.MakeLinearizable(LeaseUsers.Bucket);
        run.Cluster.Finish(run.Admin.SetFeedAsync(
            run.Nodes[0].Address, ProcessedView.Bucket, TimeSpan.FromHours(1), TimeSpan.FromSeconds(5)));
        return (new(run.Cluster.World.Tally), run.Cluster.Client("app", resendsPuts: false));
    }
}
