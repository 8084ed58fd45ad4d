using Dynamo.Backup;
using Dynamo.Backup.Tests;
using Dynamo.Core.Membership;
using Dynamo.Simulation.Tests.World;
using Dynamo.Tests.Checker;

namespace Dynamo.Simulation.Tests.Disasters;

/// <summary>A cluster that has changed its ring, made a backup, taken more writes, and started again without its disks.</summary>
internal sealed class RestoredCluster
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);
    private readonly MemoryTarget _target = new();
    private readonly Dictionary<SimNode, Action> _volumes;
    private readonly string _backup;

    public RestoredCluster(SimCluster cluster)
    {
        Site = new(cluster);
        Operator = new(Site);
        Site.Work(4);
        cluster.Finish(Operator.Admin.SplitAsync(Contact, Timeout));
        var plan = cluster.Run(Operator.Admin.PlanAsync(Contact, Timeout), DisasterSite.Limit);
        cluster.Finish(Operator.Admin.CommitAsync(Contact, plan, Timeout));
        Site.Settle();
        var backup = new ClusterBackup(Operator.Admin, Contact, _target, Timeout, isPartial: false, null, default);
        _backup = cluster.Run(backup.RunAsync(), DisasterSite.Limit).Name;
        var backedUp = Site.Ledger.Keys.Count;
        Site.Work(4);
        LaterWrites = [.. Site.Ledger.Keys.Skip(backedUp)];
        // The restore brings back the keys that were deleted since the backup.
        Site.AllowRevivals();
        _volumes = cluster.Members.ToDictionary(node => node, node => node.Disk.Copy(isMarked: false));
        cluster.StartEmpty([.. _volumes.Keys]);
        cluster.Init();
        Site.Wait(4);
    }

    public DisasterSite Site { get; }

    public DisasterOperator Operator { get; }

    /// <summary>The keys that only the original volumes have.</summary>
    public LedgerKey[] LaterWrites { get; }

    private NodeAddress Contact => Site.Cluster.Nodes[1].Address;

    public Task<RestoreReport> StartRestore(bool merges) =>
        new ClusterRestore(Operator.Admin, Contact, _target, Timeout, merges, null, default) { Random = new(1) }.RunAsync(_backup);

    public void StartOnVolume(SimNode node)
    {
        Site.Cluster.Kill(node, losesTail: false);
        _volumes[node]();
        Site.Cluster.World.HasStrayDisks = true;
        Site.Cluster.Start(node);
    }

    public void StartOnMarkedVolume(SimNode node)
    {
        Site.Cluster.Kill(node, losesTail: false);
        _volumes[node]();
        node.Disk.Copy(isMarked: true)();
        Site.Cluster.Start(node);
        Site.Wait(12);
    }

    /// <summary>The volume is marked as a copy, so that the restored cluster takes it.</summary>
    public void PutVolumeBack(SimNode node)
    {
        var cluster = Site.Cluster;
        var ring = cluster.Members.First(other => other != node).State.Ring;
        StartOnMarkedVolume(node);
        Site.Ledger.Demand(
            Rule.RecoveryHolds, cluster.Members.All(member => member.State.Ring.To.HasOwnersOf(ring.To)),
            $"the original disk of {node.Id} gave the restored cluster its ring");
        Site.Settle();
    }
}
