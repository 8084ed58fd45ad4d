using Akka.Actor;
using Akka.Configuration;
using Dynamo.Actors.Node;
using Dynamo.Actors.Settings;
using Dynamo.Client;
using Dynamo.Client.Admin;
using Dynamo.Core.Background;
using Dynamo.Core.Buckets;
using Dynamo.Core.Identity;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Core.Wire;
using Dynamo.Protocol;

namespace Dynamo.Simulation.Tests.World;

/// <summary>The options of a simulated cluster.</summary>
public sealed record SimOptions(int Nodes = 5, int Spares = 0, int Partitions = 16, bool SyncsCommits = true, StorageMutation Mutation = StorageMutation.None, string Overrides = "")
{
    /// <summary>dynamo.background.rate. Low, so that moves of a few keys last long enough to meet faults.</summary>
    public string MoveRate { get; init; } = "64KiB";

    /// <summary>dynamo.tombstones.grace</summary>
    public TimeSpan Grace { get; init; } = TimeSpan.FromSeconds(8);

    /// <summary>What every node measures.</summary>
    internal IdleProcessors Processors { get; init; } = new(Idle: 2, All: 2);

    /// <summary>Settings that win over the simulation's own.</summary>
    public string LastOverrides { get; init; } = "";

    /// <summary>The data centre, which names the cluster and prefixes its processes; empty: the only cluster.</summary>
    public string Site { get; init; } = "";

    /// <summary>Null: that of the data centre.</summary>
    public string? ClusterName { get; init; }

    /// <summary>The memory engine: a store ends with its process.</summary>
    public bool IsVolatile { get; init; }

    /// <summary>Disks alternate between cached reads and slow ones. Otherwise no read takes time.</summary>
    public bool HasColdReads { get; init; }

    /// <summary>The last founder has not started, and the others have the provisional ring that an earlier release then made.</summary>
    public bool HasLateFounder { get; init; }

    /// <summary>The first founder holds the feature level, so the cluster starts at the previous release's.</summary>
    public bool HoldsLevel { get; init; }

    public Shape Shape { get; init; } = new(Nodes, Spares, Partitions, BucketOptions.Default);
}

/// <summary>A whole cluster of real nodes (their real actors, protocol and serializer) in one simulated world.</summary>
public sealed class SimCluster : IDisposable
{
    private readonly SimOptions _options;
    private readonly List<SimNode> _nodes = [];

    // Fewer than the other nodes: that a node is down, some learn only from others.
    private readonly int _watchers;
    private (ClusterState[] Parts, ClusterState Merged) _state = ([], ClusterState.Empty);

    public SimCluster(SimWorld world, SimOptions? options = null)
    {
        World = world;
        _options = options ?? new SimOptions();
        world.Enter();
        _watchers = Stream("watchers").Next(2, 5);
        for (var i = 1; i <= Shape.Nodes; i++) _nodes.Add(Made($"n{i}"));
        if (_options.HoldsLevel) _nodes[0].Overrides = "dynamo.cluster.hold-feature-level = on";
        foreach (var node in _nodes.SkipLast(_options.HasLateFounder ? 1 : 0)) Start(node);
        for (var i = 1; i <= Shape.Spares; i++)
            _nodes.Add(Made($"n{Shape.Nodes + i}"));
        if (!_options.HasLateFounder) InitSoon();
        if (Shape.Spares > 0) BuryTheGone();
        world.Clusters.Add(this);
    }

    public SimWorld World { get; }

    public Shape Shape => _options.Shape;

    public bool IsVolatile => _options.IsVolatile;

    public IReadOnlyList<SimNode> Nodes => _nodes;

    /// <summary>dynamo.cluster.name</summary>
    public string Name => _options.ClusterName ?? (_options.Site == "" ? "sim" : _options.Site);

    /// <summary>The merged cluster state of all running nodes.</summary>
    internal ClusterState State
    {
        get
        {
            ClusterState[] states = [.. Members.Select(node => node.State)];
            if (!states.SequenceEqual<ClusterState>(_state.Parts, ReferenceEqualityComparer.Instance))
                _state = (states, states.Aggregate(ClusterState.Empty, (a, b) => a.Merge(b)));
            return _state.Merged;
        }
    }

    /// <summary>Nodes that have ever run, without those that left or were removed.</summary>
    public IEnumerable<SimNode> Members => _nodes.Where(n => n.Engine is not null && !n.IsGone);

    /// <summary>Tombstones that nodes have reaped.</summary>
    public int Reaps => _nodes.Sum(n => n.Reaps + (n.Process.IsAlive ? n.Engine!.Reaps : 0));

    /// <inheritdoc cref="SimWorld.Stream"/>
    public Random Stream(string name) => World.Stream(NameOf(name));

    /// <summary>Under the serving ring and the bucket's current N.</summary>
    /// <param name="state">Null: <see cref="State"/>.</param>
    internal SimNode[] PrimariesOf(StorageKey key, ClusterState? state = null)
    {
        state ??= State;
        var (ring, n) = (state.Ring.Serving, state.ReplicasOf(key, Shape.Default));
        return [.. ring.Primaries(ring.PartitionOf(key.Token), n).ToArray().Select(id => _nodes.Single(node => node.Id == id))];
    }

    /// <summary>Lifts <see cref="SimOptions.MoveRate"/> on the running nodes, once no fault is left for moves to meet.</summary>
    // A node that has just started needs a moment to create its actors.
    public void LiftMoveThrottle() => World.At(TimeSpan.FromMilliseconds(500), () =>
    {
        foreach (var node in Members)
        {
            node.Process.System?.ActorSelection(node.Root.Path / NodePaths.NameOf(NodePaths.Upkeep, node.Id))
                .Tell(new UpkeepRequest(MoveRate: 16 << 20), ActorRefs.Nobody);
        }
    });

    public void Start(SimNode node)
    {
        var given =
            ConfigurationFactory.ParseString(_options.Overrides + Links + ConfigOf(node) + "\n" + _options.LastOverrides
                + "\n" + node.Overrides);
        var settings = DynamoSettings.From(given);
        var system = node.Process.Start(given.WithFallback(DynamoSettings.Reference).WithFallback(WireConfig.Fallback));
        var isEarlyFounder = _options.HasLateFounder && node.Engine is null && _nodes.IndexOf(node) < Shape.Nodes - 1;
        node.Engine = new SimEngine(node.Process, node.Disk, _options.SyncsCommits) { LeftState = isEarlyFounder ? ProvisionalState() : null };
        node.RequestTimeout = settings.Request.Timeout;
        node.HadTrees |= node.Engine.LoadTrees() is not null;
        node.Root = DynamoNode.Start(system, settings, node.Engine, () => _options.Processors);
        MutantGate.Install(system, World.Mutation);
        World.Note($"start {node.Id}");
    }

    // No message outlives the grace: the limits of hocon/wire.conf, in about the same proportion to it.
    public string Links => $$"""
        akka.remote {
          handshake-timeout = {{_options.Grace.TotalMilliseconds / 12:0}}ms
          sim.connection-timeout = {{_options.Grace.TotalMilliseconds / 12:0}}ms
          transport-failure-detector.heartbeat-interval = {{_options.Grace.TotalMilliseconds / 6:0}}ms
          transport-failure-detector.acceptable-heartbeat-pause = {{_options.Grace.TotalMilliseconds / 4:0}}ms
        }

        """;

    // As a host does when its actor system ends by itself.
    private void BuryTheGone() => World.At(TimeSpan.FromSeconds(1), () =>
    {
        foreach (var node in Members.Where(n => n.Process.IsAlive && !n.Process.IsPaused).ToArray())
        {
            if (CoordinatedShutdown.Get(node.Process.System!).ShutdownReason is not NodeGone gone) continue;
            node.IsGone = true;
            node.WasExpelled |= gone.IsExpelled;
            node.LastWords = gone.Words;
            Kill(node, losesTail: false);
            World.Note($"gone {node.Id}: {gone.Words}");
        }
        BuryTheGone();
    });

    public void Kill(SimNode node, bool losesTail)
    {
        node.NoteFailure();
        node.Process.Kill();
        node.Reaps += node.Engine!.Reaps;
        if (IsVolatile) node.Disk.Wipe();
        else if (losesTail) node.Disk.LoseTail();
        World.Note($"kill {node.Id}");
    }

    /// <summary>Kills all these nodes, changes their disks, and starts them again.</summary>
    public void SwapDisks(SimNode[] nodes, Action<SimNode> changeDisk)
    {
        foreach (var node in nodes) Kill(node, losesTail: false);
        foreach (var node in nodes) changeDisk(node);
        foreach (var node in nodes) Start(node);
    }

    public void StartEmpty(params SimNode[] nodes) => SwapDisks(nodes, node => node.Disk.Wipe());

    /// <summary>
    /// Stops a node in order, as its host does: it hands off, its actors end, then its store finishes pending writes
    /// and closes.
    /// </summary>
    public void Stop(SimNode node, Action then)
    {
        var (life, engine) = (node.Process.Life, node.Engine!);
        World.Note($"stop {node.Id}");
        _ = StopAsync(node.Process.System!, node.Root);
        World.At(TimeSpan.FromSeconds(10), End);

        async Task StopAsync(ActorSystem system, IActorRef root)
        {
            await RunStopSequenceAsync(node);
            system.ActorOf(EndWatcher.Props(root, () => World.At(TimeSpan.Zero, End)));
        }

        void End()
        {
            if (node.Process.Life != life) return;
            engine.Dispose();
            Kill(node, losesTail: false);
            then();
        }
    }

    /// <summary>The steps of a stop before the node's actors end.</summary>
    internal static Task<HandoffResult> RunStopSequenceAsync(SimNode node) =>
        new StopSequence(node.Process.System!, node.Root, node.RequestTimeout, CancellationToken.None).RunAsync();

    public void AwaitFounding() => World.RunFor(TimeSpan.FromSeconds(3));

    /// <summary>Sends init to all running nodes at once, as racing operators would, and waits for no response.</summary>
    public void TellInit(bool fromCopies = false, bool acceptsAbsent = false)
    {
        foreach (var node in Members.Where(node => node.Process.IsAlive))
            node.Process.System!.ActorSelection(node.Root.Path / NodePaths.Gossiper).Tell(new InitRequest(fromCopies, acceptsAbsent), ActorRefs.Nobody);
    }

    /// <summary>Repeats init until all running nodes are in a cluster.</summary>
    public void Init(bool fromCopies = false, bool acceptsAbsent = false)
    {
        for (var left = 20; left > 0 && Members.Any(node => node.Process.IsAlive && node.ClusterId is null); left--)
        {
            World.RunFor(TimeSpan.FromSeconds(0.5));
            TellInit(fromCopies, acceptsAbsent);
        }
    }

    /// <summary>Repeats init in the background until some node has a cluster.</summary>
    public void InitSoon(bool fromCopies = false) => World.At(TimeSpan.FromMilliseconds(250), () =>
    {
        if (Members.Any(node => node.ClusterId is not null)) return;
        TellInit(fromCopies);
        InitSoon(fromCopies);
    });

    private byte[] ProvisionalState()
    {
        SimNode[] founders = [.. _nodes.Take(Shape.Nodes)];
        var level = (FeatureLevel)NodeProtocol.Current - (_options.HoldsLevel ? 1 : 0);
        var ring = RingVersion.Founding(HashRing.Founding([.. founders.Select(node => node.Id)], Shape.Partitions, Shape.Default.Quorum.N));
        var state = founders[..^1].Aggregate(
            ClusterState.Empty.With(new ClusterHeader(level, FoundingId: 1)).With(ring.AsProvisional()),
            (all, node) => all.With(new Member(node.Id, node.Address, 1, MemberStatus.Up, "", 1)));
        var to = new ByteWriter();
        StateCodec.Write(to, state);
        return to.ToArray();
    }

    /// <summary>Creates the shape's buckets, and awaits the end of their changes of N, which no history records.</summary>
    public void MakeBuckets()
    {
        if (Shape.Buckets.IsEmpty) return;
        var admin = Admin("clerk");
        foreach (var (name, options) in Shape.Buckets)
            Run(admin.SetBucketAsync(Members.First().Address, name, options, TimeSpan.FromSeconds(5)), TimeSpan.FromSeconds(10));
        World.Network.Process(NameOf("clerk")).Kill();
        World.RunFor(TimeSpan.FromSeconds(1));
        // A change of N cannot end without a founder that has not started.
        for (var left = _options.HasLateFounder ? 4 : 60; left > 0 && Members.Any(node => node.IsChangingN); left--)
            World.RunFor(TimeSpan.FromSeconds(1));
    }

    /// <summary>Cuts a node off from the other members. Clients and administrators still reach it.</summary>
    public void Isolate(SimNode node)
    {
        foreach (var other in Members.Except([node])) World.Network.Cut(node.Id.Name, other.Id.Name);
    }

    /// <summary>An administrator on a machine of its own.</summary>
    public DynamoAdmin Admin(string name) =>
        DynamoAdmin.In(AddProcess(name).Start(ConfigurationFactory.ParseString(Links + "akka.log-dead-letters = off")
            .WithFallback(WireConfig.Fallback), $"dynamo-client-{name}"));

    /// <summary>A client on a machine of its own.</summary>
    public DynamoClient Client(string name, bool resendsPuts, double? hedgeBudget = null, Func<DynamoClientOptions,
        DynamoClientOptions>? change = null)
    {
        var process = AddProcess(name);
        var options = new DynamoClientOptions { Contacts = [.. _nodes.Select(n => new NodeAddress(n.Id.Name, n.Process.Port))], ResendsPuts = resendsPuts };
        if (hedgeBudget is { } budget) options = options with { HedgeBudget = budget };
        // The gate as in a client's own system.
        var config = ConfigurationFactory.ParseString(Links + "akka { log-dead-letters = off, remote.retry-gate-closed-for = 100ms }");
        var system = process.Start(config.WithFallback(WireConfig.Fallback), $"dynamo-client-{name}");
        return DynamoClient.In(system, change?.Invoke(options) ?? options, Stream($"client {name}"));
    }

    /// <summary>Runs the world until an asynchronous operation is over, and returns its result.</summary>
    public T Run<T>(Task<T> act, TimeSpan limit)
    {
        Assert.True(World.RunUntil(() => act.IsCompleted, limit), $"seed {World.Seed}: not done within {limit} of virtual time");
        return act.GetAwaiter().GetResult();
    }

    /// <summary>Runs the world until an asynchronous operation is over.</summary>
    public void Finish(Task act)
    {
        Assert.True(World.RunUntil(() => act.IsCompleted, TimeSpan.FromMinutes(5)), $"seed {World.Seed}: a client hangs");
        act.GetAwaiter().GetResult();
    }

    /// <summary>The founder that did not start with the others, or null.</summary>
    public SimNode? LateFounder => _options.HasLateFounder ? _nodes[Shape.Nodes - 1] : null;

    public void Dispose() => World.Close();

    public string NameOf(string process) => _options.Site == "" ? process : $"{_options.Site}-{process}";

    /// <summary>A machine in this cluster's data centre.</summary>
    public SimProcess AddProcess(string name) => World.Network.Add(NameOf(name), _options.Site);

    // A marked copy brings deleted data back on purpose, so the checker marks only young ones. OldVolume has the others.
    private SimNode Made(string name) =>
        new(AddProcess(name),
            new SimDisk(Stream($"disk {name}"), _options.Grace / 2)
            {
                Mutation = _options.Mutation,
                IsVolatile = IsVolatile,
                HasColdReads = _options.HasColdReads && !IsVolatile,
            });

    public string ZoneOf(SimNode node) => Shape.Zones == 0 ? "" : $"z{_nodes.IndexOf(node) % Shape.Zones}";

    private IEnumerable<SimNode> SeedsOf(SimNode node) =>
        _nodes.Where((seed, index) => seed == node || (!seed.IsGone && (index < Shape.Nodes || seed.Engine is not null)));

    private string ConfigOf(SimNode node) => $$"""

        dynamo {
          node { name = {{node.Id}}, zone = "{{ZoneOf(node)}}", weight = {{1 + (_nodes.IndexOf(node) % Shape.MaxWeight)}} }
          cluster {
            name = {{Name}}
            secret = "no secret: sim"
            founders = [{{string.Join(", ", _nodes.Take(Shape.Nodes).Select(n => $"\"{n.Id}\""))}}]
            seeds = [{{string.Join(", ", SeedsOf(node).Select(n => $"\"{n.Id}:{n.Process.Port}\""))}}]
          }
          ring.partitions = {{Shape.Partitions}}
          bucket { n = {{Shape.Default.Quorum.N}}, r = {{Shape.Default.Quorum.R}}, w = {{Shape.Default.Quorum.W}} }
          bucket.conflicts = {{(Shape.Default.Conflicts == ConflictMode.LastWriteWins ? "last-write-wins" : "siblings")}}
          request.coordinators = {{(_nodes.IndexOf(node) % 4 == 1 ? 5 : 1)}}
          gossip.watchers = {{_watchers}}
          links { interval = 400ms, timeout = 3s, compare-interval = 8s }
          background.rate = {{_options.MoveRate}}
          tombstones { grace = {{_options.Grace.TotalMilliseconds}}ms, interval = 300ms }
          random-seed = {{Stream($"node {node.Id} {node.Process.Life}").Next(1, int.MaxValue)}}
        }
        """;
}

/// <summary>A node of the simulated cluster: its machine and its disk.</summary>
public sealed class SimNode(SimProcess process, SimDisk disk)
{
    private (byte[]? Saved, ClusterState Read) _state = (null, ClusterState.Empty);

    public NodeId Id { get; } = new(process.Name);

    public SimProcess Process { get; } = process;

    public SimDisk Disk { get; } = disk;

    /// <summary>Settings of this node alone, from its next start.</summary>
    public string Overrides { get; set; } = "";

    /// <summary>dynamo.request.timeout</summary>
    public TimeSpan RequestTimeout { get; set; }

    /// <summary>Null until the first start.</summary>
    internal SimEngine? Engine { get; set; }

    /// <summary>The cluster's state as its store has it. Judges ask far more often than it changes.</summary>
    internal ClusterState State
    {
        get
        {
            var saved = Engine!.GetMeta("cluster");
            if (!saved.AsSpan().SequenceEqual(_state.Saved)) _state = (saved, Read(saved));
            return _state.Read;
        }
    }

    /// <summary>With the tagged entries, which <see cref="State"/> lacks.</summary>
    internal ClusterState FullState
    {
        get
        {
            var from = new ByteReader(Engine!.GetMeta("entries") ?? [0]);
            return State.With(TaggedEntries.Read(ref from));
        }
    }

    /// <summary>Null: the node waits for a cluster.</summary>
    public long? ClusterId => IsMarked || Engine!.GetMeta("waiting") is { Length: > 8 } ? null : Core.Identity.ClusterId.Of(FullState);

    /// <summary>The store is a marked copy that has joined no cluster since.</summary>
    public bool IsMarked => Engine!.GetMeta("waiting") is var row && (row is [_, _, _, _, _, _, _, _, 1]
        || (Engine.IsCopy && !row.AsSpan().SequenceEqual(Actors.Gossip.SavedState.JoinedBy(Engine))));

    /// <summary>By the saved moves, which <see cref="State"/> lacks.</summary>
    public bool IsChangingN
    {
        get
        {
            if (Engine!.GetMeta("moves") is not { } saved) return false;
            var from = new ByteReader(saved);
            return MoveCodec.ReadInto(State, ref from).OpenMoves.Any();
        }
    }

    public IActorRef Root { get; set; } = ActorRefs.Nobody;

    /// <summary>True once it has loaded hash trees that it had saved.</summary>
    public bool HadTrees { get; set; }

    /// <summary>Tombstones that it reaped before its last restart; see <see cref="SimEngine.Reaps"/>.</summary>
    public int Reaps { get; set; }

    /// <summary>It left the cluster or was removed, and does not run again.</summary>
    public bool IsGone { get; set; }

    /// <summary>It has ended by itself for another reason than a complete handoff.</summary>
    public bool WasExpelled { get; set; }

    /// <summary>The reason it gave when it ended.</summary>
    public string LastWords { get; set; } = "";

    /// <summary>Why one of its actors could not go on, now or before a restart: a fault of the product, whatever became of the data.</summary>
    public string? Failure { get; private set; }

    public NodeAddress Address => new(Id.Name, Process.Port);

    private static ClusterState Read(byte[]? saved)
    {
        if (saved is null) return ClusterState.Empty;
        var from = new ByteReader(saved);
        return StateCodec.ReadState(ref from);
    }

    /// <summary>Damages one of the store's records, if it has any.</summary>
    public void DamageRecord(Random random)
    {
        if (Engine!.ScanSummaries(KeyRange.All.First, KeyRange.All.Last, null, 1000) is not { Count: > 0 } held) return;
        Disk.Damage(held[random.Next(held.Count)].Key);
        // The simulated writer has no health timer, and starts the repair with its next commit.
        _ = Engine.SetMetaAsync("scrubbed", []);
    }

    public void NoteFailure()
    {
        if (Process.System is { } system && CoordinatedShutdown.Get(system).ShutdownReason is NodeFailed failed) Failure ??= failed.Words;
    }
}
