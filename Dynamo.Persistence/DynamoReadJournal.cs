using System.Runtime.CompilerServices;
using Akka;
using Akka.Actor;
using Akka.Configuration;
using Akka.Persistence.Journal;
using Akka.Persistence.Query;
using Akka.Streams;
using Akka.Streams.Dsl;
using Dynamo.Client;
using Dynamo.Core.Errors;
using Dynamo.Persistence.Format;
using Dynamo.Persistence.Sequencing;
using Dynamo.Persistence.Store;
using Dynamo.Protocol;

namespace Dynamo.Persistence;

/// <summary>
/// Queries of the journal. They emit only events that every later recovery replays. Those by tag and of all events
/// need a process that runs the sequencer: see <see cref="DynamoPersistenceHosting.WithDynamoSequencer"/>.
/// </summary>
public sealed class DynamoReadJournal
    : IEventsByPersistenceIdQuery, ICurrentEventsByPersistenceIdQuery, IPersistenceIdsQuery, ICurrentPersistenceIdsQuery,
    IEventsByTagQuery, ICurrentEventsByTagQuery, IAllEventsQuery, ICurrentAllEventsQuery
{
    /// <summary>The plugin id, for <c>ReadJournalFor</c>.</summary>
    public const string Identifier = "akka.persistence.query.journal.dynamo";

    private readonly ActorSystem _system;
    private readonly Backend _backend;
    private readonly EventAdapters _adapters;
    private readonly TimeSpan _refresh;
    private readonly TimeSpan _idsRefresh;
    private readonly TimeSpan _orderRefresh;

    internal DynamoReadJournal(ActorSystem system, Config config)
    {
        config = config.WithFallback(DynamoPersistence.DefaultConfig.GetConfig(Identifier));
        _system = system;
        _adapters = Akka.Persistence.Persistence.Instance.Apply(system).AdaptersFor(Backends.JournalIdIn(config));
        _backend = Backends.Of(system).NamedIn(config);
        _refresh = JournalSettings.Interval(config, "refresh-interval", minMs: 1);
        _idsRefresh = JournalSettings.Interval(config, "ids-refresh-interval", minMs: 1);
        _orderRefresh = JournalSettings.Interval(config, "order-refresh-interval", minMs: 1);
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

    /// <summary>The events that were acknowledged when the query began, in the one order that all readers see.</summary>
    /// <param name="offset">
    /// <see cref="Offset.NoOffset"/>, <see cref="Offset.FromEnd"/>, or the <see cref="Sequence"/> of the last event that
    /// was handled. One that the journal lacks fails the stream with <see cref="DynamoCursorExpiredException"/>.
    /// </param>
    /// <exception cref="ArgumentException">The offset is of another kind.</exception>
    public Source<EventEnvelope, NotUsed> CurrentAllEvents(Offset offset) => InOrder(null, offset, refresh: null);

    /// <summary>As <see cref="CurrentAllEvents"/>, and then the new events.</summary>
    /// <inheritdoc cref="CurrentAllEvents" path="/param"/>
    public Source<EventEnvelope, NotUsed> AllEvents(Offset offset) => InOrder(null, offset, _orderRefresh);

    /// <summary>The events of <see cref="CurrentAllEvents"/> that have a tag, with the same offsets.</summary>
    public Source<EventEnvelope, NotUsed> CurrentEventsByTag(string tag, Offset offset) =>
        InOrder(tag ?? throw new ArgumentNullException(nameof(tag)), offset, refresh: null);

    /// <summary>The events of <see cref="AllEvents"/> that have a tag, with the same offsets.</summary>
    public Source<EventEnvelope, NotUsed> EventsByTag(string tag, Offset offset) =>
        InOrder(tag ?? throw new ArgumentNullException(nameof(tag)), offset, _orderRefresh);

    /// <summary>A query below Akka.Streams, whose sources continue on the thread pool.</summary>
    internal IAsyncEnumerable<EventEnvelope> InOrderAsync(string? tag, Offset offset, TimeSpan? refresh) =>
        new OrderQuery(_backend.Records, _backend.Watcher, tag, WhyNoSequencer).RunAsync(offset, refresh)
            .SelectMany(found => EnvelopesOf(found.Placed.Pointer.Id, found.Event, found.Placed.Offset));

    // The buffer reads ahead, so that the stream completes after its last element without further demand.
    private static Source<T, NotUsed> SourceOf<T>(Func<IAsyncEnumerable<T>> elements) =>
        Source.From(elements).Buffer(1, OverflowStrategy.Backpressure);

    private async IAsyncEnumerable<EventEnvelope> EventsAsync(
        string id, long from, long to, bool isLive, [EnumeratorCancellation] CancellationToken stop = default)
    {
        var log = _backend.LogOf(id);
        var wanted = new ReplayStart(Math.Max(from, 1)) { IsPoll = true };
        while (wanted.From <= to)
        {
            var confirmed = await log.ConfirmAsync(wanted).ConfigureAwait(false);
            var end = Math.Min(to, confirmed.Highest);
            await foreach (var page in log.ReplayAsync(wanted, end, confirmed).WithCancellation(stop).ConfigureAwait(false))
                foreach (var envelope in EnvelopesOf(id, page, end)) yield return envelope;
            if (!isLive || end == to) yield break;
            wanted = wanted.After(end);
            await _system.Pause(_refresh, stop).ConfigureAwait(false);
        }
    }

    private IEnumerable<EventEnvelope> EnvelopesOf(string id, ReplayPage page, long to) =>
        from batch in page.Batches
        from stored in EventList.Of(id, batch).Events
        where stored.SequenceNr >= page.From && stored.SequenceNr <= to
        from envelope in EnvelopesOf(id, stored, offset: stored.SequenceNr)
        select envelope;

    private EventEnvelope[] EnvelopesOf(string id, StoredEvent stored, long offset)
    {
        try
        {
            var payload = _backend.Codec.Deserialize(stored.Payload);
            var adapted = _adapters.Get(payload.GetType()).FromJournal(payload, stored.AdapterManifest).Events;
            return [.. adapted.Select(part =>
                new EventEnvelope(Offset.Sequence(offset), id, stored.SequenceNr, part, stored.Ticks, stored.Tags))];
        }
        catch (Exception e)
        {
            throw new DynamoUnreadableEventException(id, stored.SequenceNr, offset, e);
        }
    }

    private Source<EventEnvelope, NotUsed> InOrder(string? tag, Offset? offset, TimeSpan? refresh)
    {
        offset ??= Offset.NoOffset();
        if (offset is not (NoOffset or FromEnd or Sequence { Value: >= 0 }))
        {
            throw new ArgumentException(
                $"the offset must be NoOffset, FromEnd or a Sequence from 0 (got {offset})", nameof(offset));
        }
        return SourceOf(() => InOrderAsync(tag, offset, refresh));
    }

    private Exception? WhyNoSequencer(SequencerHeartbeat? heartbeat) => _backend.Standby switch
    {
        null when heartbeat is null && !_backend.Settings.HasSequencer => new ConfigurationException(
            "queries by tag and of all events need a sequencer: call WithDynamoSequencer, or set "
            + $"{DynamoPersistence.JournalId}.sequencer = on"),
        { Failure: DynamoException { Code: FailureCodes.NoFeed } noFeed } => noFeed,
        _ => null,
    };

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
