using Dynamo.Client;
using Dynamo.Simulation.Tests.Feeds;
using Dynamo.Tests.Checker;

namespace Dynamo.Simulation.Tests.Known;

/// <summary>Scripts for faults of change feeds.</summary>
internal static class FeedScripts
{
    /// <summary>A founder that has lost its disk and reaches no peer gets an order to lengthen a feed's retention.</summary>
    public static SimulationRun LengthenFeedAtLonelyNode()
    {
        using var run = new ScriptedRun(Scenario.Usual, new(Nodes: 3));
        var mirror = Mirrors.Of(run.Cluster, run.Workload, Scenario.Usual, (_, _) => false, Workload.Plain);
        run.Put(new Key(Workload.Plain, "k"));
        Assert.Null(run.Await(mirror.CatchUpAsync()));
        var lonely = run.Nodes[0];
        run.Kill(run.Nodes);
        lonely.Disk.Wipe();
        run.Start(lonely);
        run.Pass(12);

        var (admin, timeout) = (run.Cluster.Admin("changer"), TimeSpan.FromSeconds(2));
        run.Await(DynamoResult.OfAsync(admin.SetFeedAsync(lonely.Address, Workload.Plain, 2 * mirror.Copy.Retention, timeout)));
        run.Start(run.Nodes[1..]);
        run.Pass(10);

        Assert.Null(run.Await(mirror.CatchUpAsync()));
        return run.Summary(run.Await(mirror.CheckAsync()));
    }
}
