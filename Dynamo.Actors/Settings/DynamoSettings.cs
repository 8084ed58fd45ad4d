using System.Collections.Immutable;
using System.Net;
using System.Numerics;
using System.Text;
using System.Text.RegularExpressions;
using Akka.Configuration;
using Dynamo.Core.Buckets;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;
using Dynamo.Protocol;
using Dynamo.Storage;
using Dynamo.Storage.Sqlite;

namespace Dynamo.Actors.Settings;

internal sealed record NodeSettings(NodeId Id, string Zone, int Weight);

internal sealed record ClusterSettings(string Name, ImmutableArray<byte> Secret, ImmutableArray<NodeAddress> Seeds, ImmutableArray<NodeId> Founders)
{
    public bool HoldsFeatureLevel { get; init; }

    /// <summary>The node has neither founders nor seeds, so it is its own founder, and needs no init.</summary>
    public bool IsLone { get; init; }
}

internal sealed record LimitSettings(RequestLimits Requests, int InFlight, int ReplicaQueue, int BatchBytes, int RecordBytes);

internal sealed record TimeoutSettings(TimeSpan ReplicaTimeout, TimeSpan Timeout)
{
    /// <summary>The number of coordinator actors.</summary>
    public int Coordinators { get; init; } = 1;
}

/// <param name="ProbePeers">Other nodes that are asked to ping a silent peer before it is suspected.</param>
/// <param name="SuspicionPeers">Peers to which a node forwards each new suspicion at once.</param>
internal sealed record GossipSettings(
    TimeSpan Interval, int MaxMessageBytes, TimeSpan HeartbeatInterval, int Watchers, double PhiThreshold, TimeSpan AcceptablePause,
    TimeSpan MinDeviation, TimeSpan ProbeTimeout, int ProbePeers, int SuspicionPeers);

/// <param name="MaxSkew">Distance of a node's wall clock from the median of all from which it is reported.</param>
internal sealed record ClockSettings(TimeSpan MaxSkew);

/// <param name="MaxBytes">Limit on bytes of keys and records kept for other nodes.</param>
internal sealed record HintSettings(int Max, long MaxBytes, int Batch, TimeSpan Interval);

/// <param name="ScanBatch">Records read per step of a tree rebuild.</param>
internal sealed record AntiEntropySettings(TimeSpan Interval, int ScanBatch, TimeSpan ScanPause);

/// <param name="Grace">How long a tombstone must stand unchanged; longer than any request or message may live.</param>
/// <param name="Batch">Tombstones checked with the other nodes at a time.</param>
internal sealed record TombstoneSettings(TimeSpan Interval, TimeSpan Grace, int Batch);

/// <param name="RetryInterval">Time before a blocked step is retried.</param>
/// <param name="CompareTimeout">Time limit for the comparison of one partition with one owner.</param>
/// <param name="DropDelay">Time after a partition has moved before its old copy may be dropped.</param>
internal sealed record TransferSettings(TimeSpan RetryInterval, int ChunkBytes, TimeSpan CompareTimeout, TimeSpan DropDelay)
{
    /// <summary>Partitions that a node receives at a time.</summary>
    public int Streams { get; init; } = 4;
}

/// <param name="TargetLatency">Foreground p99 from which background work yields.</param>
internal sealed record BackgroundSettings(TimeSpan TargetLatency)
{
    internal const long MinRate = 64 << 10;

    /// <summary>The limit of a node's bulk moves, in bytes per second.</summary>
    public long Rate { get; init; } = 100 << 20;
}

/// <param name="Hostname">An IP address.</param>
/// <param name="Port">0: the system chooses one.</param>
/// <param name="Tokens">A file; empty: nobody is asked for a token.</param>
/// <param name="Certificate">A PKCS#12 or PEM file; empty: plain HTTP.</param>
internal sealed record HttpSettings(bool IsEnabled, string Hostname, int Port, int MaxConnections, string Tokens, string Certificate, string CertificatePassword)
{
    /// <summary>A PEM file; empty: the certificate's file has the key.</summary>
    public string CertificateKey { get; init; } = "";

    /// <summary>How long a stopping node goes on serving while it is not ready.</summary>
    public TimeSpan ShutdownDelay { get; init; }
}

/// <param name="IsTrusted">The node may serve other machines without authentication.</param>
/// <param name="HttpHosts">Further names by which HTTP callers without tokens reach the node.</param>
internal sealed record NetworkSettings(bool IsTrusted, ImmutableArray<string> HttpHosts);

/// <param name="OtlpEndpoint">Null: metrics and traces are sent nowhere.</param>
/// <param name="IsOtlpOverHttp">Protobuf over HTTP; otherwise gRPC.</param>
internal sealed record TelemetrySettings(Uri? OtlpEndpoint, bool IsOtlpOverHttp, TimeSpan MetricsInterval);

/// <summary>A node's settings: hocon/reference.conf, typed and validated. Read once, when the node starts.</summary>
public sealed partial record DynamoSettings
{
    private static readonly string[] LogLevels = ["OFF", "ERROR", "WARNING", "INFO", "DEBUG"];
    private const string Transport = "akka.remote.dot-netty.tcp";
    private static readonly TimeSpan Millisecond = TimeSpan.FromMilliseconds(1);
    private static readonly TimeSpan Minute = TimeSpan.FromMinutes(1);

    // A larger set travels in slices. With the largest value and batch (8 MiB each), a slice fits a 16 MiB frame.
    internal const int SliceBytes = 4 << 20;

    // Room in a message for keys, names of writes and the envelope.
    internal const int MessageOverhead = 1 << 20;

    private DynamoSettings(SettingsReader all)
    {
        var cluster = all.Section("cluster");
        var storage = WithMemory(ReadStorage(all.Section("storage")), all);
        var sizing = ReadSizing(all.Section("request"), storage.MemoryBytes);
        Node = ReadNode(all.Section("node"));
        Cluster = ReadCluster(cluster, [.. cluster.TextList("seeds").Select(seed => Address(cluster, seed))], Node.Id);
        Partitions = ReadPartitions(all.Section("ring"));
        Bucket = ReadBucket(all.Section("bucket"));
        Limits = ReadLimits(all.Section("limits"), sizing);
        Request = ReadRequest(all.Section("request"), sizing);
        Gossip = ReadGossip(all.Section("gossip"));
        Clock = new(all.Section("clock").Duration("max-skew", TimeSpan.FromMilliseconds(10), TimeSpan.FromHours(1)));
        Hints = ReadHints(all.Section("hints"));
        AntiEntropy = ReadAntiEntropy(all.Section("anti-entropy"));
        Transfers = ReadTransfers(all.Section("transfers"));
        Tombstones = ReadTombstones(all.Section("tombstones"));
        Background = ReadBackground(all.Section("background"));
        Storage = storage with { Rename = FormerName.Read(cluster) };
        Http = ReadHttp(all.Section("http"), sizing);
        Network = ReadNetwork(all.Section("network"));
        Telemetry = ReadTelemetry(all.Section("telemetry"));
        RandomSeed = all.Number("random-seed", 0, int.MaxValue);
        Links = LinkSettings.Read(all.Section("links"));
    }

    /// <summary>All defaults, for <see cref="Config.WithFallback"/>.</summary>
    internal static Config Reference { get; } = ConfigurationFactory.FromResource("reference.conf", typeof(DynamoSettings).Assembly);

    internal NodeSettings Node { get; init; }

    internal ClusterSettings Cluster { get; init; }

    internal int Partitions { get; init; }

    internal NetworkSettings Network { get; init; }

    internal BucketOptions Bucket { get; init; }

    internal LimitSettings Limits { get; init; }

    internal TimeoutSettings Request { get; init; }

    internal GossipSettings Gossip { get; init; }

    internal ClockSettings Clock { get; init; }

    internal HintSettings Hints { get; init; }

    internal AntiEntropySettings AntiEntropy { get; init; }

    internal TransferSettings Transfers { get; init; }

    internal TombstoneSettings Tombstones { get; init; }

    internal BackgroundSettings Background { get; init; }

    internal StorageSettings Storage { get; init; }

    internal HttpSettings Http { get; init; }

    internal TelemetrySettings Telemetry { get; init; }

    internal int RandomSeed { get; init; }

    internal LinkSettings Links { get; init; }

    /// <param name="given">The node's own file, without fallbacks.</param>
    /// <exception cref="SettingsException">A key is not a setting, or a value is not allowed.</exception>
    internal static DynamoSettings From(Config given)
    {
        RefuseUnknown(given);
        var settings = new DynamoSettings(new SettingsReader(given.WithFallback(Reference), "dynamo"));
        CheckFrame(given, settings);
        var akka = new SettingsReader(given.WithFallback(Reference), "akka");
        if (!LogLevels.Contains(akka.Text("loglevel"), StringComparer.OrdinalIgnoreCase)) throw akka.Refused("loglevel", string.Join(" or ", LogLevels));
        return settings;
    }

    // Akka.Remote drops a message that is larger than a frame. Every sender keeps to a bound that follows from the settings, and the frame must hold the largest.
    private static void CheckFrame(Config given, DynamoSettings settings)
    {
        if (!given.HasPath(AgreedSettings.FrameSize)) return;
        int[] bounds = [SliceBytes, settings.Limits.Requests.MaxValueBytes, settings.Limits.BatchBytes, settings.Transfers.ChunkBytes, settings.Gossip.MaxMessageBytes];
        var needed = bounds.Max() + MessageOverhead;
        if (new SettingsReader(given, Transport).Size("maximum-frame-size", 0, int.MaxValue) < needed)
            throw new SettingsException($"{AgreedSettings.FrameSize} = {given.GetString(AgreedSettings.FrameSize)} is less than {needed} bytes, which the largest value and batch need (dynamo.limits)");
    }

    private static void RefuseUnknown(Config given)
    {
        if (given.IsEmpty) return;
        if (given.HasPath("dynamo")) RefuseUnknown(given, "dynamo", Reference);
        // Whoever misspells enable-ssl would have none. The rest of akka has sections with names of the user's own.
        if (given.HasPath(Transport)) RefuseUnknown(given, Transport, Reference, WireConfig.Fallback, WireConfig.LoadRemoteDefaults());
    }

    private static void RefuseUnknown(Config given, string section, params Config[] references)
    {
        var known = references.Select(r => r.GetConfig(section).Root.GetObject()).ToArray();
        SettingsReader.RefuseUnknown(given.GetConfig(section).Root.GetObject(), known, section, free: $"{Transport}.ssl.roles");
    }

    private static NodeSettings ReadNode(SettingsReader node)
    {
        var name = node.Text("name");
        if (!NodeName().IsMatch(name)) throw node.Refused("name", $"a name of 1 to {NodeId.MaxLength} characters from a-z A-Z 0-9 . _ -");
        return new NodeSettings(new NodeId(name), node.Text("zone"), node.Number("weight", Claim.MinWeight, Claim.MaxWeight));
    }

    private static ClusterSettings ReadCluster(SettingsReader cluster, ImmutableArray<NodeAddress> seeds, NodeId self)
    {
        var name = cluster.Text("name");
        if (!NodeName().IsMatch(name)) throw cluster.Refused("name", $"a name of 1 to {NodeId.MaxLength} characters from a-z A-Z 0-9 . _ -");
        var former = cluster.Text("former-name");
        if (former.Length > 0 && (former == name || !NodeName().IsMatch(former)))
            throw cluster.Refused("former-name", "empty, or the name that the cluster had before dynamo.cluster.name");
        // A rename must not invalidate the contexts that clients hold.
        var secret = cluster.Text("secret") is { Length: > 0 } given ? given : $"no secret: {(former.Length > 0 ? former : name)}";
        var founders = cluster.TextList("founders");
        foreach (var founder in founders)
            if (!NodeName().IsMatch(founder)) throw cluster.Refused("founders", $"node names (got '{founder}')");
        var isLone = founders.Count == 0 && seeds.IsEmpty;
        if (isLone) founders = [self.Name];
        return new ClusterSettings(name, [.. Encoding.UTF8.GetBytes(secret)], seeds, [.. founders.Select(f => new NodeId(f))])
        {
            IsLone = isLone,
            HoldsFeatureLevel = cluster.OneOf("hold-feature-level", ("on", true), ("off", false)),
        };
    }

    private static NodeAddress Address(SettingsReader cluster, string text)
    {
        try
        {
            return NodeAddress.Parse(text);
        }
        catch (FormatException)
        {
            throw cluster.Refused("seeds", $"host:port (got '{text}')");
        }
    }

    private static int ReadPartitions(SettingsReader ring)
    {
        var partitions = ring.Number("partitions", 1, HashRing.MaxPartitions);
        return BitOperations.IsPow2(partitions) ? partitions : throw ring.Refused("partitions", $"a power of two up to {HashRing.MaxPartitions}");
    }

    private static BucketOptions ReadBucket(SettingsReader bucket)
    {
        var n = bucket.Number("n", 1, QuorumRules.MaxN);
        return new BucketOptions(
            new QuorumRules(n, bucket.Number("r", 1, n), bucket.Number("w", 1, n)),
            bucket.OneOf("conflicts", ConflictWords.All),
            bucket.Number("warn-siblings", 1, 1_000_000),
            ReadTtl(bucket));
    }

    private static long ReadTtl(SettingsReader bucket) =>
        bucket.Text("ttl") == "never" ? 0 : (long)bucket.Duration("ttl", TimeSpan.FromMilliseconds(BucketOptions.MinTtlMs), TimeSpan.FromMilliseconds(BucketOptions.MaxTtlMs)).TotalMilliseconds;

    private static LimitSettings ReadLimits(SettingsReader limits, NodeSizing sizing) => new(
        new RequestLimits(limits.Size("key-bytes", 1, 16 << 10), limits.Size("value-bytes", 0, 8 << 20)),
        limits.NumberOrAuto("in-flight", 1, 10_000_000) ?? sizing.InFlight,
        limits.Number("replica-queue", 1, 10_000_000),
        limits.Size("batch-bytes", 1 << 10, 8 << 20),
        limits.Size("record-bytes", 1 << 10, 12 << 20));

    private static TimeoutSettings ReadRequest(SettingsReader request, NodeSizing sizing) => new(
        request.Duration("replica-timeout", Millisecond, Minute),
        request.Duration("timeout", Millisecond, Minute))
    { Coordinators = sizing.Coordinators };

    private static HintSettings ReadHints(SettingsReader hints) => new(
        hints.Number("max", 0, int.MaxValue),
        hints.LongSize("max-bytes", 0, 1L << 40),
        hints.Number("batch", 1, 10_000),
        hints.Duration("interval", Millisecond, Minute));

    private static AntiEntropySettings ReadAntiEntropy(SettingsReader antiEntropy) => new(
        antiEntropy.Duration("interval", Millisecond, Minute),
        antiEntropy.Number("scan-batch", 1, 100_000),
        antiEntropy.Duration("scan-pause", TimeSpan.Zero, Minute));

    private static TransferSettings ReadTransfers(SettingsReader transfers) => new(
        transfers.Duration("retry-interval", Millisecond, Minute),
        transfers.Size("chunk-bytes", 1 << 10, 8 << 20),
        transfers.Duration("compare-timeout", Millisecond, TimeSpan.FromHours(1)),
        transfers.Duration("drop-delay", TimeSpan.Zero, TimeSpan.FromDays(1)))
    { Streams = transfers.Number("streams", 1, 64) };

    private static TombstoneSettings ReadTombstones(SettingsReader tombstones) => new(
        tombstones.Duration("interval", Millisecond, Minute),
        tombstones.Duration("grace", TimeSpan.FromSeconds(1), TimeSpan.FromDays(30)),
        tombstones.Number("batch", 1, 10_000));

    private static BackgroundSettings ReadBackground(SettingsReader background) =>
        new(background.Duration("target-latency", Millisecond, Minute))
        {
            Rate = background.LongSize("rate", BackgroundSettings.MinRate, 1L << 40),
        };

    private static GossipSettings ReadGossip(SettingsReader gossip) => new(
        gossip.Duration("interval", Millisecond, Minute),
        gossip.Size("max-message-bytes", 1 << 10, 8 << 20),
        gossip.Duration("heartbeat-interval", Millisecond, Minute),
        gossip.Number("watchers", 1, 100),
        gossip.Fraction("phi-threshold", 1, 100),
        gossip.Duration("acceptable-pause", TimeSpan.Zero, Minute),
        gossip.Duration("min-deviation", Millisecond, Minute),
        gossip.Duration("probe-timeout", Millisecond, Minute),
        gossip.Number("probe-peers", 0, 20),
        gossip.Number("suspicion-peers", 1, 20));

    private static StorageSettings ReadStorage(SettingsReader storage) => new(
        storage.OneOf("engine", ("rocksdb", "rocksdb"), ("sqlite", "sqlite"), ("memory", "memory")),
        new SqliteSettings(
            storage.Text("data-dir") is { Length: > 0 } dir ? dir : throw storage.Refused("data-dir", "a folder"),
            storage.OneOf("durability", ("commit", true), ("os", false)),
            storage.Number("commit-writes", 1, 1_000_000),
            storage.Size("commit-bytes", 1, 1 << 30),
            storage.Number("queue-writes", 1, 10_000_000),
            storage.LongSize("queue-bytes", 1, 1L << 40)))
    {
        RequiresStore = storage.OneOf("require-store", ("on", true), ("off", false)),
        CompactionRate = storage.LongSize("compaction-rate", 1 << 20, 1L << 40),
        ReserveBytes = storage.Text("reserve") == "auto" ? null : storage.LongSize("reserve", 0, 1L << 50),
    };

    private static NodeSizing ReadSizing(SettingsReader request, long memoryBytes)
    {
        var auto = new NodeSizing(Environment.ProcessorCount, memoryBytes);
        return auto with { Coordinators = request.NumberOrAuto("coordinators", 1, 64) ?? auto.Coordinators };
    }

    private static StorageSettings WithMemory(StorageSettings storage, SettingsReader all)
    {
        const long min = StorageSettings.MinMemoryBytes;
        if (all.Text("memory") != "auto") return storage with { MemoryBytes = all.LongSize("memory", min, 1L << 40) };
        return storage.MemoryBytes >= min ? storage : throw new SettingsException(
            $"a node needs at least {min >> 20} MiB of memory, and this process is limited to "
            + $"{storage.MemoryBytes >> 20} MiB (dynamo.memory): raise the container's limit");
    }

    private static HttpSettings ReadHttp(SettingsReader http, NodeSizing sizing) => new(
        http.OneOf("enabled", ("on", true), ("off", false)),
        ReadIpAddress(http),
        http.Number("port", 0, ushort.MaxValue),
        http.NumberOrAuto("max-connections", 1, 1_000_000) ?? sizing.Connections,
        http.Text("tokens"),
        http.Section("certificate").Text("path"),
        http.Section("certificate").Text("password"))
    {
        CertificateKey = http.Section("certificate").Text("key"),
        ShutdownDelay = http.Duration("shutdown-delay", TimeSpan.Zero, 5 * Minute),
    };

    private static NetworkSettings ReadNetwork(SettingsReader network) => new(
        network.OneOf("trusted", ("on", true), ("off", false)),
        [.. network.TextList("http-hosts").Select(host => Uri.CheckHostName(host) == UriHostNameType.Dns
            ? host.TrimEnd('.') : throw network.Refused("http-hosts", "host names, without a scheme, a port or a wildcard"))]);

    private static TelemetrySettings ReadTelemetry(SettingsReader telemetry) => new(
        telemetry.Text("otlp-endpoint") is { Length: > 0 } given ? ReadUrl(telemetry, given) : null,
        telemetry.OneOf("otlp-protocol", ("grpc", false), ("http", true)),
        telemetry.Duration("metrics-interval", TimeSpan.FromSeconds(1), TimeSpan.FromHours(1)));

    private static Uri ReadUrl(SettingsReader telemetry, string given) =>
        Uri.TryCreate(given, UriKind.Absolute, out var url) && (url.Scheme == Uri.UriSchemeHttp || url.Scheme == Uri.UriSchemeHttps) && url.Host.Length > 0
            ? url : throw telemetry.Refused("otlp-endpoint", "a URL such as http://collector:4317, or an empty string");

    private static string ReadIpAddress(SettingsReader http)
    {
        var hostname = http.Text("hostname");
        if (hostname == "localhost") return IPAddress.Loopback.ToString();
        return IPAddress.TryParse(hostname, out var address) ? address.ToString() : throw http.Refused("hostname", "an IP address or localhost");
    }

    [GeneratedRegex(@"^[A-Za-z0-9._-]{1,64}\z", RegexOptions.ExplicitCapture, 1000)]
    private static partial Regex NodeName();
}
