using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Configuration;
using Akka.Persistence;
using Akka.Persistence.Snapshot;
using Dynamo.Persistence.Format;

namespace Dynamo.Persistence;

/// <summary>The snapshot store plugin. Users' HOCON names this class.</summary>
internal sealed class DynamoSnapshotStore(Config config) : SnapshotStore
{
    private readonly Backend _backend = Backends.Of(Context.System).NamedIn(config);

    // The saves that are in flight or have failed.
    private readonly ConcurrentDictionary<(string Id, SnapshotName Name), bool> _unsaved = [];

    public override Task<PersistenceHealthCheckResult> CheckHealthAsync(CancellationToken cancellationToken = default) =>
        _backend.CheckHealthAsync(base.CheckHealthAsync(cancellationToken), cancellationToken);

    protected override bool AroundReceive(Receive receive, object message)
    {
        if (message is LoadSnapshot { Criteria: var criteria, ToSequenceNr: var to })
            _backend.SnapshotCriteria.AddOrUpdate(Sender, new(Math.Min(criteria.MaxSequenceNr, to), criteria.MaxTimeStamp));
        return base.AroundReceive(receive, message);
    }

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
        var (id, name) = KeyOf(metadata);
        _unsaved[(id, name)] = true;
        var payload = _backend.Codec.Serialize(snapshot);
        await _backend.Admission.RunAsync(() => _backend.Snapshots.SaveAsync(id, name, payload, cancellationToken))
            .ConfigureAwait(false);
        _unsaved.TryRemove((id, name), out _);
    }

    // Akka also calls this after a failed save, which must not delete an earlier snapshot with the same number.
    protected override Task DeleteAsync(SnapshotMetadata metadata, CancellationToken cancellationToken)
    {
        var (number, time) = (metadata.SequenceNr, metadata.Timestamp);
        var latest = time == DateTime.MinValue ? DateTime.MaxValue : time;
        var criteria = new SnapshotSelectionCriteria(number, latest, number, time);
        // Such a cleanup does not mean that the actor has given up the state before its deleted events.
        return _unsaved.TryRemove(KeyOf(metadata), out _)
            ? _backend.Admission.RunAsync(() => _backend.Snapshots.DeleteAsync(metadata.PersistenceId, criteria))
            : DeleteAsync(metadata.PersistenceId, criteria, cancellationToken);
    }

    protected override Task DeleteAsync(
        string persistenceId, SnapshotSelectionCriteria criteria, CancellationToken cancellationToken) =>
        _backend.Deletions.DeleteSnapshotsAsync(persistenceId, criteria);

    private static (string Id, SnapshotName Name) KeyOf(SnapshotMetadata metadata) =>
        (metadata.PersistenceId, new(metadata.SequenceNr, metadata.Timestamp.Ticks));
}
