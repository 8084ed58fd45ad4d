using Dynamo.Storage.Backend;

namespace Dynamo.Actors.Settings;

/// <summary>
/// The defaults of the request path that depend on CPUs or memory (docs/operate/sizing.md). The store's are in its
/// MemoryBudget.
/// </summary>
/// <param name="Cpus">The processors that .NET reports.</param>
/// <param name="MemoryBytes">dynamo.memory.</param>
internal sealed record NodeSizing(int Cpus, long MemoryBytes)
{
    /// <summary>The size up to which a value does not count against <see cref="RequestBytes"/>.</summary>
    public const int UncountedValueBytes = 16 << 10;

    /// <summary>The memory that every feed stream may keep, including a small duplicate filter.</summary>
    public const int StreamBytes = 48 << 10;

    private const int InFlightPerCoordinator = 1000;
    private const int ConnectionsBesideStreams = 1000;
    private const int MinReaders = 4;
    private const int OtherStoreThreads = 9;

    /// <summary>A configured count replaces this one, and the values that derive from it follow.</summary>
    public int Coordinators { get; init; } = Math.Clamp(Cpus / 4, 1, 8);

    /// <summary>The coordinators that take puts. Each further one divides the batches for the same store writer.</summary>
    public int PutCoordinators => (Coordinators + 3) / 4;

    /// <summary>The actors that read records for gets and queries.</summary>
    public int Readers => Math.Max(MinReaders, 2 * Coordinators);

    public int StoreThreads => Readers + OtherStoreThreads;

    /// <summary>The memory for clients' requests and responses.</summary>
    public long RequestBytes => new MemoryBudget(MemoryBytes).RequestBytes;

    /// <summary>Grows with the coordinators, as far as the uncounted values fit <see cref="RequestBytes"/>.</summary>
    public int InFlight => (int)Math.Clamp(
        RequestBytes / UncountedValueBytes, InFlightPerCoordinator, InFlightPerCoordinator * Coordinators);

    /// <summary>The bytes of large values that are stored at a time while small requests wait.</summary>
    public long LargePutBytes => Cpus * (512L << 10);

    /// <summary>The feed streams that memory allows.</summary>
    public int Streams => StreamsWithin(RequestBytes);

    /// <summary>HTTP connections. One address can hold all streams, and as many other connections as on a small node.</summary>
    public int Connections => ConnectionsBesideStreams + ((Streams + 2) / 3 * 4);

    public static NodeSizing Of(DynamoSettings settings) =>
        new(Environment.ProcessorCount, settings.Storage.MemoryBytes) { Coordinators = settings.Request.Coordinators };

    public static int StreamsWithin(long requestBytes) => (int)Math.Min(requestBytes / 8 / StreamBytes, int.MaxValue);

    public static int StreamsPerCredential(int streams) => streams - (streams / 4);

    public static int ConnectionsPerAddress(int connections) => Math.Max(1, connections / 4 * 3);

    /// <summary>The streams that may hold a connection each, so that their address can still send other requests.</summary>
    /// <param name="connections">dynamo.http.max-connections.</param>
    /// <param name="descriptors">The process's limit of open files. The store and remoting need some too.</param>
    public static int StreamsBeside(int connections, long descriptors)
    {
        var usable = (int)Math.Min(ConnectionsPerAddress(connections), descriptors / 2);
        var reserve = Math.Clamp(usable / 16, 1, ConnectionsPerAddress(ConnectionsBesideStreams));
        return Math.Max(1, usable - reserve);
    }
}
