using Dynamo.Protocol;
using Dynamo.Simulation.Tests.World;
using Dynamo.Tests.Checker;

namespace Dynamo.Simulation.Tests.Liveness;

/// <summary>A write is spread while its coordinator's disk hangs, and a replica that has acknowledged it loses its disk.</summary>
internal sealed class HungDiskCourses
{
    private const string Settings = "dynamo.anti-entropy.interval = 60s\ndynamo.request.timeout = 8s\n";

    /// <summary>Requests may last long, and no regular exchange hides what a refill has missed.</summary>
    public static readonly SimOptions Options = new(Nodes: 3, Partitions: 4, Overrides: Settings)
    {
        Grace = TimeSpan.FromMinutes(1),
    };

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(4);
    private readonly ScriptedRun _run;
    private readonly ClientEndpoint _client;
    private readonly Operation _write;
    private readonly SimNode _coordinator, _forgetful, _third;

    private HungDiskCourses(ScriptedRun run, Verb verb, double? ttl = null)
    {
        var (bucket, kind) = verb == Verb.Update ? (Workload.Data, KeyKind.Counter) : (Workload.Plain, KeyKind.Siblings);
        var ring = run.Nodes[0].FullState.Ring;
        // The refill begins with this partition at the third node, and only then waits for the coordinator.
        var key = Enumerable.Range(0, 100).Select(i => new Key(bucket, $"k{i}", kind))
            .First(key => ring.Serving.PartitionOf(key.Stored.Token) == 2);
        (_forgetful, _coordinator, _third) = (run.Nodes[0], run.Nodes[1], run.Nodes[2]);
        _run = run;
        _write = new Operation(verb, key) { Ttl = ttl };
        run.Cluster.World.Network.Cut("patient", _forgetful.Id.Name);
        run.Cluster.World.Network.Cut("patient", _third.Id.Name);
        _client = new ClientEndpoint(run.Cluster.Client("patient", resendsPuts: false), Timeout);
        Assert.Contains(Enumerable.Range(0, 5), _ => run.Await(SendAsync(new Operation(Verb.Get, key))).IsOk);
        run.Pass(3);
    }

    private SimWorld World => _run.Cluster.World;

    /// <summary>The coordinator's own sync ends in time, and completes the quorum.</summary>
    public static IEnumerable<Violation> LoseDiskBesideSlowCoordinator(ScriptedRun run) =>
        new HungDiskCourses(run, Verb.Put).SyncOwnStoreLate();

    /// <summary>The third node's sync completes the quorum, after the refill has compared with that node.</summary>
    public static IEnumerable<Violation> LoseDiskBesideSlowReplica(ScriptedRun run, Verb verb, double? ttl = null) =>
        new HungDiskCourses(run, verb, ttl).SyncThirdStoreLate();

    private IEnumerable<Violation> SyncOwnStoreLate()
    {
        _third.Disk.IsHung = true;
        var write = BeginAndLoseDisk();
        _run.Pass(0.2);
        _coordinator.Disk.IsHung = false;
        Assert.True(_run.Await(write).IsOk);
        _run.Cluster.Kill(_third, losesTail: false);
        _third.Disk.IsHung = false;
        _run.Cluster.Start(_third);
        return ReadWithout(_coordinator);
    }

    private IEnumerable<Violation> SyncThirdStoreLate()
    {
        _third.Disk.IsHung = true;
        var write = BeginAndLoseDisk();
        _third.Disk.IsHung = false;
        _run.Await(write);
        return ReadWithout(_third);
    }

    /// <summary>Returns when the refill asks the coordinator.</summary>
    private Task<Operation> BeginAndLoseDisk()
    {
        World.Announced = _ => _coordinator.Disk.IsHung = true;
        var write = SendAsync(_write);
        _run.Pass(0.3);
        World.Announced = null;
        Assert.True(_coordinator.Disk.IsHung);
        _run.Cluster.Kill(_forgetful, losesTail: false);
        _forgetful.Disk.Wipe();
        _run.Cluster.Start(_forgetful);
        var isAsked = false;
        World.Arrived += (at, message) => isAsked |= at == _coordinator.Process && message is TreeRoots;
        Assert.True(World.RunUntil(() => isAsked, Timeout));
        return write;
    }

    private IEnumerable<Violation> ReadWithout(SimNode holder)
    {
        if (!World.RunUntil(() => _forgetful.Engine!.Gaps.IsEmpty, TimeSpan.FromSeconds(40)))
            return [new(Rule.Progress, $"{_forgetful.Id} does not finish its refill")];
        World.StallsRepair = true;
        World.Network.Heal();
        _run.Kill(holder);
        Assert.Contains(_run.Nodes, _ => _run.Await(SendAsync(new Operation(Verb.Get, _write.Key))).IsOk);
        return _run.Check();
    }

    private Task<Operation> SendAsync(Operation request) => _run.Workload.SendAsync(_client, isStrict: true, request);
}
