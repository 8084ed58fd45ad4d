using Dynamo.Backup;
using Dynamo.Backup.Tests;
using Dynamo.Client.Admin;
using Dynamo.Core.Buckets;
using Dynamo.Core.Ring;
using Dynamo.Simulation.Tests.Backups;
using Dynamo.Simulation.Tests.Links;
using Dynamo.Simulation.Tests.Liveness;
using Dynamo.Simulation.Tests.World;
using Dynamo.Tests.Checker;

namespace Dynamo.Simulation.Tests.Known;

/// <summary>Scripts for faults of linked sites.</summary>
internal static class LinkScripts
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(2);

    /// <summary>Every other outage is a crash of one of the first two nodes, which collect the members' proofs.</summary>
    public static SimulationRun CrashCollectorsInTurn(WireMutation mutation) => WatchRecoveryPoint(
        nodes: 5,
        samples: 16,
        (east, history) => new(east, history, new Random(1))
        {
            Faults = [Fault.Crash],
            Victims = [east.Nodes[0], east.Nodes[3], east.Nodes[1], east.Nodes[4]],
        },
        mutation);

    /// <summary>The contact of a restore waits to join, so its journal holds no recovery point back.</summary>
    public static SimulationRun RestoreThroughJoiningNode()
    {
        SimulationRun? result = null;
        TwoSites.Run(sites =>
        {
            var (east, world) = (sites.East.Cluster, sites.World);
            sites.Link();
            east.Start(east.Nodes[^1]);
            sites.Wait(5);
            using var target = new MemoryTarget();
            var name = east.Run(RestoreOperator.WriteBackupAsync(target, BucketOptions.Default, [(StorageKey.Of("k"), [1])]), Timeout);
            var restore = new ClusterRestore(sites.East.Admin, east.Nodes[^1].Address, target, Timeout, merges: true, null, default);
            sites.Finish(restore.RunAsync(name));
            var restoredAt = world.Now;
            for (var left = 100; !(sites.East.Info.Links[0].Lag < world.Now - restoredAt); sites.Wait(0.1)) Assert.NotEqual(0, left--);
            Violation[] found = sites.West.Get("k").IsFound ? [] : [new(Rule.RecoveryPoint, "the point has passed a restored key")];
            result = Simulation.Summary(world, new History(east.Shape.Buckets, () => 0), found);
        }, both: "dynamo.links.compare-interval = 10m");
        return result!;
    }

    /// <summary>
    /// A site deletes three keys, and is then started from copies that have none of their values. One delete has
    /// reached the other site, one is in the copies, and one is in neither. Only the last may be undone.
    /// </summary>
    public static SimulationRun RollBackUnsentDelete()
    {
        SimulationRun? result = null;
        TwoSites.Run(two =>
        {
            var (world, ledger) = (two.World, new Ledger(two.World));
            var history = new History(two.East.Cluster.Shape.Buckets, () => 0) { Tally = world.Tally };
            var (east, west) = (Operated(two.East.Cluster), Operated(two.West.Cluster));
            two.Link();
            var (copied, sent, unsent) = (ledger.Add(Ledger.Shop), ledger.Add(Ledger.Shop), ledger.Add(Ledger.Shop));
            two.West.Put(copied.Key, bytes: 1);
            two.Sync();
            two.Cut();
            Delete(copied);
            two.Wait(1);
            var copies = east.Cluster.Members.Select(node => node.Disk.Copy()).ToArray();
            two.West.Put(sent.Key, bytes: 1);
            two.West.Put(unsent.Key, bytes: 1);
            two.Wan.Heal();
            two.Sync();
            Delete(sent);
            two.Sync();
            two.Cut();
            Delete(unsent);

            new LinkOperator(world, ledger, [east, west], new(1)).RollBack(east, copies);
            two.Wan.Heal();
            two.Wait(15);
            two.Finish(east.Admin.MergeCopiesAsync(east.Contact, TwoSites.Limit));
            two.Sync();

            Assert.Equal([unsent], ledger.Keys.Where(key => key.DeleteRolledBackIn is not null));
            Assert.Equal([unsent], ledger.Keys.Where(key => two.East.Get(key.Key).IsFound));
            new SiteOperator(world, ledger, [east, west], new(1)).JudgeRevival(unsent, east);
            result = Simulation.Summary(world, history, ledger.Violations);

            OperatedSite Operated(SimCluster cluster) =>
                new(cluster.Name, cluster, new(cluster, new(1), Scenario.Usual, history));

            void Delete(Links.LedgerKey key)
            {
                two.Finish(two.East.Client.DeleteAsync(key.Key, two.East.Get(key.Key).Context));
                key.DeletedIn = east;
            }
        });
        return result!;
    }

    /// <summary>Reads the recovery point every three seconds, while overlapping outages strike the sending site.</summary>
    public static SimulationRun WatchRecoveryPoint(
        int nodes, int samples, Func<SimCluster, History, Outages> outagesOf, WireMutation mutation = default)
    {
        var world = new SimWorld(1) { Mutation = mutation };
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
