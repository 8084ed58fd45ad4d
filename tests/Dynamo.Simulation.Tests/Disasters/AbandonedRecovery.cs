using Dynamo.Backup;
using Dynamo.Backup.Tests;
using Dynamo.Client;
using Dynamo.Client.Admin;
using Dynamo.Core.Ring;
using Dynamo.Core.Tombstones;
using Dynamo.Simulation.Tests.World;
using Dynamo.Tests.Checker;

namespace Dynamo.Simulation.Tests.Disasters;

/// <summary>
/// An operator recovers a settled cluster as a stopgap, and then gives that up and puts all volumes back. The disks of
/// the stopgap stay on the shelf, and some of them stray into the running cluster later.
/// </summary>
internal sealed class AbandonedRecovery(SimCluster cluster, string name = "stopgap")
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);
    private readonly DynamoAdmin _admin = cluster.Admin($"{name}-admin");
    private readonly DynamoClient _client = cluster.Client($"{name}-app", resendsPuts: false);
    private readonly SimNode[] _members =
        [.. cluster.Members.Where(node => cluster.State.RingMembers.Contains(node.Id))];
    private readonly Dictionary<SimNode, long> _setAside =
        cluster.Members.ToDictionary(node => node, node => node.Engine!.SetAside);
    private readonly Dictionary<SimNode, Action> _stopgapDisks = [];
    private readonly Dictionary<SimNode, Action> _detachedVolumes = [];
    private long _stopgapFounding;

    /// <summary>The members of the ring.</summary>
    public SimNode[] Members => _members;

    /// <summary>The largest number of members that is less than half.</summary>
    public int MaxStrays => (_members.Length - 1) / 2;

    /// <summary>A course for the mutation tests.</summary>
    public static IEnumerable<Violation> StrayIntoRunningCluster(ScriptedRun run)
    {
        var abandoned = new AbandonedRecovery(run.Cluster);
        abandoned.Serve(until: () => StampOf(run.Nodes[0]).Call > 0);
        abandoned.Run(restores: false);
        abandoned.Stray(run.Nodes[2]);
        run.Pass(8);
        return abandoned.Judge();
    }

    /// <summary>One incident of a random run, which ends with the cure that status names.</summary>
    /// <param name="work">Runs while the strays are attached.</param>
    public IReadOnlyList<Violation> RunIncident(Random random, bool restores, Action work)
    {
        Run(restores);
        SimNode[] shuffled = [.. _members];
        random.Shuffle(shuffled);
        var strays = shuffled[..random.Next(1, MaxStrays + 1)];
        Stray(strays);
        Wait(6);
        work();
        var restarted = Array.FindAll(shuffled[strays.Length..], _ => random.Next(2) == 0);
        cluster.SwapDisks(restarted, _ => { });
        Wait(random.Next(4, 16));
        var found = Judge();
        PutVolumesBack();
        return found;
    }

    /// <param name="restores">The stopgap is a restore into empty nodes. Otherwise it is a start from copies.</param>
    /// <param name="isYoung">The stopgap is given up before its third roll call.</param>
    public void Run(bool restores, bool isYoung = false)
    {
        using var target = new MemoryTarget();
        var (contact, founding) = (_members[0].Address, StampOf(_members[0]).Founding);
        var command = new ClusterBackup(_admin, contact, target, Timeout, isPartial: true, null, default);
        var backup = restores ? cluster.Run(command.RunAsync(), DisasterSite.Limit) : null;
        var volumes = new Dictionary<SimNode, Action>();
        // Roll calls also wait for a node whose join was staged.
        SimNode[] all = [.. cluster.Members];
        cluster.SwapDisks(all, node =>
        {
            volumes[node] = node.Disk.Copy(isMarked: false);
            (restores ? node.Disk.Wipe : node.Disk.Copy(isMarked: true))();
        });
        Wait(8);
        if (backup is not null)
        {
            var restore =
                new ClusterRestore(_admin, contact, target, Timeout, merges: true, null, default) { Random = new(1) };
            cluster.Finish(restore.RunAsync(backup.Name));
        }
        var minCall = isYoung ? 1 : RollStamp.MaxLag + 1;
        Serve(until: () => _members.Select(StampOf).All(stamp => stamp.Call >= minCall && stamp.Founding > founding));
        _stopgapFounding = StampOf(_members[0]).Founding;
        cluster.SwapDisks(all, node =>
        {
            _stopgapDisks[node] = node.Disk.Copy(isMarked: false);
            volumes[node]();
        });
        Wait(6);
    }

    /// <summary>Starts the nodes on their disks of the stopgap.</summary>
    public void Stray(params SimNode[] nodes) => cluster.SwapDisks(nodes, node =>
    {
        _detachedVolumes[node] = node.Disk.Copy(isMarked: false);
        _stopgapDisks[node]();
        cluster.World.HasStrayDisks = true;
        cluster.World.Note($"disk of {node.Id}: from the stopgap");
    });

    /// <summary>A member loses its disk, and reaches only the strays until the network is healed.</summary>
    public void StartEmptyBesideStrays(SimNode node)
    {
        foreach (var other in _members.Except(_detachedVolumes.Keys).Where(other => other != node))
            cluster.World.Network.Cut(node.Id.Name, other.Id.Name);
        // Its cure is another start without a disk.
        _detachedVolumes[node] = node.Disk.Wipe;
        cluster.StartEmpty(node);
        Assert.True(cluster.World.RunUntil(() => StampOf(node).Founding == _stopgapFounding, DisasterSite.Limit));
    }

    public void PutVolumesBack()
    {
        cluster.SwapDisks([.. _detachedVolumes.Keys], node => _detachedVolumes[node]());
        _detachedVolumes.Clear();
    }

    /// <summary>The other members have kept their history, and one of them says how to end the dispute.</summary>
    public IReadOnlyList<Violation> Judge()
    {
        var (ledger, live) =
            (new DisasterLedger(cluster.World.Tally), _members.Except(_detachedVolumes.Keys).ToArray());
        foreach (var node in live)
        {
            var isKept = StampOf(node).Founding != _stopgapFounding && node.Engine!.SetAside <= _setAside[node];
            ledger.Demand(
                Rule.RecoveryHolds, isKept, $"a disk of an abandoned recovery made {node.Id} set its records aside");
        }
        var namesCure = live.SelectMany(WarningsOf).Any(DisasterOperator.IsDispute);
        ledger.Demand(Rule.RecoveryHolds, namesCure, "status does not name the disk of an abandoned recovery");
        return ledger.Violations;
    }

    public IReadOnlyList<string> WarningsOf(SimNode node) =>
        cluster.Run(_admin.TryStatusAsync(node.Address, Timeout), DisasterSite.Limit)?.Warnings ?? [];

    public bool IsOutvoted(SimNode node) =>
        WarningsOf(node).Any(warning => warning.Contains("serves no requests", StringComparison.Ordinal));

    public IEnumerable<NodeId> UnreachableFrom(SimNode node) =>
        cluster.Run(_admin.StatusAsync(node.Address, Timeout), DisasterSite.Limit).Unreachable;

    private static RollStamp StampOf(SimNode node) => new RollCalls(node.FullState).Stamp;

    // Deletes keep the roll calls going, and a possible loss would stop them.
    private void Serve(Func<bool> until)
    {
        for (var second = 0; !until(); second++, Wait(1))
        {
            Assert.True(second < DisasterSite.Limit.TotalSeconds,
                $"seed {cluster.World.Seed}: the stopgap makes no roll calls");
            cluster.Finish(DynamoResult.OfAsync(PutAndDeleteAsync($"{name}{second}")));
            foreach (var node in _members.Where(node => WarningsOf(node).Any(DisasterLedger.ReportsLoss)))
            {
                var member = cluster.Run(_admin.ClusterAsync(node.Address, Timeout), Timeout).Find(node.Id)!;
                cluster.Finish(_admin.AcceptLossesAsync(member, Timeout));
            }
        }
    }

    private async Task<PutResult> PutAndDeleteAsync(string key)
    {
        var put = await _client.PutAsync(key, new byte[1], DynamoContext.None);
        return await _client.DeleteAsync(key, put.Context);
    }

    private void Wait(double seconds) => cluster.World.RunFor(TimeSpan.FromSeconds(seconds));
}
