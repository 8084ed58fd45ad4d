using Dynamo.Core.Storage;
using Dynamo.Simulation.Tests.World;
using Dynamo.Tests.Checker;

namespace Dynamo.Simulation.Tests.Liveness;

/// <summary>Faults that follow the chaos and stay while <see cref="LivenessCheck"/> runs: dead nodes, and full or hung disks.</summary>
public sealed class LastingFaults(SimCluster cluster)
{
    /// <summary>Call right after the chaos, so that its refills and hints are still in progress.</summary>
    public static LastingFaults Strike(SimCluster cluster, Chaos chaos, Scenario scenario, Random random)
    {
        SimNode[] nodes = [.. cluster.Members.Where(node => node.Process.IsAlive)];
        random.Shuffle(nodes);
        switch (scenario.Lasting is null ? random.Next(5) : -1)
        {
            case 0 when !cluster.IsVolatile: Restart(nodes, _ => { }); break;
            case 1 when chaos.TryLose(nodes[^1].Id): Restart([nodes[^1]], disk => disk.Wipe()); break;
            case 2 when chaos.TryLose(nodes[^1].Id): nodes[^1].DamageRecord(random); break;
        }
        // The founders must still be a majority.
        var dead = nodes.Length < cluster.Shape.Nodes ? 0 : scenario.Lasting?.Dead ?? random.GetItems([0, 0, 1, 1, 1, 2], 1)[0];
        foreach (var node in nodes.Take(dead).Where(node => !cluster.IsVolatile || chaos.TryLose(node.Id)))
            cluster.Kill(node, losesTail: false);
        random.Shuffle(nodes);
        foreach (var node in nodes.Take(scenario.Lasting?.Full ?? random.GetItems([0, 0, 1, 1, 2], 1)[0]))
        {
            if (random.Next(3) == 0) node.Disk.IsFull = true;
            else node.Disk.Room = DiskRoom.DeletesOnly;
            cluster.World.Note($"{node.Id} stays full");
        }
        // Clients that reach only one node, so that a coordinator must hear from others which disks are full.
        foreach (var node in nodes[..^1].Where(_ => scenario.Lasting is { Full: > 0 }))
            foreach (var client in new[] { "c1", "c2" }) cluster.World.Network.Cut(client, node.Id.Name);
        // Each survivor must ask whether it was removed meanwhile, and no member that serves is left to tell it.
        foreach (var node in scenario.PausesSurvivors || random.Next(3) == 0 ? nodes.Where(node => node.Process.IsAlive) : [])
        {
            node.Process.Pause();
            cluster.World.At(TimeSpan.FromSeconds(4), node.Process.Resume);
        }
        return new LastingFaults(cluster);

        void Restart(SimNode[] some, Action<SimDisk> meanwhile)
        {
            foreach (var node in some) cluster.Kill(node, losesTail: false);
            foreach (var node in some) meanwhile(node.Disk);
            foreach (var node in some) cluster.Start(node);
        }
    }

    /// <summary>A disk hangs in the sync of a write that its node has spread. Another node then starts empty.</summary>
    public static LastingFaults HangDisk(SimCluster cluster, Chaos chaos, Workload workload, Random random)
    {
        var world = cluster.World;
        world.Announced = process =>
        {
            world.Announced = null;
            cluster.Nodes.Single(node => node.Process == process).Disk.IsHung = true;
            world.Note($"the disk of {process.Name} hangs");
        };
        // The nodes may need some time after the chaos until they take a write.
        for (var tries = 0; world.Announced is not null; tries++)
        {
            Assert.InRange(tries, 0, 100);
            var (verb, bucket) = random.Next(2) == 0 ? (Verb.PutIfAbsent, Workload.Registers) : (Verb.Put, Workload.Plain);
            cluster.Finish(workload.SendAsync(workload.Endpoints[0], isStrict: false, new Operation(verb, workload.FreshKey(bucket))));
            world.RunFor(TimeSpan.FromMilliseconds(300));
        }
        var emptied = random.GetItems([.. cluster.Members.Where(node => node.Process.IsAlive && !node.Disk.IsHung)], 1)[0];
        if (!chaos.TryLose(emptied.Id)) return new LastingFaults(cluster);
        cluster.Kill(emptied, losesTail: false);
        emptied.Disk.Wipe();
        cluster.Start(emptied);
        return new LastingFaults(cluster);
    }

    public void Heal()
    {
        foreach (var node in cluster.Nodes.Take(cluster.Shape.Nodes).Where(node => !node.IsGone))
        {
            (node.Disk.IsFull, node.Disk.IsHung, node.Disk.Room) = (false, false, DiskRoom.Enough);
            if (!node.Process.IsAlive) cluster.Start(node);
        }
        cluster.World.Network.Heal();
        cluster.World.Note("lasting faults healed");
    }
}
