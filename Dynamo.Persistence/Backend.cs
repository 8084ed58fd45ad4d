using System.Runtime.CompilerServices;
using Akka.Actor;
using Akka.Persistence;
using Dynamo.Client;
using Dynamo.Persistence.Sequencing;
using Dynamo.Persistence.Store;

namespace Dynamo.Persistence;

/// <summary>What a journal shares with its snapshot store and its read journal.</summary>
internal sealed class Backend
{
    public Backend(ExtendedActorSystem system, IDynamoClient client, JournalSettings settings)
    {
        Settings = settings;
        Records = new(client, new(settings.Bucket), system);
        Snapshots = new(Records, settings.ValueBytes);
        Writers = new(Records, Admission);
        Deletions = new(Records, Snapshots, Admission, settings.PurgeDelay);
        Codec = new(system, settings);
        Feed = new(client, Records);
        Purger = new(Records, Snapshots, settings.PurgeDelay, new PurgeGate(Records, Feed));
        Watcher = new(Records);
    }

    public JournalSettings Settings { get; }

    public MajorityRecords Records { get; }

    public OperationAdmission Admission { get; } = new();

    /// <summary>What each recovering actor has asked the snapshot store for.</summary>
    public ConditionalWeakTable<IActorRef, SnapshotSelectionCriteria> SnapshotCriteria { get; } = [];

    public Deletions Deletions { get; }

    public Writers Writers { get; }

    public Snapshots Snapshots { get; }

    public EventCodec Codec { get; }

    public EventFeed Feed { get; }

    public Purger Purger { get; }

    public OrderWatcher Watcher { get; }

    /// <summary>That of the running journal, if it has a sequencer.</summary>
    public Standby? Standby { get; set; }

    public EventLog LogOf(string id) => new(Records, id);

    /// <summary>The health of a plugin's circuit breaker, unless the cluster fails a read.</summary>
    public async Task<PersistenceHealthCheckResult> CheckHealthAsync(
        Task<PersistenceHealthCheckResult> breaker, CancellationToken cancellation)
    {
        try
        {
            await Records.PingAsync(cancellation).ConfigureAwait(false);
            return await breaker.ConfigureAwait(false);
        }
        catch (Exception e) when (e is DynamoException or InvalidDataException)
        {
            return new(PersistenceHealthStatus.Unhealthy, e.Message, e);
        }
    }
}
