using Dynamo.Client.Admin;
using Dynamo.Simulation.Tests.Liveness;
using Dynamo.Simulation.Tests.World;
using Dynamo.Tests.Checker;

namespace Dynamo.Simulation.Tests.Known;

/// <summary>Scripts for faults of linked sites.</summary>
internal static class LinkScripts
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(2);

    /// <summary>The first two nodes, which collect the members' proofs, crash in turn.</summary>
    public static SimulationRun CrashCollectorsInTurn() => WatchRecoveryPoint(nodes: 5, samples: 24, (east, history) =>
        new(east, history, new Random(1)) { Faults = [Fault.Crash], Victims = east.Nodes.Take(2) });

    /// <summary>Reads the recovery point every three seconds, while overlapping outages strike the sending site.</summary>
    public static SimulationRun WatchRecoveryPoint(int nodes, int samples, Func<SimCluster, History, Outages> outagesOf)
    {
        var world = new SimWorld(1);
        using var east = new SimCluster(world, new(nodes) { Site = "east" });
        var (west, admin) = (new SimCluster(world, new(Nodes: 3) { Site = "west" }), east.Admin("watcher"));
        world.RunFor(TimeSpan.FromSeconds(5));
        east.Finish(admin.LinkAsync(east.Nodes[0].Address, west.Nodes[0].Address, 5 * Timeout));
        world.RunFor(TimeSpan.FromSeconds(5));
        var history = new History(east.Shape.Buckets, () => world.Now.TotalSeconds);
        var outages = outagesOf(east, history);
        var lags = new List<double>();
        var point = history.Now;
        for (outages.Begin(); lags.Count < samples; world.RunFor(TimeSpan.FromSeconds(3)))
        {
            var asked = NodeQuestions.MaybeAsync(() => admin.DatacenterAsync(outages.Up.Last().Address, Timeout));
            if (east.Run(asked, 2 * Timeout)?.Links[0].Lag is { } lag) point = history.Now - lag.TotalSeconds;
            lags.Add(history.Now - point);
        }
        // A proof gathers, compares and reports, and each step may wait for an outage and for dynamo.links.timeout. The
        // point is the start of the last finished proof, so its age moves between one and two proofs.
        var proof = 3 * (Outages.Length.TotalSeconds + 3);
        var text = $"the recovery point lags by {string.Join(' ', lags.Select(lag => $"{lag:0}"))} s";
        var isLate = lags.Max() > 2 * proof || lags.Average() > 1.5 * proof;
        return Simulation.Summary(world, history, isLate ? [new(Rule.Progress, text)] : []);
    }
}
