using System.Diagnostics;
using Dynamo.Cli.Shared;
using Dynamo.Client;
using Dynamo.Client.Admin;
using Dynamo.Core.Access;
using Dynamo.Core.Gossip;
using Dynamo.Core.Identity;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;

namespace Dynamo.Cli.Local;

/// <summary>The options of `dynamo up`.</summary>
/// <param name="Add">Number of nodes to add; they wait until an operator joins them.</param>
/// <param name="Set">Settings for all nodes, kept for later starts.</param>
/// <param name="Unset">Keys of such settings to forget.</param>
internal sealed record UpRequest(
    int? Nodes, int? Port, int? HttpPort, string? Engine, int? Add, IReadOnlyList<(string Key, string Value)> Set, IReadOnlyList<string> Unset)
{
    public int? Zones { get; init; }

    /// <summary>The name of a new cluster that is one of several data centres, and their number.</summary>
    public (string Name, int Of)? Site { get; init; }

    /// <summary>That new cluster is to be linked to one that exists.</summary>
    public bool NeedsLink { get; init; }

    public bool ChangesSettings => Set.Count + Unset.Count > 0;

    /// <summary>The request without what the cluster has already, so that an interrupted command can be repeated.</summary>
    public UpRequest Beyond(LocalCluster known) => this with
    {
        Port = Port == NodeAddress.Parse(known.Present[0].Address).Port ? null : Port,
        HttpPort = HttpPort == known.Present[0].HttpPort ? null : HttpPort,
        Set = [.. Set.Where(setting => known.GivenSettings.GetValueOrDefault(setting.Key) != setting.Value)],
        Unset = [.. Unset.Where(known.GivenSettings.ContainsKey)],
    };
}

/// <summary>Starts a local cluster: a new one, or the stopped nodes of the folder's cluster with their data.</summary>
internal static class LocalStart
{
    public const int MaxNodes = 50;
    public const int FirstPort = 7100;
    private static readonly TimeSpan InitLimit = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan AskLimit = TimeSpan.FromSeconds(1);

    // A request to a node that does not listen yet is lost, so it is retried soon, but less often on a slow machine.
    private static readonly TimeSpan FirstAskLimit = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan LastAskLimit = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan Between = TimeSpan.FromMilliseconds(50);

    /// <summary>An administrator for starting nodes: opened only once they run, and quick to retry a node that was not listening yet.</summary>
    public static Lazy<DynamoAdmin> Admin() => new(() =>
        DynamoAdmin.Open(new DynamoClientOptions { Tls = TlsFromEnvironment.Read(), AkkaConfig = "akka.remote.retry-gate-closed-for = 100ms" }));

    /// <exception cref="UsageException">The request is invalid.</exception>
    /// <exception cref="FailedException">
    /// A node does not start. The others are stopped again, but for those of a cluster that was there before: they serve without it.
    /// </exception>
    public static async Task<LocalCluster> RunAsync(ClusterFolder folder, UpRequest asked, Lazy<DynamoAdmin> admin, CancellationToken cancellation)
    {
        // Ctrl-C is only heeded once the command has returned to its caller. Until then it ends the process at once, which would leave the nodes running.
        await Task.Yield();
        if (folder.Load() is { IsStarting: true } begun && begun.Present.Any(NodeProcesses.IsRunning)) asked = asked.Beyond(begun);
        // The lock makes the folder, and nothing is written for a request that is refused.
        var planned = Plan(folder, asked);
        if (TlsFromEnvironment.Read() is not null && !NodeFiles.MayEnableTls(folder, planned))
            throw new FailedException($"the cluster in {folder.Path} has no TLS: unset the DYNAMO_TLS_* variables");
        if (asked.ChangesSettings) await NodeFiles.CheckGivenAsync(folder, planned, cancellation);
        using var _ = folder.Lock();
        var servesWithout = asked.Add is null && folder.Load() is not null;
        var cluster = Plan(folder, asked) with { IsStarting = true };
        var running = cluster.Present.Where(NodeProcesses.IsRunning).ToArray();
        // Adding nodes to a running cluster leaves stopped ones alone: a lost node may be the one that a new node replaces.
        var missing = (asked.Add is { } add && running.Length > 0 ? cluster.Nodes.TakeLast(add) : cluster.Present.Except(running)).ToArray();
        cluster = HttpPorts.Give(cluster, missing, asked.HttpPort);
        missing = [.. missing.Select(m => cluster.Nodes.Single(n => n.Name == m.Name))];
        var busy = missing.Select(m => (Node: m, Why: WhyBusy(m, isAlone: running.Length == 0))).Where(m => m.Why is not null).ToArray();
        // A cluster that runs already can do without a node whose port is taken.
        if (busy.Length > 0 && (running.Length == 0 || asked.Add is not null || busy.Length == missing.Length)) throw new FailedException(busy[0].Why!);
        missing = [.. missing.Except(busy.Select(b => b.Node))];
        await NodeFiles.CheckOwnAsync(folder, cluster, missing, cancellation);
        folder.Save(cluster);
        NodeFiles.Write(folder, cluster, missing);

        var started = new List<LocalNode>();
        IReadOnlyList<string> failures;
        try
        {
            foreach (var node in missing)
            {
                started.Add(NodeProcesses.Start(folder, node, cluster.Engine));
                cluster = cluster.With(started[^1]);
                folder.Save(cluster);
            }
            (cluster, failures) = await UntilAgreedAsync(folder, cluster, admin.Value, [.. running, .. started], servesWithout, cancellation);
        }
        catch
        {
            await NodeProcesses.StopAsync(started);
            folder.Save(cluster.With(started.Select(n => n.Stopped())));
            throw;
        }
        failures = [.. busy.Select(b => b.Why!), .. failures];
        if (failures.Count == 0) folder.Save(cluster = cluster with { IsStarting = false });
        return failures.Count == 0 ? cluster : throw new FailedException($"{string.Join("; ", failures)}. The other nodes run in the background: 'dynamo down --dir {ShellQuoting.Quote(folder.Path)}' stops them");
    }

    private static LocalCluster Plan(ClusterFolder folder, UpRequest asked)
    {
        var known = folder.Load();
        if (asked.Unset.FirstOrDefault(key => known?.GivenSettings.ContainsKey(key) != true) is { } unknown)
        {
            var there = known?.GivenSettings.Count > 0 ? $": it has {string.Join(", ", known.GivenSettings.Keys.Order())}" : "";
            throw new UsageException($"--unset {unknown}: the cluster in {folder.Path} has no such setting{there}");
        }
        return Plan(folder, known, asked).With(asked.Set, asked.Unset);
    }

    private static LocalCluster Plan(ClusterFolder folder, LocalCluster? cluster, UpRequest asked)
    {
        if (cluster is not { } known)
            return asked.Add is null ? New(asked) : throw new UsageException($"there is no cluster in {folder.Path} to add nodes to: --nodes sets how many a new one has");
        if (asked.Nodes is { } nodes && nodes != known.Present.Count)
            throw new UsageException($"the cluster in {folder.Path} has {known.Present.Count} nodes, not {nodes}: leave --nodes out, name another folder with --dir, or add nodes with --add");
        if (asked.Engine is { } engine && (engine == "memory") != (known.Engine == "memory"))
            throw new UsageException($"the cluster in {folder.Path} keeps its data in {known.Engine}, not {engine}: leave --engine out, or name another folder with --dir");
        if (asked.Zones is { } zones && zones != known.Zones)
            throw new UsageException($"the cluster in {folder.Path} has {known.Zones ?? 0} zones, not {zones}: leave --zones out, or name another folder with --dir");
        // Each node converts its store at its next start.
        known = known with { Engine = asked.Engine ?? known.Engine };
        var running = known.Present.Count(NodeProcesses.IsRunning);
        if (running > 0 && asked.ChangesSettings)
            throw new UsageException($"the cluster in {folder.Path} is running, and settings are read at startup: run 'dynamo down --dir {ShellQuoting.Quote(folder.Path)}' first");
        if (running > 0 && asked.Port is not null)
            throw new UsageException($"the cluster in {folder.Path} is running: omit --port");
        if (running > 0 && asked is { HttpPort: not null, Add: null })
            throw new UsageException($"the cluster in {folder.Path} is running: omit --http-port");
        if (asked.Add is { } add) return More(known, add);
        if (running == known.Present.Count && !known.IsStarting)
            throw new UsageException($"the cluster in {folder.Path} is running: 'dynamo down --dir {ShellQuoting.Quote(folder.Path)}' stops it");
        return asked.Port is { } port ? known.With(known.Present.Select((n, i) => n with { Address = $"127.0.0.1:{port + i}", HttpPort = null })) : known;
    }

    // Names are never reused, nor are the ports of nodes that have left: they may still be running.
    private static LocalCluster More(LocalCluster known, int add)
    {
        if (add < 1 || known.Present.Count + add > MaxNodes) throw new UsageException($"--add must be between 1 and {MaxNodes - known.Present.Count} (got {add})");
        var last = known.Nodes.Max(n => NodeAddress.Parse(n.Address).Port);
        var ports = LocalPorts.From(last + 1, add, known.Nodes.Select(n => n.HttpPort ?? 0).ToHashSet());
        var more = ports.Select((port, i) => new LocalNode($"n{known.Nodes.Count + i + 1}", $"127.0.0.1:{port}", 0, 0));
        return known with { Nodes = [.. known.Nodes, .. more], Founders = known.FounderNames };
    }

    private static LocalCluster New(UpRequest asked)
    {
        var (nodes, port) = (asked.Nodes ?? 5, asked.Port ?? FirstPort);
        if (nodes is < 1 or > MaxNodes) throw new UsageException($"--nodes must be between 1 and {MaxNodes} (got {nodes})");
        if (port < 1 || port + nodes - 1 > 65535) throw new UsageException($"--port must be between 1 and {65536 - nodes} for {nodes} nodes (got {port})");
        if (asked.Zones < 1 || asked.Zones > nodes)
            throw new UsageException($"--zones must be between 1 and {nodes}, the number of nodes (got {asked.Zones})");
        // A unique name: nodes of two local clusters that meet at a port must not accept each other as members.
        return new LocalCluster(asked.Site?.Name ?? $"local-{Random.Shared.Next(1 << 24):x6}", asked.Engine ?? "rocksdb", [.. Enumerable.Range(0, nodes).Select(i => new LocalNode($"n{i + 1}", $"127.0.0.1:{port + i}", 0, 0))])
        {
            Zones = asked.Zones,
            Datacenters = asked.Site?.Of,
            NeedsLink = asked.NeedsLink,
        };
    }

    /// <param name="isAlone">No node of the cluster runs, so that their ports may be changed.</param>
    /// <returns>Null: the node's ports are free.</returns>
    private static string? WhyBusy(LocalNode node, bool isAlone)
    {
        var port = NodeAddress.Parse(node.Address).Port;
        if (!LocalPorts.IsFree(port)) return $"port {port}, for node {node.Name}, is in use{(isAlone ? ": choose other ports with --port" : "")}";
        return node.HttpPort is { } http && !LocalPorts.IsFree(http) ? $"port {http}, for HTTP of node {node.Name}, is in use{(isAlone ? ": choose other ports with --http-port" : "")}" : null;
    }

    /// <returns>The cluster, and why nodes did not start without which it serves.</returns>
    private static async Task<(LocalCluster Cluster, IReadOnlyList<string> Failures)> UntilAgreedAsync(
        ClusterFolder folder, LocalCluster cluster, DynamoAdmin admin, List<LocalNode> awaited, bool servesWithout, CancellationToken cancellation)
    {
        var failures = new List<string>();
        var (progress, clock) = (new StartProgress(), Stopwatch.StartNew());
        for (var timeout = FirstAskLimit; ; timeout = Min(timeout * 1.25, LastAskLimit))
        {
            var statuses = await StatusesAsync(admin, awaited, timeout);
            if (await IsAgreedAsync(admin, cluster, awaited, statuses)) break;
            if (awaited.Find(n => !NodeProcesses.IsRunning(n)) is { } dead)
            {
                // Ctrl-C reaches young nodes as well.
                cancellation.ThrowIfCancellationRequested();
                awaited.Remove(dead);
                var gone = await GoneAsync(admin, awaited, [dead]);
                if (gone.Length == 0) failures.Add($"node {dead.Name} died while starting: {NodeProcesses.LastWords(folder, dead.Name)}");
                if (failures.Count > 0 && (!servesWithout || awaited.Count == 0)) throw new FailedException(string.Join("; ", failures));
                cluster = cluster.With(gone.Length > 0 ? gone : [dead.Stopped()]);
                folder.Save(cluster);
                continue;
            }
            await Task.Delay(Between, cancellation);
            if (!progress.HasStalled([.. awaited.Zip(statuses, StartOf)], clock.Elapsed)) continue;
            failures.Add($"{await WhoIsLateAsync(admin, awaited)}, and the start has made no progress for "
                + $"{StartProgress.StallLimit.TotalSeconds}s: see the logs in {folder.Path}");
            return servesWithout ? (cluster, failures) : throw new FailedException(string.Join("; ", failures));
        }
        // A node that has left or was removed while it did not run learns so from the others, and ends itself soon.
        var leaving = await GoneAsync(admin, awaited, awaited);
        if (leaving.Length > 0) folder.Save(cluster = cluster.With(leaving));
        return (cluster, failures);
    }

    private static NodeStart StartOf(LocalNode node, NodeStatus? status) =>
        new(node.Name, NodeProcesses.WorkOf(node), status?.StateHash, HasRing: status?.RingEpoch > 0);

    private static async Task<string> WhoIsLateAsync(DynamoAdmin admin, List<LocalNode> nodes)
    {
        var statuses = await StatusesAsync(admin, nodes, AskLimit);
        var silent = nodes.Where((_, i) => statuses[i] is null).Select(n => $"node {n.Name} (process {n.ProcessId})").ToArray();
        if (silent.Length > 0) return $"{string.Join(" and ", silent)} did not answer";
        var unready = nodes.Zip(statuses, (node, status) => Readiness.WhyNot(status!) is { } why ? $"node {node.Name} ({why})" : null);
        return unready.OfType<string>().FirstOrDefault() is { } first ? $"{first} did not join" : "the nodes did not agree on the ring";
    }

    private static TimeSpan Min(TimeSpan a, TimeSpan b) => a < b ? a : b;

    private static async Task<bool> IsAgreedAsync(DynamoAdmin admin, LocalCluster cluster, List<LocalNode> nodes, NodeStatus?[] statuses)
    {
        if (statuses.All(s => s is { RingEpoch: > 0 } && s.StateHash == statuses[0]!.StateHash && s.Members >= nodes.Count
            && !nodes.Exists(n => s.Unreachable.Contains(new NodeId(n.Name)))))
            return true;
        NodeStatus[] waiting =
            [.. statuses.OfType<NodeStatus>().Where(status => status.Conditions.HasFlag(NodeConditions.WaitsForCluster))];
        if (waiting.Length == cluster.Present.Count) await InitAsync(admin, NodeAddress.Parse(nodes[0].Address), waiting);
        else Introduce(admin, nodes, statuses);
        return false;
    }

    // The folder has all of the cluster's nodes, so no other node can have the cluster that they wait for.
    private static Task<InitResult> InitAsync(DynamoAdmin admin, NodeAddress contact, NodeStatus[] waiting) =>
        Array.Exists(waiting, status => status.Conditions.HasFlag(NodeConditions.WaitsAsCopy))
            ? admin.InitFromCopiesAsync(contact, acceptsAbsent: false, InitLimit)
            : admin.InitAsync(contact, InitLimit);

    // Gossip alone needs several rounds of a second each, so nodes that differ are told to gossip at once.
    private static void Introduce(DynamoAdmin admin, List<LocalNode> nodes, NodeStatus?[] statuses)
    {
        var first = Array.FindIndex(statuses, s => s is not null);
        for (var i = first + 1; i < statuses.Length; i++)
        {
            if (statuses[i] is not { } status || status.StateHash == statuses[first]!.StateHash) continue;
            var (one, other) = (NodeAddress.Parse(nodes[first].Address), NodeAddress.Parse(nodes[i].Address));
            admin.Introduce(one, other);
            admin.Introduce(other, one);
        }
    }

    // Those of the nodes that have left or were removed: they end themselves, and the others know.
    private static async Task<LocalNode[]> GoneAsync(DynamoAdmin admin, IEnumerable<LocalNode> others, IEnumerable<LocalNode> nodes)
    {
        foreach (var node in others.Where(NodeProcesses.IsRunning))
        {
            try
            {
                var cluster = await admin.ClusterAsync(NodeAddress.Parse(node.Address), AskLimit);
                return [.. nodes.Where(n => cluster.Find(new NodeId(n.Name)) is { IsGone: true }).Select(n => n with { IsGone = true })];
            }
            catch (DynamoUnavailableException)
            {
                // This node has only just started; the next one may be ready.
            }
        }
        return [];
    }

    /// <summary>Gets each node's status; null for one that does not answer.</summary>
    public static Task<NodeStatus?[]> StatusesAsync(DynamoAdmin admin, IEnumerable<LocalNode> nodes, TimeSpan timeout) =>
        Task.WhenAll(nodes.Select(n => admin.TryStatusAsync(NodeAddress.Parse(n.Address), timeout)));
}
