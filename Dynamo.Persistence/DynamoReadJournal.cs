using System.Runtime.CompilerServices;
using Akka;
using Akka.Actor;
using Akka.Configuration;
using Akka.Persistence.Journal;
using Akka.Persistence.Query;
using Akka.Streams;
using Akka.Streams.Dsl;
using Dynamo.Client;
using Dynamo.Persistence.Format;
using Dynamo.Persistence.Store;
using Dynamo.Protocol;

namespace Dynamo.Persistence;

/// <summary>
/// Queries of the journal. They emit only events that every later recovery replays. There are no queries by tag or of
/// all events, because events of different persistence ids have no order.
/// </summary>
public sealed class DynamoReadJournal
    : IEventsByPersistenceIdQuery, ICurrentEventsByPersistenceIdQuery, IPersistenceIdsQuery, ICurrentPersistenceIdsQuery
{
    /// <summary>The plugin id, for <c>ReadJournalFor</c>.</summary>
    public const string Identifier = "akka.persistence.query.journal.dynamo";

    private readonly ActorSystem _system;
    private readonly Backend _backend;
    private readonly EventAdapters _adapters;
    private readonly TimeSpan _refresh;
    private readonly TimeSpan _idsRefresh;

    internal DynamoReadJournal(ActorSystem system, Config config)
    {
        config = config.WithFallback(DynamoPersistence.DefaultConfig.GetConfig(Identifier));
        _system = system;
        _adapters = Akka.Persistence.Persistence.Instance.Apply(system).AdaptersFor(Backends.JournalIdIn(config));
        _backend = Backends.Of(system).NamedIn(config);
        _refresh = JournalSettings.Interval(config, "refresh-interval", minMs: 1);
        _idsRefresh = JournalSettings.Interval(config, "ids-refresh-interval", minMs: 1);
    }

    /// <summary>The persistence id that may have new events if the bucket's feed shows this key, or null.</summary>
    public static string? PersistenceIdOf(DynamoKey key) => Layout.IdIn(key);

    /// <summary>The stored events within the inclusive bounds.</summary>
    public Source<EventEnvelope, NotUsed> CurrentEventsByPersistenceId(
        string persistenceId, long fromSequenceNr, long toSequenceNr) =>
        SourceOf(() => EventsAsync(persistenceId, fromSequenceNr, toSequenceNr, isLive: false));

    /// <summary>The stored and future events within the inclusive bounds.</summary>
    public Source<EventEnvelope, NotUsed> EventsByPersistenceId(
        string persistenceId, long fromSequenceNr, long toSequenceNr) =>
        SourceOf(() => EventsAsync(persistenceId, fromSequenceNr, toSequenceNr, isLive: true));

    /// <summary>The ids that have begun to persist an event, each once and in no order.</summary>
    public Source<string, NotUsed> CurrentPersistenceIds() => SourceOf(() => IdsAsync(isLive: false));

    /// <summary>As <see cref="CurrentPersistenceIds"/>, and then the new ids. It keeps all ids in memory.</summary>
    public Source<string, NotUsed> PersistenceIds() => SourceOf(() => IdsAsync(isLive: true));

    // The buffer reads ahead, so that the stream completes after its last element without further demand.
    private static Source<T, NotUsed> SourceOf<T>(Func<IAsyncEnumerable<T>> elements) =>
        Source.From(elements).Buffer(1, OverflowStrategy.Backpressure);

    private async IAsyncEnumerable<EventEnvelope> EventsAsync(
        string id, long from, long to, bool isLive, [EnumeratorCancellation] CancellationToken stop = default)
    {
        var log = _backend.LogOf(id);
        var reading = new Reading(Math.Max(from, 1)) { IsPoll = true };
        while (reading.From <= to)
        {
            var confirmed = await log.ConfirmAsync(reading).ConfigureAwait(false);
            var end = Math.Min(to, confirmed.Highest);
            await foreach (var page in log.ReplayAsync(reading, end, confirmed).WithCancellation(stop).ConfigureAwait(false))
                foreach (var envelope in EnvelopesOf(id, page, end)) yield return envelope;
            if (!isLive || end == to) yield break;
            reading = reading.After(end);
            await _system.Pause(_refresh, stop).ConfigureAwait(false);
        }
    }

    private IEnumerable<EventEnvelope> EnvelopesOf(string id, ReplayPage page, long to) =>
        from decoded in _backend.Codec.Decode(id, page, to)
        let stored = decoded.Event
        from adapted in _adapters.Get(stored.Payload.GetType()).FromJournal(stored.Payload, stored.Manifest).Events
        select new EventEnvelope(
            Offset.Sequence(stored.SequenceNr), id, stored.SequenceNr, adapted, stored.Timestamp, decoded.Tags);

    private async IAsyncEnumerable<string> IdsAsync(
        bool isLive, [EnumeratorCancellation] CancellationToken stop = default)
    {
        for (HashSet<string> seen = []; ; await _system.Pause(_idsRefresh, stop).ConfigureAwait(false))
        {
            for (var token = ""; token is not null;)
            {
                (var keys, token) = await _backend.Records.ListAsync(Layout.IdPrefix, token).ConfigureAwait(false);
                foreach (var id in keys.Select(Layout.IdIn).OfType<string>())
                    if (!isLive || seen.Add(id)) yield return id;
            }
            if (!isLive) yield break;
        }
    }
}

/// <summary>Users' HOCON names this class.</summary>
internal sealed class DynamoReadJournalProvider(ExtendedActorSystem system, Config config) : IReadJournalProvider
{
    public IReadJournal GetReadJournal() => new DynamoReadJournal(system, config);
}
