using Dynamo.Client.Admin;
using Dynamo.Core.Buckets;
using Dynamo.Simulation.Tests.World;
using Dynamo.Tests.Checker;

namespace Dynamo.Simulation.Tests.Harness;

/// <summary>One data centre of a <see cref="ClusterRun"/>: its cluster, workers, ring operators and faults.</summary>
internal sealed class SimSite
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(1);
    private RingOperator[] _operators = [];

    /// <param name="scenario">With the size and the ring changes of this site.</param>
    public SimSite(SimWorld world, Scenario scenario, SimOptions options, History history)
    {
        Scenario = scenario;
        Cluster = new(world, options);
        world.Note($"{Cluster.Name}: {Cluster.Shape}; {options.Overrides}");
        var site = scenario.Sites == 1 ? null
            : new Site(options.Site, Cluster.Shape.Buckets, Cluster.Nodes.Count) { Founders = Cluster.Shape.Nodes };
        var clients = scenario.Sites > 1 ? 1 : 3;
        IEndpoint[] endpoints = [.. Enumerable.Range(1, clients).Select(i => Simulation.Endpoint(i, Cluster, scenario))];
        Workload = new(history, endpoints, world.Delay, site)
        {
            Keys = scenario.IsCrowded ? 2 : scenario.Workers,
            MaxPause = scenario.MaxPause,
            Focus = scenario.Focus,
            HasSessions = scenario.HasSessions,
            HasItems = scenario.HasItems,
            HasDataTypes = scenario.HasDataTypes,
            HasTtls = scenario.HasTtls,
            StrictShare = scenario.IsStrict ? 1 : 0.5,
        };
        Buckets = Simulation.BucketOperatorOf(Cluster, Workload, scenario);
        Admin = DynamoAdmin.In(world.Network.Process(Cluster.NameOf("admin")).System!);
        Chaos = new(Cluster, Cluster.Stream("faults"), scenario, history);
        Stores = new(Cluster, history, scenario.Reaps) { Site = site };
        world.Arrived += new RingWatcher(Cluster, history).Saw;
        world.Arrived += new LossWatcher(Cluster, history, site).Saw;
    }

    public Scenario Scenario { get; }

    public SimCluster Cluster { get; }

    public Workload Workload { get; }

    public BucketOperator Buckets { get; }

    public DynamoAdmin Admin { get; }

    public Chaos Chaos { get; }

    public Convergence Stores { get; }

    public int RingChanges => _operators.Sum(o => o.Commits);

    /// <inheritdoc cref="Site.IsLost"/>
    public bool IsLost => Workload.Site is { IsLost: true };

    /// <param name="name">Empty: the only site.</param>
    public static SimOptions OptionsOf(Scenario scenario, string name, Random random)
    {
        var syncs = (random.Next(3) > 0 && !scenario.IsCrowded) || scenario.StrikesSpreadCommits || scenario.HangsDisk;
        var settings = Simulation.SettingsOf(scenario, random);
        if (scenario.Sites > 1) settings += $"dynamo.links.journal-bytes = {(random.Next(3) == 0 ? 200 : 1 << 20)}\n";
        var options = new SimOptions(SyncsCommits: syncs, Mutation: scenario.Storage, Overrides: settings)
        {
            Site = name,
            Grace = scenario.Grace,
            Shape = Shape.Of(scenario, random),
            IsVolatile = scenario.IsVolatile,
            HasColdReads = true,
            HasLateFounder = scenario.HasLateFounder,
            HoldsLevel = scenario.HoldsLevel,
        };
        return scenario.Sites > 1 ? options with { MoveRate = "1MiB" } : options;
    }

    /// <summary>As the manual asks of an application's bucket where last-write-wins is the default.</summary>
    public void KeepSiblingsIn(string bucket)
    {
        if (Cluster.Shape.Default.Conflicts == ConflictMode.Siblings) return;
        Cluster.Finish(Admin.ChangeBucketAsync(
            Cluster.Nodes[0].Address, bucket, options => options with { Conflicts = ConflictMode.Siblings }, Limit));
    }

    public Task WorkAsync() => Task.WhenAll(
        Enumerable.Range(0, Scenario.Workers).Select(i => new Worker(Workload, i, Cluster.Stream($"worker {i}")).RunAsync()));

    public void MakeLinearizable(string bucket) =>
        Cluster.Finish(Admin.SetLinearizableAsync(Cluster.Nodes[0].Address, bucket, isLinearizable: true, Limit));

    public Task WorkOnRegistersAsync() => Task.WhenAll(Enumerable.Range(0, Scenario.RegisterWorkers)
        .Select(i => new RegisterWorker(Workload, i, Cluster.Stream($"register worker {i}")).RunAsync()));

    /// <summary>Two operators who do not know of each other, so that their plans may conflict.</summary>
    public Task ChangeRingAsync()
    {
        _operators =
        [
            .. Enumerable.Range(1, Scenario.ChangesRing ? 2 : 0)
                .Select(i => new RingOperator(Cluster, Chaos, Workload, $"operator{i}", Cluster.Stream($"operator {i}"))
                {
                    MinNodes = Scenario.MinNodes,
                    Actions = Scenario.RingActions,
                }),
        ];
        return Task.WhenAll(_operators.Select(o => o.RunAsync()));
    }

    /// <summary>Removes the hold from its node's configuration, and restarts the node once no fault acts on it.</summary>
    public async Task ReleaseHoldAsync()
    {
        var (node, world) = (Cluster.Nodes[0], Cluster.World);
        await world.Delay(Scenario.Length * Cluster.Stream("hold").NextDouble() * 0.7);
        var (life, disk) = (node.Process.Life, node.Disk);
        node.Overrides = "";
        for (; !node.IsGone && !IsLost && !Workload.IsOver && node.Process.Life == life; await world.Delay(TimeSpan.FromMilliseconds(300)))
        {
            if (node.Process is not { IsAlive: true, IsPaused: false } || !disk.TakesWrites || disk.Stall > TimeSpan.Zero) continue;
            Workload.History.Begin(nameof(Fault.Crash)).End = Workload.History.Now;
            Cluster.Kill(node, losesTail: false);
            Cluster.Start(node);
            return;
        }
    }

    /// <summary>The nodes that do not serve yet, or believe a peer to be down.</summary>
    public IEnumerable<string> Suspicions()
    {
        foreach (var node in Cluster.Members.ToArray())
        {
            var status = Cluster.Run(Admin.TryStatusAsync(node.Address, TimeSpan.FromSeconds(2)), Limit);
            if (status is not { Unreachable.Count: 0, RingEpoch: > 0 }) yield return $"{node.Id} does not see all nodes";
        }
    }

    /// <summary>How each node sees the cluster: where to start looking if it has not converged.</summary>
    public IEnumerable<string> Views()
    {
        var timeout = TimeSpan.FromSeconds(5);
        foreach (var node in Cluster.Members.ToArray())
        {
            var status = Cluster.Run(Admin.TryStatusAsync(node.Address, timeout), Limit);
            yield return status is null ? $"[{node.Id} does not answer]"
                : $"[{node.Id}: epoch {status.RingEpoch}, believes down: {string.Join(' ', status.Unreachable)}, "
                    + $"state {status.StateHash:x}, {status.Keys} keys]";
        }
        foreach (var node in Cluster.Nodes.Where(n => n.IsGone)) yield return $"[{node.Id} is gone: {node.LastWords}]";
        var transfers = Cluster.Run(NodeQuestions.MaybeAsync(() => Admin.TransfersAsync(Cluster.Members.First().Address, timeout)), Limit);
        var waits =
            from node in transfers ?? []
            from transfer in (node.Receiving ?? []).Concat(node.HandingOff ?? [])
            select $"[{node.Node}: {transfer.From} → {transfer.To}: {transfer.Waiting}]";
        foreach (var line in waits.Distinct()) yield return line;
    }

    /// <summary>As after a mistake in the seeds.</summary>
    public void RestartFoundersApart()
    {
        var world = Cluster.World;
        foreach (var node in Cluster.Members)
            foreach (var other in Cluster.Members) world.Network.Cut(node.Id.Name, other.Id.Name);
        world.RunFor(TimeSpan.FromSeconds(1));
        foreach (var node in Cluster.Members) Cluster.Kill(node, losesTail: false);
        foreach (var node in Cluster.Members) node.Disk.Losses.Clear();
        world.Network.Heal();
        foreach (var node in Cluster.Members) Cluster.Start(node);
    }

    /// <summary>Reads every key through a client, lists a bucket, and races on conditions.</summary>
    public async Task AskAllAsync(Func<Key, bool> isHeld)
    {
        foreach (var bucket in Workload.History.Buckets.Keys)
            Workload.Quorums[bucket] = Cluster.State.OptionsOf(bucket, Cluster.Shape.Default).Quorum;
        var reads = Workload.History.Keys.Where(isHeld).Select(key => new Operation(Verb.Get, key) { IsFinal = true })
            .Append(new Operation(Verb.List, new Key(Workload.Plain, "")) { IsFinal = true });
        foreach (var some in reads.ToArray().Chunk(Chaos.MaxInFlight / 4))
            await Task.WhenAll([.. some.Select(read => Workload.SendAsync(Workload.Endpoints[0], isStrict: true, read))]);
        // The losers of hedged gets still count towards a coordinator's limit, which is as low as eight.
        await Workload.PauseAsync(TimeSpan.FromSeconds(0.5));
        await Workload.RaceAsync();
    }
}
