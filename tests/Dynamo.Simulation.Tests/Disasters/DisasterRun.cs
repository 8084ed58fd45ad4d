using Dynamo.Simulation.Tests.World;
using Dynamo.Tests.Checker;

namespace Dynamo.Simulation.Tests.Disasters;

/// <summary>
/// Detaches, rolls back, copies and returns any number of stores in any order. After each incident, the
/// <see cref="DisasterOperator"/> puts the cluster in order.
/// </summary>
internal sealed partial class DisasterRun(DisasterSite site)
{
    private const int Incidents = 4;
    private readonly SimCluster _cluster = site.Cluster;
    private readonly Random _random = site.Cluster.Stream("disasters");
    private readonly DisasterOperator _operator = new(site);

    // Snapshots and detached volumes, oldest first.
    private readonly List<Disk> _shelf = [];

    // The disks that the current incident has attached.
    private readonly List<Attachment> _attached = [];

    // Most nodes have run on empty or unmarked old disks since the last recovery, so the history may have forked unseen.
    private bool _mayHaveForked;

    // The volumes that the last incident has replaced by marked copies.
    private List<Disk> _originals = [];

    private enum Swap { Empty, Unmarked, Marked }

    public static SimulationRun Run(int seed, Scenario scenario)
    {
        var world = new SimWorld(seed, scenario.KeepsLog) { Mutation = scenario.Wire, HasStrayDisks = true };
        var shape = world.Stream("shape");
        var options = DisasterSite.OptionsOf(shape.Next(3, 6), shape.Next(3) == 0, scenario.Storage);
        var (full, hasOneFounder) = (options.Shape, world.Stream("founders").Next(4) == 0);
        if (hasOneFounder)
            options = options with { Shape = full with { Nodes = 1, Spares = full.Nodes - 1 + full.Spares } };
        using var cluster = new SimCluster(world, options);
        if (hasOneFounder) Grow(cluster, full.Nodes);
        var site = DisasterSite.Open(cluster);
        var run = new DisasterRun(site);
        bool HasFailed() => site.Ledger.Violations.Any(found => found.Rule == (scenario.Sought ?? found.Rule));
        if (world.Stream("stopgap") is var stopgap && stopgap.Next(4) == 0) run.MeetTwin(stopgap);
        var forks = world.Stream("fork").Next(3) == 0;
        var strangers = world.Stream("strangers");
        if (strangers.Next(2) == 0) run.MeetSettingsOfTwin(strangers);
        if (strangers.Next(3) == 0) run.RefillBesideStranger(strangers);
        // A fork needs all spares.
        if (strangers.Next(3) == 0 && !forks) run.ChangeRingBesideStranger(strangers);
        if (forks) run.RecoverAcrossRingChanges(HasFailed);
        else for (var i = 1; i <= Incidents && !HasFailed(); i++) run.Incident(isLast: i == Incidents);
        var faults = site.Ledger.Violations.DistinctBy(violation => violation.Rule);
        return Simulation.Summary(world, new History(cluster.Shape.Buckets, () => 0), faults) with
        {
            Acked = site.Ledger.Keys.Count,
            EarlyReaps = cluster.Reaps,
        };
    }

    /// <summary>A scripted incident: one node is rolled back past some reaped deletes, and another loses its disk.</summary>
    public IReadOnlyList<Violation> RollBackBesideLostDisk()
    {
        SimNode[] struck = [.. _cluster.Members.Take(2)];
        site.Work(16);
        var snapshot = DiskOf(struck[0], isVolume: false);
        site.DeleteAll();
        _cluster.World.RunUntil(() => _cluster.Members.All(node => node.Engine!.Tombstones == 0), DisasterSite.Limit);
        Strike(struck, node => node == snapshot.Node ? Swap.Unmarked : Swap.Empty, _ => snapshot);
        Judge(retires: false);
        return site.Ledger.Violations;
    }

    /// <summary>A scripted incident: all nodes but one lose their disks, and some keys with them.</summary>
    public IReadOnlyList<Violation> LoseAllButOneDisk()
    {
        site.Work(12);
        Strike([.. _cluster.Members.Skip(1)], _ => Swap.Empty, node => DiskOf(node, isVolume: false));
        Judge(retires: false);
        return site.Ledger.Violations;
    }

    private static void Grow(SimCluster cluster, int nodes)
    {
        var founder = new FounderOperator(cluster);
        cluster.World.RunUntil(() => !founder.Node.State.Ring.To.IsNone, DisasterSite.Limit);
        founder.GrowTo(nodes);
    }

    private void MeetTwin(Random random)
    {
        site.Work(random.Next(2, 8));
        site.Settle();
        foreach (var found in new TwinCluster(_cluster).RunIncident(random, fromCopies: random.Next(2) == 0, () => site.Work(4)))
            site.Ledger.Demand(found.Rule, holds: false, found.Text);
        Judge(retires: false);
    }

    private void Incident(bool isLast)
    {
        SimNode[] all = [.. _cluster.Members];
        site.Work(2);
        _shelf.AddRange(all.Select(node => DiskOf(node, isVolume: false)));
        site.Work(_random.Next(1, 14));
        _attached.Clear();
        _random.Shuffle(all);
        (var originals, _originals) = (_originals, []);
        switch (_random.Next(6))
        {
            case < 4 when originals is [var original, ..]: Strike([original.Node], _ => MarkedOrNot(), _ => original); break;
            case 0: BootWithoutVolumes(all[.._random.Next(2, all.Length + 1)]); break;
            case 1: Recover(all); break;
            case 2 or 3: Strike(all[..1], _ => MarkedOrNot()); break;
            default:
                for (var strikes = _random.Next(1, 4); strikes > 0; strikes--, _random.Shuffle(all))
                    Strike(all[.._random.Next(1, all.Length + 1)], _ => (Swap)_random.Next(3));
                break;
        }
        Judge(retires: isLast && all.Length > 3);
    }

    private void Judge(bool retires)
    {
        site.Wait(4);
        _operator.Unite();
        site.Settle(whenStuck: () => _operator.Unite());
        GrantExcuses();
        JudgeBystanders();
        _operator.Visit(retires);
    }

    private Swap MarkedOrNot() => _random.Next(3) == 0 ? Swap.Marked : Swap.Unmarked;

    private void Recover(SimNode[] nodes)
    {
        Strike(nodes, _ => Swap.Marked, _random.Next(3) == 0 ? null : node => _shelf.First(disk => disk.Node == node));
        _originals = _shelf[^nodes.Length..];
    }

    private void BootWithoutVolumes(SimNode[] nodes)
    {
        Strike(nodes, _ => Swap.Empty);
        var volumes = _shelf[^nodes.Length..];
        foreach (var volume in volumes.Take(_random.Next(1, nodes.Length + 2)))
            Strike([volume.Node], _ => Swap.Unmarked, _ => volume);
    }

    private void Strike(SimNode[] nodes, Func<SimNode, Swap> swapOf, Func<SimNode, Disk>? diskOf = null)
    {
        // A node that is cut off makes writes with only W copies, and meets the new disks late.
        if (_random.Next(3) == 0)
        {
            var lonely = _random.GetItems<SimNode>([.. _cluster.Members], 1)[0];
            foreach (var other in _cluster.Members) _cluster.World.Network.Cut(lonely.Id.Name, other.Id.Name);
            site.Work(2);
        }
        foreach (var node in nodes) _cluster.Kill(node, losesTail: false);
        foreach (var node in nodes) Attach(node, swapOf(node), (diskOf ?? Draw)(node));
        foreach (var node in nodes)
        {
            _cluster.Start(node);
            site.Wait(_random.Next(2) * _random.NextDouble());
        }
        if (_random.Next(2) == 0) _operator.InitIfAllWait();
        site.Work(_random.Next(3) == 0 ? _random.Next(14) : _random.Next(4));
        _cluster.World.Network.Heal();
    }

    // Half of the draws take the node's last volume, as after a repair of its machine.
    private Disk Draw(SimNode node) =>
        _shelf.FindLast(disk => disk.Node == node && disk.IsVolume) is { } last && _random.Next(2) == 0
            ? last : _random.GetItems<Disk>([.. _shelf.Where(disk => disk.Node == node)], 1)[0];

    private void Attach(SimNode node, Swap swap, Disk disk)
    {
        _shelf.Add(DiskOf(node, isVolume: true));
        LedgerKey[] deleted = [.. site.Ledger.Keys.Where(entry => entry.IsDeleteAcknowledged is not null)];
        _attached.Add(new(node, swap == Swap.Empty ? null : disk, swap == Swap.Marked)
        {
            OldValues = swap == Swap.Empty ? [] : [.. deleted.Where(disk.Values.Contains)],
            LostDeletes = [.. deleted.Where(entry => site.HoldsDelete(node, entry.Key))],
        });
        (swap == Swap.Empty ? node.Disk.Wipe : swap == Swap.Marked ? disk.AttachMarked : disk.Attach)();
        _cluster.World.Note($"disk of {node.Id}: {swap}{(swap == Swap.Empty ? "" : $" from {disk.TakenAt}")}");
    }

    private Disk DiskOf(SimNode node, bool isVolume) => new(
        node, _cluster.World.Now, isVolume, node.Disk.Copy(isMarked: false), node.Disk.Copy(isMarked: true))
    {
        Values = [.. site.Ledger.Keys.Where(entry => site.Serves(node, entry.Key))],
        Founding = node.State.Header.FoundingId,
        IsTrusted = node.Engine!.GetMeta("roll-calls") is { } log && new Core.Wire.ByteReader(log) is var from
            && Core.Tombstones.AnswerLog.Read(ref from).IsTrusted,
    };

    private void GrantExcuses()
    {
        var (members, isSingle) = (_cluster.Members.Count(), _attached.Count == 1);
        var isRecovery =
            _attached.Count == members && _attached.DistinctBy(disk => disk.Node).Count(disk => disk.IsMarked) == members;
        var isUnseen = !isSingle && (_attached.Exists(disk => disk is { Disk: not null, IsMarked: false })
            || _attached.Where(disk => disk.Disk is null).DistinctBy(disk => disk.Node).Count() == members);
        var hadForked = _mayHaveForked;
        _mayHaveForked = !isRecovery && (_mayHaveForked || isUnseen);
        // A key that an attached disk has set aside needs no excuse: the cluster has met both histories.
        foreach (var key in isUnseen ? site.Look() : []) key.Entry.IsLostUnseen |= key.Holders is [];
        var hasFoundings =
            _shelf.Select(disk => disk.Founding).Append(_cluster.State.Header.FoundingId).Distinct().Count() > 1;
        var isRecognisable = !hadForked && !hasFoundings;
        site.AllowRevivals(entry => HasLostDelete(entry) || _attached.Exists(disk => disk.OldValues.Contains(entry)
            && (disk.IsMarked || disk.Disk!.IsTrusted || !isRecognisable)));
    }

    // W of the disks that held the delete were detached in this incident.
    private bool HasLostDelete(LedgerKey entry) =>
        _attached.Where(disk => disk.LostDeletes.Contains(entry)).DistinctBy(disk => disk.Node).Count()
        >= _cluster.Shape.Buckets.GetValueOrDefault(entry.Key.Bucket, _cluster.Shape.Default).Quorum.W;

    private void JudgeBystanders()
    {
        if (_attached is not [var only]) return;
        foreach (var node in _cluster.Members.Where(node => node != only.Node))
        {
            site.Ledger.Demand(
                Rule.RecoveryHolds, node.Engine!.SetAside == 0,
                $"one disk of {only.Node.Id} made {node.Id} set its records aside",
                Excuse.UnseenRollback, _mayHaveForked && !only.IsMarked);
        }
    }

    /// <param name="Disk">Null: an empty one.</param>
    private sealed record Attachment(SimNode Node, Disk? Disk, bool IsMarked)
    {
        /// <summary>The keys that had been deleted, and whose values the disk still has.</summary>
        public required HashSet<LedgerKey> OldValues { get; init; }

        /// <summary>The deletes that the detached disk held.</summary>
        public required HashSet<LedgerKey> LostDeletes { get; init; }
    }

    /// <param name="IsVolume">The disk was detached, and is no snapshot.</param>
    private sealed record Disk(SimNode Node, TimeSpan TakenAt, bool IsVolume, Action Attach, Action AttachMarked)
    {
        /// <summary>The keys whose values it has, as records or hints.</summary>
        public required HashSet<LedgerKey> Values { get; init; }

        public long Founding { get; init; }

        /// <summary>The store still carries the operator's mark of an earlier start.</summary>
        public bool IsTrusted { get; init; }
    }
}
