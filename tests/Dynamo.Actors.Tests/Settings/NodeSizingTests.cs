using Dynamo.Actors.Settings;
using Dynamo.Storage.Backend;
using Dynamo.Tests.Support;

namespace Dynamo.Actors.Tests.Settings;

/// <summary>The relations of all defaults that depend on CPUs or memory, from 1 to 256 CPUs and 128 MiB to 1 TiB.</summary>
public sealed class NodeSizingTests
{
    private const int MaxCpus = 256;
    private const long MaxBytes = 1L << 40;

    // Each step is a fifth larger, so most sizes are no power of two.
    private static readonly long[] Sizes =
    [
        .. Enumerable.Range(0, 100).Select(step => (long)(MemoryBudget.Min * Math.Pow(1.2, step)))
            .TakeWhile(bytes => bytes < MaxBytes),
        MaxBytes,
    ];

    private static readonly NodeSizing[] Machines =
        [.. from cpus in Enumerable.Range(1, MaxCpus) from bytes in Sizes select new NodeSizing(cpus, bytes)];

    private static readonly Dictionary<string, Func<NodeSizing, long>> Defaults = new()
    {
        ["coordinators"] = node => node.Coordinators,
        ["coordinators of puts"] = node => node.PutCoordinators,
        ["readers"] = node => node.Readers,
        ["store threads"] = node => node.StoreThreads,
        ["requests in flight"] = node => node.InFlight,
        ["memory for requests"] = node => node.RequestBytes,
        ["large puts at once"] = node => node.LargePutBytes,
        ["streams"] = node => node.Streams,
        ["streams of a credential"] = node => NodeSizing.StreamsPerCredential(node.Streams),
        ["connections"] = node => node.Connections,
        ["block cache"] = node => StoreOf(node).BlockCacheBytes,
        ["write buffers"] = node => StoreOf(node).WriteBufferBytes,
        ["record cache"] = node => StoreOf(node).RecordCacheBytes,
        ["digest cache"] = node => StoreOf(node).DigestCacheBytes,
        ["write queue"] = node => StoreOf(node).QueueBytes,
        ["commit"] = node => StoreOf(node).CommitBytes,
        ["disk reads"] = node => StoreOf(node).ReadThreads,
        ["background jobs"] = node => StoreOf(node).BackgroundJobs,
    };

    public static TheoryData<string> Names => [.. Defaults.Keys];

    [Theory]
    [MemberData(nameof(Names))]
    public void A_larger_machine_gets_no_less(string name) => Assert.All(Machines, node =>
    {
        var value = Defaults[name];
        var moreBytes = Array.Find(Sizes, bytes => bytes > node.MemoryBytes);
        Assert.InRange(value(node), 1, value(new NodeSizing(node.Cpus + 1, node.MemoryBytes)));
        if (moreBytes > 0) Assert.InRange(value(node), 1, value(new NodeSizing(node.Cpus, moreBytes)));
    });

    [Fact]
    public void Requests_in_flight_fit_their_memory_and_the_queue_of_one_replica()
    {
        var replicaQueue = Given.Settings().Limits.ReplicaQueue;
        Assert.All(Machines, node =>
        {
            Assert.InRange((long)node.InFlight * NodeSizing.UncountedValueBytes, 0, node.RequestBytes);
            // Fair shares may exceed the limit by a tenth.
            Assert.InRange(node.InFlight * 1.1, 1000, replicaQueue);
        });
    }

    [Fact]
    public void Caches_and_buffers_fit_the_budget() => Assert.All(Machines, node =>
    {
        var store = StoreOf(node);
        var caches = store.BlockCacheBytes + store.DigestCacheBytes + store.RecordCacheBytes;
        var free = node.MemoryBytes - caches - store.WriteBufferBytes - store.QueueBytes - node.RequestBytes;
        // The runtime needs memory, and the collector lets the requests' garbage grow as large as they are.
        Assert.InRange(free, Math.Min(node.MemoryBytes / 4, (224 << 20) + node.RequestBytes), long.MaxValue);
    });

    [Theory]
    [InlineData(512, false, 34, 26, 43)]
    [InlineData(4096, false, 333, 125, 2005)]
    [InlineData(32_768, false, 2722, 1021, 19_328)]
    [InlineData(1024, true, 116, 58, 58)]
    public void The_record_cache_gets_the_memory_that_nothing_else_needs(
        long mebibytes, bool isGuest, long blocks, long digests, long records)
    {
        var store = new MemoryBudget(mebibytes << 20) { IsGuest = isGuest, MaxQueueBytes = Given.Settings().Storage.Sqlite.QueueBytes };

        Assert.Equal(
            (blocks, digests, records),
            ((store.BlockCacheBytes + store.NameCacheBytes) >> 20, store.DigestCacheBytes >> 20, store.RecordCacheBytes >> 20));
    }

    [Fact]
    public void Actors_do_not_outnumber_their_threads() => Assert.All(Machines, node =>
    {
        Assert.InRange(node.Coordinators, node.PutCoordinators, node.Cpus);
        Assert.InRange(node.Readers, node.Coordinators, node.StoreThreads - 1);
    });

    [Fact]
    public void The_default_connections_take_no_stream_away() => Assert.All(Machines, node =>
        Assert.InRange(node.Streams, 1, NodeSizing.StreamsBeside(node.Connections, descriptors: long.MaxValue)));

    [Theory]
    [InlineData(null, long.MaxValue)]
    [InlineData(null, 65_536L)]
    [InlineData(null, 1024L)]
    [InlineData(1000, 65_536L)]
    [InlineData(16, 65_536L)]
    public void A_credential_meets_its_own_limit_before_those_that_close_connections(int? configured, long descriptors) =>
        Assert.All(Machines, node =>
        {
            var connections = configured ?? node.Connections;
            var streams = Math.Min(node.Streams, NodeSizing.StreamsBeside(connections, descriptors));
            long[] limits =
                [NodeSizing.StreamsPerCredential(streams), streams, NodeSizing.ConnectionsPerAddress(connections), connections];
            Assert.Equal(limits.Distinct().Order(), limits);
            Assert.InRange(streams, 1, descriptors / 2);
        });

    [Theory]
    [InlineData("", 8000, 2820)]
    [InlineData("limits.in-flight = 50, http.max-connections = 60", 50, 60)]
    public void Settings_take_the_defaults_unless_they_are_configured(string hocon, int inFlight, int connections)
    {
        var settings = Given.Settings($"dynamo {{ request.coordinators = 8, memory = 4GiB \n {hocon} }}");

        Assert.Equal((inFlight, connections), (settings.Limits.InFlight, settings.Http.MaxConnections));
    }

    private static MemoryBudget StoreOf(NodeSizing node) => new(node.MemoryBytes) { Processors = node.Cpus };
}
