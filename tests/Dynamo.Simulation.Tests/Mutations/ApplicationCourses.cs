using Dynamo.Client;
using Dynamo.Simulation.Tests.World;
using Dynamo.Tests.Checker;

namespace Dynamo.Simulation.Tests.Mutations;

/// <summary>Two instances of an application use a ledger, a lease or a feed processor, while they and the nodes fail.</summary>
internal static class ApplicationCourses
{
    public static readonly SimOptions Options = new(Nodes: 3, Partitions: 4);

    public static IEnumerable<Violation> Book(ScriptedRun run)
    {
        run.MakeLinearizable(LedgerUsers.Bucket);
        var (world, isOver) = (run.Cluster.World, false);
        var users = new LedgerUsers(world.Tally, wallets: 2, retryFor: TimeSpan.FromSeconds(30));
        var calls = Disturb(run, client => users.RunAsync(client, () => world.Delay(TimeSpan.FromSeconds(2)), () => isOver));
        isOver = true;
        run.Cluster.Finish(calls);
        Assert.InRange(users.Booked, 50, int.MaxValue);
        return run.Await(users.CheckAsync(run.Cluster.Client("auditor", resendsPuts: false)));
    }

    public static IEnumerable<Violation> Hold(ScriptedRun run)
    {
        run.MakeLinearizable(LeaseUsers.Bucket);
        var (users, isOver) = (new LeaseUsers(run.Cluster.World.Tally), false);
        var workers = Disturb(run, client => users.RunAsync(client, () => isOver));
        isOver = true;
        run.Cluster.Finish(workers);
        Assert.True(users.Violations.Count > 0 || users.RefusedWrites > 0, "no holder has paused past its lease");
        return users.Violations;
    }

    /// <summary>A view follows a bucket through takeovers and a failing handler, and then through an expired cursor.</summary>
    public static IEnumerable<Violation> Process(ScriptedRun run)
    {
        var (cluster, isOver) = (run.Cluster, false);
        var (view, writer) = (new ProcessedView(cluster.World.Tally), cluster.Client("writer", resendsPuts: false));
        run.MakeLinearizable(LeaseUsers.Bucket);
        SetFeed(TimeSpan.FromHours(1));
        var writes = ProcessedView.WriteAsync(writer, () => isOver);
        _ = Disturb(run, client => view.RunAsync(client, CancellationToken.None));
        isOver = true;
        cluster.Finish(writes);
        var found = run.Await(view.CheckAsync(writer));
        if (found.Count > 0) return found;
        Assert.Equal(1, view.StartsOver);

        SetFeed(null);
        run.Pass(5);
        run.Await(ProcessedView.SourceOf(writer).RemoveAsync("k1"));
        // Until the tombstone is reaped, a new feed would show it.
        run.Pass(60);
        SetFeed(TimeSpan.FromHours(1));
        found = run.Await(view.CheckAsync(writer));
        Assert.Equal(2, view.StartsOver);
        return found;

        void SetFeed(TimeSpan? retention) =>
            cluster.Finish(run.Admin.SetFeedAsync(run.Nodes[0].Address, ProcessedView.Bucket, retention, TimeSpan.FromSeconds(5)));
    }

    /// <returns>The tasks of the instances that are left.</returns>
    private static Task Disturb(ScriptedRun run, Func<DynamoClient, Task> application)
    {
        var (network, nodes) = (run.Cluster.World.Network, run.Nodes);
        _ = Start("app1");
        var second = Start("app2");
        // Its fencing numbers must grow without the help of its clock.
        network.Process("app2").ClockSkew = TimeSpan.FromHours(-1);
        run.Pass(3);
        run.Kill(nodes[0]);
        run.Start(nodes[0]);
        foreach (var process in new[] { network.Process("app1"), network.Process("app2"), nodes[1].Process })
        {
            process.Pause();
            run.Pass(14);
            process.Resume();
            run.Pass(3);
        }
        foreach (var node in nodes) network.Cut("app2", node.Process.Name);
        foreach (var other in nodes[..2]) network.Cut(nodes[2].Process.Name, other.Process.Name);
        run.Pass(9);
        network.Heal();
        run.Pass(2);
        network.Process("app1").Kill();
        var third = Start("app3");
        run.Pass(15);
        return Task.WhenAll(second, third);

        Task Start(string name) => application(run.Cluster.Client(name, resendsPuts: name == "app2"));
    }
}
