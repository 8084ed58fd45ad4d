using System.Collections.Immutable;
using Akka.Actor;
using Akka.Configuration;
using Akka.Persistence;
using Akka.Persistence.Journal;
using Dynamo.Persistence.Format;
using Dynamo.Persistence.Store;
using Dynamo.Protocol;

namespace Dynamo.Persistence;

/// <summary>The journal plugin. Users' HOCON names this class.</summary>
internal sealed class DynamoJournal(Config config) : AsyncWriteJournal
{
    // A longer purge goes on in the background, so that it cannot open the circuit breaker.
    private static readonly TimeSpan PurgeWait = TimeSpan.FromSeconds(5);

    private readonly ActorSystem _system = Context.System;
    private readonly Backend _backend = Backends.Of(Context.System).For(config);

    public override Task<PersistenceHealthCheckResult> CheckHealthAsync(CancellationToken cancellationToken = default) =>
        _backend.CheckHealthAsync(base.CheckHealthAsync(cancellationToken), cancellationToken);

    public override async Task<long> ReadHighestSequenceNrAsync(
        string persistenceId, long fromSequenceNr, CancellationToken cancellationToken)
    {
        await _backend.Writers.WhenIdleAsync(persistenceId).ConfigureAwait(false);
        return (await _backend.LogOf(persistenceId).ConfirmAsync().ConfigureAwait(false)).Highest;
    }

    public override async Task ReplayMessagesAsync(
        IActorContext context, string persistenceId, long fromSequenceNr, long toSequenceNr, long max,
        Action<IPersistentRepresentation> recoveryCallback)
    {
        if (max <= 0) return;
        var pages = _backend.LogOf(persistenceId).ReplayAsync(fromSequenceNr, toSequenceNr);
        await foreach (var page in pages.ConfigureAwait(false))
        {
            foreach (var (message, _) in _backend.Codec.Decode(persistenceId, page, toSequenceNr))
            {
                recoveryCallback(message);
                if (--max == 0) return;
            }
        }
    }

    protected override async Task<IImmutableList<Exception?>> WriteMessagesAsync(
        IEnumerable<AtomicWrite> messages, CancellationToken cancellationToken)
    {
        var encoded = messages.Select(Encode).ToArray();
        var writes = encoded.GroupBy(write => (write.Id, write.Guid), write => write.Append)
            .Select(own => _backend.Writers.AppendAsync(own.Key.Id, own.Key.Guid, [.. own], cancellationToken));
        await Task.WhenAll(writes).ConfigureAwait(false);
        return encoded.Select(write => write.Rejection).ToImmutableArray();
    }

    protected override async Task DeleteMessagesToAsync(
        string persistenceId, long toSequenceNr, CancellationToken cancellationToken)
    {
        await _backend.Writers.WhenIdleAsync(persistenceId).ConfigureAwait(false);
        var log = _backend.LogOf(persistenceId);
        var purge = PurgeAsync(log, await log.DeleteAsync(toSequenceNr).ConfigureAwait(false));
        await Task.WhenAny(purge, _system.Pause(PurgeWait, CancellationToken.None)).ConfigureAwait(false);
    }

    private static async Task PurgeAsync(EventLog log, long to)
    {
        try
        {
            await log.PurgeAsync(to).ConfigureAwait(false);
        }
        catch (Exception e)
        {
            log.Records.Warn($"deleted events of '{log.Id}' stay stored until its next deletion: {e.Message}");
        }
    }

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
