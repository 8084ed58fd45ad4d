using Dynamo.Core.Membership;
using Dynamo.Core.Storage;
using Dynamo.Simulation.Tests.World;
using Dynamo.Tests.Checker;

namespace Dynamo.Simulation.Tests.Mutations;

/// <summary>Scripts in which joining nodes serve their partitions before the founders have heard of that.</summary>
internal static class MoveCourses
{
    // Neither hints nor anti-entropy may bring a write to the replicas that have missed it.
    private const string NoRepair = "dynamo { hints.max = 0, anti-entropy.interval = 60s }\n";
    private static readonly Key[] Keys = [.. Enumerable.Range(0, 32).Select(i => new Key(Workload.Plain, $"k{i}"))];

    public static SimOptions OptionsOf(int founders, int joiners) => new(founders, joiners, Overrides: NoRepair);

    /// <summary>The joiner and one founder take writes, and that founder loses its disk.</summary>
    public static IEnumerable<Violation> LoseDiskBesideJoiner(ScriptedRun run)
    {
        var (founders, joiner) = (run.Nodes[..3], run.Nodes[3]);
        JoinUnheard(run, founders, [joiner]);
        foreach (var node in founders[1..]) node.Disk.Room = DiskRoom.DeletesOnly;
        Assert.Contains(SendThrough(run, client: 2, [joiner], Verb.Put), put => put.IsOk);
        run.Pass(6);
        foreach (var node in founders[1..]) node.Disk.Room = DiskRoom.Enough;
        run.Cluster.Kill(founders[0], losesTail: false);
        founders[0].Disk.Wipe();
        run.Start(founders[0]);
        Assert.True(run.Cluster.World.RunUntil(() => founders[0].Engine!.Gaps.IsEmpty, TimeSpan.FromMinutes(1)));
        run.Kill(joiner);
        Assert.Contains(SendThrough(run, client: 3, founders, Verb.Get), get => get.IsOk);
        return run.Check();
    }

    /// <summary>A founder commits a removal, and takes writes under it. The joiners serve reads under the overtaken plan.</summary>
    /// <remarks>The removed node is dead before the writes, so the history needs no excuse for it.</remarks>
    public static IEnumerable<Violation> RemoveNodeDuringJoin(ScriptedRun run)
    {
        var (founders, joiners, removed) = (run.Nodes[..3], run.Nodes[3..], run.Nodes[^1]);
        JoinUnheard(run, founders, joiners);
        run.Kill(removed);
        run.Cluster.World.StallsGossip = true;
        run.Cluster.World.StallsRepair = true;
        run.Commit(founders[0], ChangeKind.ForceRemove, removed);
        founders[2].Disk.Room = DiskRoom.DeletesOnly;
        Assert.Contains(SendThrough(run, client: 2, founders[..1], Verb.Put), put => put.IsOk);
        run.Kill(founders[..2]);
        founders[2].Disk.Room = DiskRoom.Enough;
        Assert.Contains(SendThrough(run, client: 3, joiners[..^1], Verb.Get), get => get.IsOk);
        return run.Check();
    }

    /// <summary>Starts the joins, and lets the joiners receive all partitions while the founders hear no report.</summary>
    private static void JoinUnheard(ScriptedRun run, SimNode[] founders, SimNode[] joiners)
    {
        var world = run.Cluster.World;
        world.Arrived += new RingWatcher(run.Cluster, run.Workload.History).Saw;
        run.Put(Keys);
        run.Start(joiners);
        world.StallsRepair = true;
        run.Commit(founders[0], ChangeKind.Join, joiners);
        run.Pass(8);
        world.StalledGossip.UnionWith(from joiner in joiners from founder in founders select (joiner.Id.Name, founder.Id.Name));
        world.StallsRepair = false;
        Assert.True(world.RunUntil(() => joiners.All(node => node.State.Ring.IsSettled), TimeSpan.FromMinutes(2)));
        Assert.DoesNotContain(founders, node => node.State.Ring.IsSettled);
    }

    /// <summary>Sends a strict request for each key, from a new client that reaches only the given nodes.</summary>
    private static Operation[] SendThrough(ScriptedRun run, int client, SimNode[] nodes, Verb verb)
    {
        var endpoint = Simulation.Endpoint(client, run.Cluster, Scenario.Usual);
        foreach (var other in run.Nodes.Except(nodes)) run.Cluster.World.Network.Cut($"c{client}", other.Id.Name);
        run.Pass(5);
        return [.. Keys.Select(key => run.Await(run.Workload.SendAsync(endpoint, isStrict: true, new Operation(verb, key))))];
    }
}
