using System.Collections.Immutable;
using Akka.Actor;
using Akka.Configuration;
using Akka.Persistence;
using Akka.Persistence.Journal;
using Dynamo.Persistence.Format;
using Dynamo.Persistence.Store;

namespace Dynamo.Persistence;

/// <summary>The journal plugin. Users' HOCON names this class.</summary>
internal sealed class DynamoJournal(Config config) : AsyncWriteJournal, IDisposable
{
    // Flows from a ReplayMessages to the two calls that Akka makes for it.
    private static readonly AsyncLocal<ActorRecovery?> Current = new();

    private readonly Backend _backend = Backends.Of(Context.System).For(config);

    // Ends the background jobs.
    private readonly CancellationTokenSource _stop = new();

    public override async Task<PersistenceHealthCheckResult> CheckHealthAsync(CancellationToken cancellationToken = default)
    {
        var health = await _backend.CheckHealthAsync(base.CheckHealthAsync(cancellationToken), cancellationToken)
            .ConfigureAwait(false);
        if (health.Status != PersistenceHealthStatus.Healthy) return health;
        return await JournalHealth.CheckAsync(_backend, cancellationToken).ConfigureAwait(false) ?? health;
    }

    // Akka limits the number of recoveries, and times them, so they do not wait for admission.
    public override async Task<long> ReadHighestSequenceNrAsync(
        string persistenceId, long fromSequenceNr, CancellationToken cancellationToken)
    {
        await _backend.Writers.WhenIdleAsync(persistenceId).ConfigureAwait(false);
        var confirmed = await RecoveryOf(persistenceId).ConfirmAsync(fromSequenceNr).ConfigureAwait(false);
        _backend.Writers.Recovered(persistenceId, confirmed.Stored);
        return confirmed.Highest;
    }

    public override async Task ReplayMessagesAsync(
        IActorContext context, string persistenceId, long fromSequenceNr, long toSequenceNr, long max,
        Action<IPersistentRepresentation> recoveryCallback)
    {
        if (max <= 0) return;
        var pages = RecoveryOf(persistenceId).ReplayAsync(fromSequenceNr, toSequenceNr);
        await foreach (var (page, to) in pages.ConfigureAwait(false))
        {
            foreach (var message in _backend.Codec.Decode(persistenceId, page, to))
            {
                recoveryCallback(message);
                if (--max == 0) return;
            }
        }
    }

    public void Dispose() => _stop.Dispose();

    protected override bool AroundReceive(Receive receive, object message)
    {
        if (message is not ReplayMessages replay) return base.AroundReceive(receive, message);
        _backend.SnapshotCriteria.Remove(replay.PersistentActor, out var criteria);
        Current.Value = new(_backend.LogOf(replay.PersistenceId), _backend.Snapshots, criteria);
        try
        {
            return base.AroundReceive(receive, message);
        }
        finally
        {
            Current.Value = null;
        }
    }

    protected override void PreStart()
    {
        JournalHealth.Start(_backend);
        _ = _backend.Purger.RunAsync(_stop.Token);
        if (!_backend.Settings.HasSequencer) return;
        _backend.Standby = new(_backend.Records, _backend.Feed, _backend.Settings.ValueBytes);
        _ = _backend.Standby.RunAsync(_stop.Token);
    }

    protected override void PostStop()
    {
        JournalHealth.Stop(_backend);
        _stop.Cancel();
    }

    protected override async Task<IImmutableList<Exception?>> WriteMessagesAsync(
        IEnumerable<AtomicWrite> messages, CancellationToken cancellationToken)
    {
        var encoded = messages.Select(Encode).ToArray();
        var writes =
            from write in encoded
            group write.Append by (write.Id, write.Guid) into own
            let packed = Append.Pack(own, _backend.Settings.ValueBytes)
            select _backend.Writers.AppendAsync(own.Key.Id, own.Key.Guid, packed, cancellationToken);
        await Task.WhenAll(writes).ConfigureAwait(false);
        return encoded.Select(write => write.Rejection).ToImmutableArray();
    }

    protected override Task DeleteMessagesToAsync(
        string persistenceId, long toSequenceNr, CancellationToken cancellationToken) =>
        _backend.Deletions.DeleteEventsAsync(persistenceId, toSequenceNr, _backend.Writers.WhenIdleAsync(persistenceId));

    private static ActorRecovery RecoveryOf(string id) =>
        Current.Value ?? throw new InvalidOperationException($"Akka has asked for the events of '{id}' outside a recovery");

    private (string Id, string Guid, Append Append, Exception? Rejection) Encode(AtomicWrite write)
    {
        var events = (IReadOnlyList<IPersistentRepresentation>)write.Payload;
        var (guid, first, last) = (events[0].WriterGuid ?? "", events[0].SequenceNr, events[^1].SequenceNr);
        try
        {
            return (write.PersistenceId, guid, new(first, last, _backend.Codec.Encode(events)), null);
        }
        catch (Exception e)
        {
            // An empty batch takes the numbers. If another writer used them, this one's snapshot would hide its events.
            return (write.PersistenceId, guid, new(first, last, new EventList(guid, []).Encode()), e);
        }
    }
}
