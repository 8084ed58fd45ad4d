using Dynamo.Client;
using Dynamo.Core.Buckets;
using Dynamo.Core.Membership;
using Dynamo.Core.Storage;
using Dynamo.Simulation.Tests.Backups;
using Dynamo.Simulation.Tests.Liveness;
using Dynamo.Simulation.Tests.World;
using Dynamo.Tests.Checker;

namespace Dynamo.Simulation.Tests.Known;

/// <summary>Scripts for faults of founders, joins and lost stores.</summary>
internal static class MemberScripts
{
    public static readonly SimOptions OneNode = new(Nodes: 1, Spares: 2);

    /// <summary>A node loses its disk and reaches no peer, so it cannot know the bucket's conflict mode.</summary>
    public static SimulationRun ReadStaleFromLonelyNode()
    {
        using var run = new ScriptedRun(Scenario.Usual, new(Nodes: 3));
        var (lonely, key) = (run.Nodes[0], Workload.KeyOf(Workload.LastWrite, "k"));
        run.Cluster.Kill(lonely, losesTail: false);
        lonely.Disk.Wipe();
        foreach (var other in run.Nodes[1..])
        {
            run.Cluster.World.Network.Cut(lonely.Id.Name, other.Id.Name);
            run.Cluster.World.Network.Cut("c1", other.Id.Name);
        }
        run.Start(lonely);
        run.Pass(8);
        for (var i = 0; i < 4; i++)
        {
            run.Send(new Operation(Verb.Put, key));
            run.Send(new Operation(Verb.Get, key) { AllowsStale = true });
        }
        return run.Summary(run.Check());
    }

    /// <summary>The only running node has lost its disk, and a new client allows a stale get of a linearizable key.</summary>
    public static SimulationRun ReadRegisterFromLonelyNode()
    {
        var scenario = Scenario.Usual with { HasRegisters = true };
        using var run = new ScriptedRun(scenario, new(Nodes: 3));
        var (lonely, key) = (run.Nodes[0], new Key(Workload.Registers, "k"));
        run.Put(key);
        run.Kill(run.Nodes);
        lonely.Disk.Wipe();
        run.Start(lonely);
        var newClient = Simulation.Endpoint(2, run.Cluster, scenario);
        for (var i = 0; i < 4; i++)
        {
            run.Pass(8);
            run.Await(run.Workload.SendAsync(newClient, isStrict: false, new Operation(Verb.Get, key) { AllowsStale = true }));
        }
        return run.Summary(run.Check());
    }

    /// <summary>All nodes have slow disks, and crash as soon as a command has changed a bucket.</summary>
    public static SimulationRun CrashAfterBucketChange()
    {
        using var run = new ScriptedRun(Scenario.Usual, new(Nodes: 3));
        var (admin, contact, timeout) = (run.Cluster.Admin("changer"), run.Nodes[0].Address, TimeSpan.FromSeconds(5));
        foreach (var node in run.Nodes) node.Disk.Stall = TimeSpan.FromMilliseconds(400);
        Assert.Empty(run.Await(admin.SetStaleReadsAsync(contact, "changed", true, timeout)));
        run.Kill(run.Nodes);
        run.Start(run.Nodes);
        var unaware = run.Nodes.Where(node => node.FullState.BucketTable["changed"].Stale == default);
        return run.Summary(unaware.Select(node => new Violation(Rule.OptionsHold, $"{node.Id} has lost a confirmed change")));
    }

    /// <summary>A client's only contact so far restarts before it has sent the directory.</summary>
    public static SimulationRun RestartFirstContact()
    {
        using var run = new ScriptedRun(Scenario.Usual, new(Nodes: 3));
        var (world, contact) = (run.Cluster.World, run.Nodes[0]);
        var client = run.Cluster.Client("late", resendsPuts: false);
        foreach (var other in run.Nodes[1..]) world.Network.Cut("late", other.Id.Name);
        // A node that has just restarted lets ClusterClient connect, but sends no directory.
        run.Cluster.Kill(contact, losesTail: false);
        foreach (var other in run.Nodes[1..]) world.Network.Cut(contact.Id.Name, other.Id.Name);
        run.Cluster.Start(contact);
        run.Pass(1);
        run.Cluster.Kill(contact, losesTail: false);
        world.Network.Heal();
        run.Cluster.Start(contact);
        run.Pass(5);
        var read = run.Await(DynamoResult.OfAsync(client.GetAsync("key")));
        return run.Summary(read.IsDone ? [] : [new(Rule.Available, "a get fails although all nodes are up")]);
    }

    /// <summary>With N = W = 2, the only started primary of some partitions loses its disk. Fallbacks have the writes.</summary>
    public static SimulationRun LoseDiskBesideLateFounder()
    {
        var world = new SimWorld(1);
        var shape = new Shape(Nodes: 4, Spares: 0, Partitions: 16, BucketOptions.Default with { Quorum = new(2, 1, 2) });
        using var cluster = new SimCluster(world, new() { HasLateFounder = true, Shape = shape });
        cluster.AwaitFounding();
        foreach (var node in cluster.Members.ToArray())
        {
            cluster.Kill(node, losesTail: false);
            node.Disk.Wipe();
            cluster.Start(node);
            world.RunFor(TimeSpan.FromSeconds(15));
        }
        return JudgeLosses(cluster);
    }

    /// <summary>Two nodes that wait to join miss several roll calls, and their join is committed as soon as they are back.</summary>
    public static SimulationRun JoinAfterMissedRollCalls()
    {
        using var run = new ScriptedRun(Scenario.Usual, OneNode with { Grace = TimeSpan.FromSeconds(4) });
        var (member, spares) = (run.Nodes[0], run.Nodes[1..]);
        var (admin, timeout) = (run.Cluster.Admin("joiner"), TimeSpan.FromSeconds(5));
        run.Start(spares);
        foreach (var spare in spares) run.Cluster.World.Network.Cut(member.Id.Name, spare.Id.Name);
        run.Workload.Quorums[Workload.Plain] = new(3, 1, 1);
        var put = run.Send(new Operation(Verb.Put, new Key(Workload.Plain, "k")))[0];
        run.Send(new Operation(Verb.Delete, put.Key) { Basis = put, Saw = [put.Number] });
        Assert.True(run.Cluster.World.RunUntil(() => run.Cluster.Reaps > 0, TimeSpan.FromMinutes(1)));
        foreach (var spare in spares) run.Cluster.Finish(admin.StageAsync(member.Address, spare.Id, ChangeKind.Join, null, timeout));
        var plan = run.Await(admin.PlanAsync(member.Address, timeout));
        run.Cluster.Finish(admin.CommitWhenPossibleAsync(member.Address, plan, timeout));
        run.Cluster.World.Network.Heal();
        run.Pass(40);
        Assert.Equal(3, run.Cluster.State.Ring.Serving.Nodes.Count);
        var replaced = member.FullState.Entries.All(EntryTag.StoreReplaced)
            .Select(flag => new Violation(Rule.TrueLosses, $"the first store of {flag.Name} counts as a replacement"));
        return run.Summary(replaced.Concat(run.Stores.ReportedLosses()));
    }

    /// <summary>A put with PW = 1 is on one primary and in hints for two full ones. That primary then loses its disk.</summary>
    public static SimulationRun RefillBesideHints()
    {
        using var run = new ScriptedRun(Scenario.Usual, new(Nodes: 5));
        var key = new Key(Workload.Plain, "k");
        var primaries = run.Cluster.PrimariesOf(key.Stored);
        run.Workload.Quorums[Workload.Plain] = new QuorumRules(3, 3, 2) { PR = 3, PW = 1 };
        foreach (var node in primaries[1..]) node.Disk.Room = DiskRoom.DeletesOnly;
        run.Put(key);
        run.Kill(primaries[0]);
        primaries[0].Disk.Wipe();
        run.Start(primaries[0]);
        Assert.True(run.Cluster.World.RunUntil(() => primaries[0].Engine!.Gaps.IsEmpty, TimeSpan.FromMinutes(1)));
        run.Send(new Operation(Verb.Get, key));
        return run.Summary(run.Check());
    }

    public static SimulationRun ReadWhileOneNodeGrows() => WhileOneNodeGrows(ReadFromNewNodes);

    /// <summary>The only node with the data crashes, and the new nodes are asked for its keys.</summary>
    public static IEnumerable<Violation> ReadFromNewNodes(ScriptedRun run)
    {
        run.Kill(run.Nodes[0]);
        foreach (var key in run.Workload.History.Keys.ToArray())
            run.Await(run.Workload.SendAsync(run.Workload.Endpoints[0], isStrict: true, new Operation(Verb.Get, key)));
        run.Send(new Operation(Verb.List, new Key(Workload.Plain, "")) { SpansBuckets = true });
        return run.Check();
    }

    /// <summary>The only node with the data asks whether it may stop, and crashes.</summary>
    public static SimulationRun BackUpWhileOneNodeGrows() => WhileOneNodeGrows(run =>
    {
        var probe = new StopProbe(run.Cluster, run.Workload, new Random(1));
        run.Cluster.Finish(probe.AskAsync(run.Nodes[0]));
        run.Kill(run.Nodes[0]);
        var backups = new BackupOperator(run.Cluster, run.Workload, new Random(1));
        run.Await(backups.TryBackUpAsync(run.Nodes));
        return probe.Violations.Concat(backups.CheckContents());
    });

    /// <summary>With N = 3, two nodes join in one plan. The move stalls once the first partitions have moved.</summary>
    public static ScriptedRun BeginGrowth(ScriptedRun run)
    {
        var (world, workload) = (run.Cluster.World, run.Workload);
        world.Arrived += new RingWatcher(run.Cluster, workload.History).Saw;
        var quorum = workload.Quorums[Workload.Plain];
        workload.Quorums[Workload.Plain] = quorum with { R = 1, W = 1 };
        for (var i = 0; i < 48; i++)
            Assert.True(run.Send(new Operation(Verb.Put, workload.FreshKey(Workload.Plain)) { Padding = 8000 })[0].IsOk);
        workload.Quorums[Workload.Plain] = quorum;
        run.Start(run.Nodes[1..]);
        run.Commit(run.Nodes[0], ChangeKind.Join, run.Nodes[1..]);
        Assert.True(world.RunUntil(() => run.Cluster.State.Ring.Serving.Nodes.Count > 1, TimeSpan.FromMinutes(1)));
        world.StallsRepair = true;
        run.Pass(2);
        Assert.False(run.Cluster.State.Ring.IsSettled, "the script no longer reaches its case");
        return run;
    }

    private static SimulationRun JudgeLosses(SimCluster cluster)
    {
        var history = new History(cluster.Shape.Buckets, () => cluster.World.Now.TotalSeconds);
        return Simulation.Summary(cluster.World, history, new Convergence(cluster, history, reaps: false).ReportedLosses());
    }

    private static SimulationRun WhileOneNodeGrows(Func<ScriptedRun, IEnumerable<Violation>> act)
    {
        using var run = new ScriptedRun(Scenario.Usual, OneNode);
        return run.Summary(act(BeginGrowth(run)));
    }
}
