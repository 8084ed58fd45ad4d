using Akka.Actor;
using Dynamo.Core.Buckets;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Core.Tombstones;
using Dynamo.Protocol;
using Dynamo.Simulation.Tests.World;
using Dynamo.Tests.Checker;

namespace Dynamo.Simulation.Tests.Harness;

/// <summary>What strikes a node.</summary>
public enum Fault
{
    /// <summary>kill -9; everything that was acknowledged is on disk.</summary>
    Crash,

    /// <summary>The machine crashes: an unsynced tail of commits is gone.</summary>
    LostTail,

    LostDisk,

    /// <summary>A marked old copy is put in the place of the store.</summary>
    OldDisk,

    /// <summary>An orderly stop, and a start later.</summary>
    Stop,

    Pause,

    /// <summary>The link to one other node.</summary>
    Cut,

    /// <summary>The links to all other nodes.</summary>
    CutOff,

    SlowDisk,
    FullDisk,

    /// <summary>Each turn of its actors takes time, as on a starved machine.</summary>
    SlowNode,

    ClockJump,

    /// <summary>Each commit takes a little more or a little less than one of the timeouts.</summary>
    StalledDisk,

    /// <summary>Other requests fill the coordinator, so that it sheds about half of the workload's.</summary>
    Overload,

    /// <summary>kill -9 of every process at once.</summary>
    CrashOfAll,

    /// <summary>The disk is down to its reserve: the store refuses new values, and still commits everything else.</summary>
    NoRoom,

    /// <summary>One record cannot be read, and the store drops it.</summary>
    BadBlock,
}

/// <summary>Faults at random times, one by one or several at once, besides late and stalled frames, broken connections, and clocks that are off from the start.</summary>
public sealed class Chaos
{
    /// <summary>dynamo.limits.in-flight</summary>
    public const int MaxInFlight = 32;
    public const string WanCut = "WanCut";
    public const string SlowWan = "SlowWan";
    public const string SiteLoss = "SiteLoss";

    private const string Refill = "Refill";
    private static readonly LinkFaults Bad =
        new(TimeSpan.FromMicroseconds(50), TimeSpan.FromMilliseconds(40), Stalls: 0.02, Breaks: 0.002, Backpressure: 0.1);
    private static readonly TimeSpan AimLimit = TimeSpan.FromSeconds(3);

    // Long enough for a message on a good network.
    private static readonly TimeSpan SpreadTime = TimeSpan.FromMilliseconds(20);

    // Of a replica, a client's attempt, a request and readmission.
    private static readonly int[] TimeoutsMs = [500, 500, 1000, 1000, 2000, 3000, 4000];
    private readonly History _history;
    private readonly List<Period> _cuts = [];
    private readonly HashSet<SimProcess> _overloaded = [];
    private readonly SimCluster _cluster;
    private readonly Random _strikes;
    private readonly Random _stalls;
    private readonly Random _calms;
    private readonly Random _floods;
    private readonly Scenario _scenario;
    private readonly LossBudget _losses;

    // New for each strike: its draws depend on the cluster's state, and must not shift the later strikes.
    private Random _random;
    private bool _isOver;

    public Chaos(SimCluster cluster, Random random, Scenario scenario, History history)
    {
        _history = history;
        _cluster = cluster;
        (_random, _strikes) = (new Random(random.Next()), cluster.Stream("strikes"));
        (_stalls, _calms, _floods) = (cluster.Stream("stalls"), cluster.Stream("calms"), cluster.Stream("floods"));
        _scenario = scenario;
        _losses = new LossBudget(cluster, history);
        Meetings = new Meetings(cluster);
        cluster.World.Arrived += Meetings.Saw;
        cluster.World.Arrived += Flood;
    }

    /// <summary>The columns of the coverage table.</summary>
    public static IReadOnlyList<string> FaultNames =>
        [.. Enum.GetNames<Fault>(), Refill, Liveness.RollingRestart.Name, BucketOperator.ChangeOfN, History.RingChange,
            WanCut, SlowWan, SiteLoss];

    /// <summary>No new faults for some seconds, so that work which needs every node gets done.</summary>
    public bool IsCalm { get; private set; }

    /// <summary>What the faults met.</summary>
    public Meetings Meetings { get; }

    /// <inheritdoc cref="LossBudget.Renewals"/>
    public int SuccessiveLosses => _losses.Renewals;

    /// <summary>True if the <see cref="LossBudget"/> lets this node lose its copies now.</summary>
    public bool TryLose(NodeId node) => _losses.TryLose(node);

    /// <inheritdoc cref="LossBudget.MayHaveLostMajority"/>
    internal bool MayHaveLostMajority(string bucket, StorageKey? key) => _losses.MayHaveLostMajority(bucket, key);

    public void Begin()
    {
        foreach (var node in _cluster.Nodes) node.Process.ClockSkew = Skew();
        var network = _scenario.KeepsNodesUp ? 0 : _random.Next(4);
        _cluster.World.Network.Faults = network == 1 ? Bad : LinkFaults.None;
        if (network > 1) AlternateNetwork(_cluster.Stream("bad network"), isBad: network == 2);
        if (_random.Next(4) > 0 && _scenario.StallsRepair) StallRepair();
        if (_scenario.Reaps) Alternate();
        if (_scenario.StrikesSpreadCommits) AwaitSpreadCommit(_cluster.Stream("spread commits"));
        Next();
    }

    /// <summary>Ends all faults: every process runs again and the network is whole.</summary>
    public void Heal()
    {
        _isOver = true;
        Meetings.Forget();
        _cluster.World.Network.Faults = LinkFaults.None;
        // One clock stays wrong, if the others can outvote it: expired values are buried only by a majority's time.
        var wrong = _scenario.MinNodes > 2 ? _cluster.Nodes[_random.Next(_cluster.Shape.Nodes)] : null;
        foreach (var node in _cluster.Nodes.Where(node => node != wrong))
            node.Process.ClockSkew = TimeSpan.FromMilliseconds(_random.Next(-100, 100));
        Mend();
        _cluster.World.Note("healed");
    }

    /// <summary>Ends all nodes for good.</summary>
    public void Destroy()
    {
        _isOver = true;
        foreach (var node in _cluster.Members.ToArray())
        {
            if (node.Process.IsAlive) _cluster.Kill(node, losesTail: true);
            node.IsGone = true;
        }
    }

    private void Mend()
    {
        Reconnect();
        _overloaded.Clear();
        _cluster.World.StallsRepair = false;
        foreach (var period in _history.Periods.Where(p => p.Name is not (History.RingChange or History.Removal)))
            End(period);
        foreach (var node in _cluster.Members.ToArray())
        {
            (node.Disk.IsFull, node.Disk.Slowness, node.Process.TurnCost) = (false, TimeSpan.Zero, TimeSpan.Zero);
            (node.Disk.Stall, node.Disk.Room) = (TimeSpan.Zero, DiskRoom.Enough);
            node.Process.Resume();
            Revive(node);
        }
    }

    private void Reconnect()
    {
        _cuts.ForEach(End);
        _cuts.Clear();
        _cluster.World.Network.Heal();
    }

    private void End(Period period) => period.End = Math.Min(period.End, _history.Now);

    // A network that is always bad lets few requests through.
    private void AlternateNetwork(Random random, bool isBad)
    {
        if (_isOver) return;
        _cluster.World.Network.Faults = isBad ? Bad : LinkFaults.None;
        _cluster.World.At(TimeSpan.FromMilliseconds(random.Next(1000, 8000)), () => AlternateNetwork(random, !isBad));
    }

    // A tiny store repairs in a moment, which would hide stale and incomplete replicas. Ring changes need comparisons.
    private void StallRepair()
    {
        if (_isOver) return;
        var world = _cluster.World;
        world.StallsRepair = !world.StallsRepair && !IsCalm;
        var maxMs = _scenario.ChangesRing ? 6000 : world.StallsRepair ? 20_000 : 3000;
        world.At(TimeSpan.FromMilliseconds(_stalls.Next(maxMs / 4, maxMs)), StallRepair);
    }

    private void Flood(SimProcess at, object message)
    {
        if (message is not ClientBatch batch || !_overloaded.Contains(at) || _floods.Next(2) == 0) return;
        var get = new GetRequest(0, batch.Requests[0].Key, QuorumOverrides.None, 0);
        at.System!.ActorSelection($"/user/{NodePaths.Root}/{NodePaths.NameOf(NodePaths.Coordinator, new NodeId(at.Name))}")
            .Tell(new ClientBatch([.. Enumerable.Repeat(get, MaxInFlight)]), ActorRefs.Nobody);
    }

    // Some seconds of chaos, then calm long enough for work that needs every node.
    private void Alternate() => _cluster.World.At(TimeSpan.FromMilliseconds(_calms.Next(3000, 8000)), () =>
    {
        if (_isOver) return;
        IsCalm = !IsCalm;
        if (IsCalm) Mend();
        _cluster.World.Note(IsCalm ? "calm" : "chaos");
        Alternate();
    });

    private void Next() => _cluster.World.At(TimeSpan.FromMilliseconds(_strikes.Next(100, _scenario.IsSwarm ? 1500 : 3000)), () =>
    {
        if (_isOver) return;
        _random = new Random(_strikes.Next());
        if (_scenario.IsSwarm && (IsCalm || _random.Next(2) == 0))
        {
            Aim();
            return;
        }
        if (!IsCalm) StrikeAny();
        Next();
    });

    // Work is struck while it runs. Tombstones are reaped in a calm only, and a strike ends it.
    private void Aim()
    {
        Work[] some = [Work.Transfer, Work.Hints, Work.Exchange];
        var work = IsCalm ? Work.Reaping : some[_random.Next(some.Length)];
        var isDone = false;
        Meetings.Await(work, node => _cluster.World.At(TimeSpan.FromMilliseconds(_random.Next(50)), () => End(node)));
        _cluster.World.At(AimLimit, () => End(null));

        void End(SimNode? node)
        {
            if (isDone || _isOver) return;
            isDone = true;
            Meetings.Forget();
            if (node is { IsGone: false, Engine: not null }) Strike(node);
            else if (!IsCalm) StrikeAny();
            Next();
        }
    }

    // The next write that a store announces reaches the other replicas, and its own commit stalls, fails or is lost.
    private void AwaitSpreadCommit(Random random)
    {
        var world = _cluster.World;
        world.At(TimeSpan.FromMilliseconds(random.Next(500, 2500)), () => world.Announced = OnAnnounced);

        void OnAnnounced(SimProcess process)
        {
            world.Announced = null;
            if (_isOver) return;
            AwaitSpreadCommit(random);
            if (IsCalm) return;
            var node = _cluster.Nodes.Single(node => node.Process == process);
            var fault = random.GetItems([Fault.StalledDisk, Fault.FullDisk, Fault.Crash], 1)[0];
            Meetings.Count(fault, node, IsOtherActive(node));
            if (fault == Fault.StalledDisk) Strike(fault, node, SpreadTime);
            else DelayCommitAndStrike(fault, node);
        }
    }

    private void DelayCommitAndStrike(Fault fault, SimNode node)
    {
        Stall([node], 2 * SpreadTime, SpreadTime);
        _cluster.World.At(SpreadTime, () =>
        {
            if (!_isOver && node.Process.IsAlive) Strike(fault, node, 10 * SpreadTime);
        });
    }

    private void StrikeAny()
    {
        var nodes = _cluster.Members.ToArray();
        // A cut lasts until the network heals.
        if (_random.Next(_scenario.IsSwarm ? 6 : 9) == 0) Reconnect();
        else Strike(nodes[_random.Next(nodes.Length)]);
    }

    private void Strike(SimNode node)
    {
        var fault = _scenario.Faults[_random.Next(_scenario.Faults.Count)];
        // Most strikes leave a quorum, so that there are responses to check.
        var spares = _random.Next(4) > 0;
        if (fault is Fault.Crash or Fault.LostTail or Fault.LostDisk or Fault.OldDisk or Fault.Stop)
        {
            if (!node.Process.IsAlive) return;
            if (spares && _cluster.Members.Count(n => !n.Process.IsAlive) >= Math.Min(2, _cluster.Shape.Nodes - 2)) return;
            if (fault is Fault.LostTail or Fault.LostDisk or Fault.OldDisk && !TryLose(node.Id)) fault = Fault.Crash;
        }
        if (!MayStrike(fault, node)) return;
        if (spares && fault is Fault.FullDisk or Fault.NoRoom && _cluster.Shape.Nodes == 3 && IsOtherActive(node)) return;
        Meetings.Count(fault, node, IsOtherActive(node));
        var isBrief = fault == Fault.Pause && _random.Next(3) > 0;
        Strike(fault, node, isBrief ? NearTimeout() : TimeSpan.FromMilliseconds(_random.Next(200, 8000)));
    }

    private bool MayStrike(Fault fault, SimNode node) => fault switch
    {
        Fault.CrashOfAll => !_cluster.IsVolatile,
        Fault.Cut => _cluster.Members.Any(other => other != node),
        Fault.BadBlock => node.Process.IsAlive && TryLose(node.Id),
        Fault.Crash or Fault.Stop => !_cluster.IsVolatile || TryLose(node.Id),
        _ => true,
    };

    private TimeSpan NearTimeout() =>
        TimeSpan.FromMilliseconds(TimeoutsMs[_random.Next(TimeoutsMs.Length)] * (0.7 + _random.NextDouble()));

    private void Strike(Fault fault, SimNode node, TimeSpan lasting)
    {
        var world = _cluster.World;
        world.Note($"{fault} {node.Id}");
        var period = _history.Begin($"{fault}");
        if (fault is Fault.Cut or Fault.CutOff) _cuts.Add(period);
        else period.End = _history.Now + lasting.TotalSeconds;
        switch (fault)
        {
            case Fault.Crash or Fault.LostTail or Fault.LostDisk or Fault.OldDisk:
                _cluster.Kill(node, losesTail: fault != Fault.Crash);
                if (fault == Fault.LostDisk) node.Disk.Wipe();
                if (fault == Fault.OldDisk) node.Disk.Restore(_cluster.World.Now);
                ReviveAfter(node, lasting);
                break;
            case Fault.CrashOfAll:
                foreach (var running in _cluster.Members.Where(n => n.Process.IsAlive).ToArray())
                {
                    _cluster.Kill(running, losesTail: false);
                    ReviveAfter(running, lasting / 4 * _random.NextDouble());
                }
                break;
            case Fault.NoRoom:
                node.Disk.Room = _random.Next(2) == 0 ? DiskRoom.Full : DiskRoom.DeletesOnly;
                world.At(lasting, () => node.Disk.Room = DiskRoom.Enough);
                break;
            case Fault.BadBlock:
                node.DamageRecord(_random);
                break;
            case Fault.Stop:
                _cluster.Stop(node, () => ReviveAfter(node, _isOver || IsCalm ? TimeSpan.Zero : lasting));
                break;
            case Fault.Pause:
                node.Process.Pause();
                world.At(lasting, node.Process.Resume);
                break;
            case Fault.Cut or Fault.CutOff:
                var others = _cluster.Members.Where(n => n != node).ToArray();
                foreach (var other in fault == Fault.CutOff ? others : [others[_random.Next(others.Length)]]) world.Network.Cut(node.Id.Name, other.Id.Name);
                break;
            case Fault.SlowDisk:
                node.Disk.Slowness = TimeSpan.FromMilliseconds(_random.Next(20, 800));
                world.At(lasting, () => node.Disk.Slowness = TimeSpan.Zero);
                break;
            case Fault.StalledDisk:
                Stall([node], NearTimeout(), lasting);
                break;
            case Fault.Overload:
                _overloaded.Add(node.Process);
                world.At(lasting, () => _overloaded.Remove(node.Process));
                break;
            case Fault.FullDisk:
                node.Disk.IsFull = true;
                world.At(lasting, () => node.Disk.IsFull = false);
                if (_scenario.Focus == Step.LastWrite || _random.Next(4) == 0) world.At(lasting, () => StallPeersOf(node));
                break;
            case Fault.SlowNode:
                node.Process.TurnCost = TimeSpan.FromMicroseconds(_random.Next(100, 3000));
                world.At(lasting, () => node.Process.TurnCost = TimeSpan.Zero);
                break;
            default:
                node.Process.ClockSkew = Skew();
                break;
        }
    }

    // The node has missed writes, and now has to ask each of the other replicas twice.
    private void StallPeersOf(SimNode node)
    {
        if (!_isOver) Stall(_cluster.Members.Except([node]), TimeSpan.FromMilliseconds(550), TimeSpan.FromSeconds(3));
    }

    private void Stall(IEnumerable<SimNode> nodes, TimeSpan stall, TimeSpan lasting)
    {
        foreach (var node in nodes)
        {
            node.Disk.Stall = stall;
            _cluster.World.At(lasting, () => node.Disk.Stall = TimeSpan.Zero);
        }
    }

    private bool IsOtherActive(SimNode node) => _cuts.Count > 0 || _cluster.Members.Any(n =>
        n != node && (!n.Process.IsAlive || n.Process.IsPaused || !n.Disk.TakesWrites
            || n.Disk.Slowness > TimeSpan.Zero || n.Process.TurnCost > TimeSpan.Zero));

    private TimeSpan Skew() => TimeSpan.FromMilliseconds(_random.Next(-_scenario.MaxSkewMs, _scenario.MaxSkewMs));

    private void ReviveAfter(SimNode node, TimeSpan lasting) => _cluster.World.At(lasting, () => Revive(node));

    private void Revive(SimNode node)
    {
        if (node.Process.IsAlive || node.IsGone) return;
        _cluster.Start(node);
        // A refill takes at least this long.
        if (!node.Engine!.Gaps.IsEmpty) _history.Begin(Refill).End = _history.Now + 2;
    }
}
