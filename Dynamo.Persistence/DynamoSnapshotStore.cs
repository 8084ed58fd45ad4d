using Akka.Configuration;
using Akka.Persistence;
using Akka.Persistence.Snapshot;

namespace Dynamo.Persistence;

/// <summary>The snapshot store plugin. Users' HOCON names this class.</summary>
internal sealed class DynamoSnapshotStore(Config config) : SnapshotStore
{
    private readonly Backend _backend = Backends.Of(Context.System).NamedIn(config);

    public override Task<PersistenceHealthCheckResult> CheckHealthAsync(CancellationToken cancellationToken = default) =>
        _backend.CheckHealthAsync(base.CheckHealthAsync(cancellationToken), cancellationToken);

    protected override async Task<SelectedSnapshot?> LoadAsync(
        string persistenceId, SnapshotSelectionCriteria criteria, CancellationToken cancellationToken)
    {
        var found = await _backend.Snapshots.LoadAsync(persistenceId, criteria).ConfigureAwait(false);
        if (found is not var (name, payload)) return null;
        var metadata = new SnapshotMetadata(persistenceId, name.SequenceNr, new(name.Ticks, DateTimeKind.Utc));
        return new(metadata, _backend.Codec.Deserialize(payload));
    }

    protected override async Task SaveAsync(
        SnapshotMetadata metadata, object snapshot, CancellationToken cancellationToken)
    {
        var (id, number, payload) = (metadata.PersistenceId, metadata.SequenceNr, _backend.Codec.Serialize(snapshot));
        await _backend.Writers.RequireFinalAsync(id, number).ConfigureAwait(false);
        await _backend.Snapshots.SaveAsync(id, new(number, metadata.Timestamp.Ticks), payload, cancellationToken)
            .ConfigureAwait(false);
    }

    // Akka also calls this after a failed save, which must not delete an earlier snapshot with the same number.
    protected override Task DeleteAsync(SnapshotMetadata metadata, CancellationToken cancellationToken)
    {
        var (number, time) = (metadata.SequenceNr, metadata.Timestamp);
        var latest = time == DateTime.MinValue ? DateTime.MaxValue : time;
        return DeleteAsync(metadata.PersistenceId, new(number, latest, number, time), cancellationToken);
    }

    protected override Task DeleteAsync(
        string persistenceId, SnapshotSelectionCriteria criteria, CancellationToken cancellationToken) =>
        _backend.Snapshots.DeleteAsync(persistenceId, criteria);
}
