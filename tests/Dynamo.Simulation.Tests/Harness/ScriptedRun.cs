using System.Collections.Immutable;
using Dynamo.Client.Admin;
using Dynamo.Core.Buckets;
using Dynamo.Core.Membership;
using Dynamo.Core.Patches;
using Dynamo.Simulation.Tests.Feeds;
using Dynamo.Simulation.Tests.World;
using Dynamo.Tests.Checker;

namespace Dynamo.Simulation.Tests.Harness;

/// <summary>A cluster with a history for the checker, in which a test makes every request and every fault.</summary>
internal sealed class ScriptedRun : IDisposable
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    /// <param name="scenario">Names the mutation.</param>
    public ScriptedRun(Scenario scenario, SimOptions options)
    {
        var world = new SimWorld(1) { Mutation = scenario.Wire };
        var buckets = Workload.BucketsOf(() => BucketOptions.Default).ToImmutableSortedDictionary();
        if (scenario.HasRegisters) buckets = buckets.Add(Workload.Registers, LinearizableSwitch.Pinned(BucketOptions.Default));
        Cluster = new(world, options with { Mutation = scenario.Storage, Shape = options.Shape with { Buckets = buckets } });
        Cluster.AwaitFounding();
        Cluster.MakeBuckets();
        if (scenario.HasRegisters) MakeLinearizable(Workload.Registers);
        var history = new History(buckets, () => world.Now.TotalSeconds)
        {
            Nodes = Nodes.Length,
            Founders = options.Shape.Nodes,
            Tally = world.Tally,
        };
        Workload = new(history, [Simulation.Endpoint(1, Cluster, scenario)], world.Delay);
        Stores = new(Cluster, history, reaps: false);
        world.Arrived += new LossWatcher(Cluster, history, site: null).Saw;
    }

    public SimCluster Cluster { get; }

    public Workload Workload { get; }

    public Convergence Stores { get; }

    public SimNode[] Nodes => [.. Cluster.Nodes];

    public DynamoAdmin Admin => field ??= Cluster.Admin("operator");

    public void Pass(double seconds) => Cluster.World.RunFor(TimeSpan.FromSeconds(seconds));

    public T Await<T>(Task<T> task) => Cluster.Run(task, TimeSpan.FromMinutes(5));

    /// <summary>Also waits until the other nodes have noticed.</summary>
    public void Kill(params SimNode[] nodes)
    {
        foreach (var node in nodes) Cluster.Kill(node, losesTail: false);
        Pass(8);
    }

    /// <inheritdoc cref="Kill"/>
    public void Start(params SimNode[] nodes)
    {
        foreach (var node in nodes) Cluster.Start(node);
        Pass(8);
    }

    public void Commit(SimNode contact, ChangeKind change, params SimNode[] nodes)
    {
        foreach (var node in nodes) Cluster.Finish(Admin.StageAsync(contact.Address, node.Id, change, null, Timeout));
        Cluster.Finish(Admin.SubmitAsync(contact.Address, Await(Admin.PlanAsync(contact.Address, Timeout)), Timeout));
    }

    /// <summary>Sends sloppy requests, all at once.</summary>
    public Operation[] Send(params IEnumerable<Operation> requests) =>
        Await(Task.WhenAll([.. requests.Select(request => Workload.SendAsync(Workload.Endpoints[0], isStrict: false, request))]));

    /// <summary>Tries again if the client has chosen a node that is down.</summary>
    public void Put(params Key[] keys)
    {
        foreach (var key in keys) Assert.Contains(Enumerable.Range(0, 4), _ => Send(new Operation(Verb.Put, key))[0].IsOk);
    }

    /// <summary>A consumer that is caught up, of a feed with a retention of ten seconds.</summary>
    public Mirror Follow(string bucket)
    {
        var mirror = Mirrors.Of(Cluster, Workload, new Scenario { HasAbsentConsumer = true }, (_, _) => false, bucket);
        Assert.Null(Await(mirror.CatchUpAsync()));
        return mirror;
    }

    public IReadOnlyList<Violation> Check() => HistoryChecker.Check(Workload.History);

    /// <inheritdoc cref="Simulation.Summary"/>
    public SimulationRun Summary(IEnumerable<Violation> found) => Simulation.Summary(Cluster.World, Workload.History, found);

    public void Dispose() => Cluster.Dispose();

    public void MakeLinearizable(string bucket) =>
        Cluster.Finish(Admin.SetLinearizableAsync(Nodes[0].Address, bucket, isLinearizable: true, Timeout));
}
