using Dynamo.Backup;
using Dynamo.Backup.Tests;
using Dynamo.Core.Membership;
using Dynamo.Core.Tombstones;
using Dynamo.Simulation.Tests.World;
using Dynamo.Tests.Checker;

namespace Dynamo.Simulation.Tests.Disasters;

/// <summary>The manual's procedures on a cluster of three, in which no disk is of another cluster.</summary>
internal sealed class HealthyProcedures(DisasterSite site)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);
    private readonly SimCluster _cluster = site.Cluster;
    private readonly DisasterOperator _operator = new(site);
    private readonly Random _random = site.Cluster.Stream("procedures");

    private SimNode[] Founders => [.. _cluster.Nodes.Take(3)];

    private SimNode Spare => _cluster.Nodes[3];

    private NodeAddress Contact => Founders[0].Address;

    public void StartFromCopies()
    {
        Swap(Founders, Mark);
        _cluster.Init(fromCopies: true);
        Finish();
    }

    public void StartFromCopiesWithLateNode()
    {
        var late = Draw();
        Kill(late);
        Swap([.. Founders.Except([late])], Mark);
        _cluster.Init(fromCopies: true, acceptsAbsent: true);
        site.Work(12);
        Swap([late], Mark);
        Finish();
    }

    public void StartFromCopiesWithEmptyNode()
    {
        var empty = Draw();
        Swap(Founders, node => (node == empty ? node.Disk.Wipe : node.Disk.Copy())());
        _cluster.Init(fromCopies: true);
        Finish();
    }

    /// <summary>The two copies meet each other before the running member.</summary>
    public void RejoinAsCopies()
    {
        var copies = Founders[1..];
        foreach (var node in copies) _cluster.World.Network.Cut(node.Id.Name, Founders[0].Id.Name);
        Swap(copies, Mark);
        site.Wait(_random.Next(3));
        _cluster.World.Network.Heal();
        Finish();
    }

    /// <summary>The empty node meets a copy before the running member, and restarts in between.</summary>
    public void RejoinAsCopyAndEmptyNode()
    {
        var (copy, empty) = (Founders[1], Founders[2]);
        foreach (var node in Founders[1..]) _cluster.World.Network.Cut(node.Id.Name, Founders[0].Id.Name);
        Swap([copy, empty], node => (node == copy ? node.Disk.Copy() : node.Disk.Wipe)());
        site.Wait(3);
        Kill(copy);
        Swap([empty], _ => { });
        _cluster.World.Network.Heal();
        site.Wait(4);
        _cluster.Start(copy);
        Finish();
    }

    public void Restore()
    {
        var restore = Rebuild();
        restore();
        Finish();
    }

    public void RestoreTwiceWithMemberDown()
    {
        var restore = Rebuild();
        Kill(Founders[2]);
        site.Wait(8);
        restore();
        site.Work(6);
        restore();
        _cluster.Start(Founders[2]);
        Finish();
    }

    public void Join()
    {
        _cluster.Start(Spare);
        site.Wait(4);
        Commit(Spare, ChangeKind.Join);
    }

    /// <param name="isStaged">The roll calls wait for the joiner.</param>
    public void JoinAfterMissedRestore(bool isStaged)
    {
        var restore = Rebuild();
        _cluster.Start(Spare);
        site.Wait(4);
        if (isStaged) _cluster.Finish(_operator.Admin.StageAsync(Contact, Spare.Id, ChangeKind.Join, null, Timeout));
        site.Wait(4);
        Kill(Spare);
        restore();
        if (isStaged) site.Work(12);
        else AwaitThirdCall();
        Join();
    }

    public void ReplaceDisk()
    {
        var node = Draw();
        Swap([node], _ => node.Disk.Wipe());
        site.Wait(_random.NextDouble());
        Swap([node], _ => { });
    }

    public void ReplaceNode()
    {
        _cluster.Start(Spare);
        site.Wait(4);
        Commit(Founders[2], ChangeKind.Replace, Spare);
        Assert.True(_cluster.World.RunUntil(() => Founders[2].IsGone, DisasterSite.Limit));
    }

    /// <param name="grows">The cluster first gets a fourth founder.</param>
    public void ReturnVolumes(bool grows)
    {
        if (grows) Join();
        site.Settle();
        SimNode[] members = [.. _cluster.Members];
        var volumes = members.ToDictionary(node => node, node => node.Disk.Copy(isMarked: false));
        var founders = string.Join(", ", members.Select(node => node.Id));
        foreach (var node in members) node.Overrides += $"\ndynamo.cluster.founders = [{founders}]\n";
        Swap(members, node => node.Disk.Wipe());
        site.Wait(8);
        foreach (var (node, volume) in volumes)
        {
            Swap([node], _ => volume());
            site.Work(4);
            site.Settle();
        }
        _operator.AcceptLosses();
    }

    public void Rename()
    {
        Swap(Founders, node => node.Overrides += "\ndynamo.cluster { name = north, former-name = sim }\n");
        site.Wait(8);
    }

    private static void Mark(SimNode node) => node.Disk.Copy(isMarked: true)();

    /// <summary>Makes a backup, and starts all founders empty.</summary>
    /// <returns>Runs the restore.</returns>
    private Action Rebuild()
    {
        site.Settle();
        var target = new MemoryTarget();
        var command = new ClusterBackup(_operator.Admin, Contact, target, Timeout, isPartial: false, null, default);
        var backup = _cluster.Run(command.RunAsync(), DisasterSite.Limit);
        Swap(Founders, node => node.Disk.Wipe());
        _cluster.Init();
        site.Wait(4);
        return () => _cluster.Finish(
            new ClusterRestore(_operator.Admin, Contact, target, Timeout, merges: true, null, default) { Random = new(1) }
                .RunAsync(backup.Name));
    }

    private void Finish()
    {
        site.Wait(8);
        site.Settle();
        _operator.AcceptLosses();
        AwaitThirdCall();
    }

    private void AwaitThirdCall()
    {
        var end = _cluster.World.Now + DisasterSite.Limit;
        while (Founders.Any(node => new RollCalls(node.FullState).Stamp.Call <= RollStamp.MaxLag))
        {
            Assert.True(_cluster.World.Now < end, "the cluster makes no roll calls");
            site.Work(2);
        }
    }

    private void Commit(SimNode node, ChangeKind change, SimNode? by = null)
    {
        var admin = _operator.Admin;
        _cluster.Finish(admin.StageAsync(Contact, node.Id, change, by?.Id, Timeout));
        var plan = _cluster.Run(admin.PlanAsync(Contact, Timeout), DisasterSite.Limit);
        _cluster.Finish(admin.SubmitAsync(Contact, plan, Timeout));
    }

    private SimNode Draw() => Founders[_random.Next(Founders.Length)];

    private void Kill(SimNode node) => _cluster.Kill(node, losesTail: false);

    private void Swap(SimNode[] nodes, Action<SimNode> changeDisk)
    {
        foreach (var node in nodes.Where(node => node.Process.IsAlive)) Kill(node);
        foreach (var node in nodes) changeDisk(node);
        foreach (var node in nodes) _cluster.Start(node);
    }
}
