namespace Dynamo.Tests.Checker;

/// <summary>An event of a journal, by its <see cref="JournalHistory"/> and its name there.</summary>
public readonly record struct JournalEvent(JournalHistory History, int Name)
{
    public long SequenceNr => History.NumberOf(Name);

    public override string ToString() => $"event {Name} of {History.Id} with sequence number {SequenceNr}";
}

/// <summary>What the queries by tag and of all events have delivered, and so what each of them must deliver.</summary>
public sealed class OrderHistory(IReadOnlyList<JournalHistory> histories, Tally tally)
{
    private readonly SortedDictionary<long, JournalEvent> _byOffset = [];
    private readonly Dictionary<JournalEvent, long> _offsets = [];
    private readonly List<Query> _queries = [];
    private readonly HashSet<long> _void = [];
    private readonly List<Violation> _found = [];

    // When the first offset was delivered. The journal has had an order since then, at the latest.
    private double _orderedAt = double.PositiveInfinity;

    /// <summary>Deleted events may be purged before they are read.</summary>
    public bool HasQuickPurges { get; init; }

    /// <summary>Whether a node with keys of the journal was being removed without handoff, between a time and now.</summary>
    public Func<double, bool> WasRemovingSince { get; init; } = _ => false;

    public double Now => histories[0].Now();

    public IReadOnlyDictionary<long, JournalEvent> ByOffset => _byOffset;

    public IEnumerable<Violation> Violations => _found.Take(2);

    public void Require(bool holds, Func<string> otherwise)
    {
        tally.Judges(Rule.OneOrder);
        if (!holds) _found.Add(new(Rule.OneOrder, otherwise()));
    }

    /// <inheritdoc cref="JournalHistory.RequireFound"/>
    public void RequireFound(bool holds, double began, Func<string> otherwise) =>
        Require(holds || tally.Excuses(Rule.OneOrder, Excuse.RemovedNode, WasRemovingSince(began)), otherwise);

    /// <summary>Each event that was sent while the journal had an order has an offset, even if it is purged by now.</summary>
    /// <param name="pointers">All of an order that has caught up.</param>
    public void CheckPointers(IReadOnlySet<(string Id, long SequenceNr)> pointers)
    {
        var lacking = Final().Where(stored => stored.History.SentAt(stored.Name) > _orderedAt
            && !stored.History.MayBeGone(stored.Name) && !pointers.Contains((stored.History.Id, stored.SequenceNr)));
        Require(!lacking.Any(), () => $"the acknowledged {lacking.First()} has never got an offset");
    }

    /// <summary>No event precedes one that was acknowledged before it was sent. It needs clocks that agree.</summary>
    public void CheckCauses()
    {
        JournalEvent? latest = null;
        foreach (var stored in _byOffset.Values)
        {
            var sentAt = latest is { } earlier ? earlier.History.SentAt(earlier.Name) : double.NegativeInfinity;
            Require(stored.History.AcknowledgedAt(stored.Name) >= sentAt, () => $"{latest} precedes its cause, {stored}");
            if (stored.History.SentAt(stored.Name) > sentAt) latest = stored;
        }
    }

    /// <summary>A process with a live query reports a sequencer that is away for long, and no other.</summary>
    /// <param name="awaySeconds">For how long no sequencer has run.</param>
    /// <param name="isReported">Whether the process reports a stall.</param>
    public void CheckStall(double awaySeconds, bool isReported) => Require(
        isReported ? awaySeconds > 25 : awaySeconds < 35,
        () => $"after {awaySeconds:0} s without a sequencer, a stall is {(isReported ? "reported" : "not reported")}");

    /// <summary>A restore or a lost site has taken the order from an offset on. Its events need new offsets.</summary>
    public void LostFrom(long offset)
    {
        foreach (var (lost, stored) in _byOffset.Where(placed => placed.Key >= offset).ToArray())
        {
            _void.Add(lost);
            _byOffset.Remove(lost);
            _offsets.Remove(stored);
        }
        _queries.Clear();
    }

    /// <summary>A query at an offset that was delivered fails if and only if that offset is lost.</summary>
    public void CheckResumed(long offset, bool isRefused) => Require(
        isRefused == _void.Contains(offset),
        () => isRefused ? $"the true offset {offset} is refused" : $"a query goes on from the lost offset {offset}");

    /// <summary>A query that meets an event which it cannot read fails, and names that event.</summary>
    /// <param name="unreadable">The event.</param>
    /// <param name="named">From the query's exception; null: there was none.</param>
    public void CheckUnreadable(JournalEvent unreadable, (string Id, long SequenceNr, long Offset)? named)
    {
        var isNamed = (named?.Id, named?.SequenceNr) == (unreadable.History.Id, unreadable.SequenceNr);
        Require(isNamed, () => $"a query does not name the unreadable {unreadable}");
        if (named is { } error) Place(error.Offset, unreadable);
    }

    /// <param name="after">An offset that was delivered, or 0.</param>
    /// <param name="selects">Stands for its tag.</param>
    public Query Begin(long after, Func<JournalEvent, bool> selects)
    {
        _queries.Add(new(this, after, selects, [.. Final().Where(selects)]));
        return _queries[^1];
    }

    private IEnumerable<JournalEvent> Final() =>
        histories.SelectMany(history => history.Final, (history, name) => new JournalEvent(history, name));

    private bool MayBePurged(JournalEvent stored) =>
        (HasQuickPurges && stored.History.MayBeDeleted(stored.Name)) || stored.History.MayBeGone(stored.Name);

    private void Place(long offset, JournalEvent stored)
    {
        stored.History.Require(!stored.History.IsRejected(stored.Name), () => $"or a query has the rejected {stored}");
        Require(!stored.History.IsGivenUp(stored.Name), () => $"a query has {stored}, which a repair has given up");
        Require(!_void.Contains(offset), () => $"the lost offset {offset} is used for {stored}");
        if (!stored.History.MayBeGone(stored.Name)) stored.History.Acknowledged(stored.Name);
        _orderedAt = Math.Min(_orderedAt, Now);
        if (_byOffset.TryGetValue(offset, out var known))
        {
            Require(known == stored, () => $"offset {offset} is both {known} and {stored}");
            return;
        }
        _byOffset[offset] = stored;
        Require(_offsets.TryAdd(stored, offset), () => $"{stored} has the offsets {_offsets[stored]} and {offset}");
        var swapped = _byOffset.Where(other => other.Value.History == stored.History
            && !stored.History.MayBeGone(stored.Name) && !stored.History.MayBeGone(other.Value.Name)
            && Math.Sign(other.Key - offset) != Math.Sign(other.Value.SequenceNr - stored.SequenceNr));
        Require(!swapped.Any(), () => $"{stored} at offset {offset} is out of order with {swapped.First()}");
        var passed = MayBePurged(stored) ? null : _queries.Find(query => query.HasPassed(offset, stored));
        Require(
            passed is null || tally.Excuses(Rule.OneOrder, Excuse.RemovedNode, passed.HasMetRemoval),
            () => $"{stored} appears at offset {offset}, behind one that was delivered");
    }

    /// <summary>One run of a query.</summary>
    public sealed class Query(OrderHistory order, long after, Func<JournalEvent, bool> selects, JournalEvent[] due)
    {
        private readonly long _after = after;
        private readonly HashSet<JournalEvent> _delivered = [];
        private readonly double _began = order.Now;
        private int _purged;

        public long Offset { get; private set; } = after;

        internal bool HasMetRemoval { get; private set; }

        public void Delivered(long offset, JournalEvent stored)
        {
            order.Require(offset > Offset, () => $"a query delivers offset {offset} after {Offset}");
            order.Require(selects(stored), () => $"a query delivers {stored}, which lacks its tag");
            order.Place(offset, stored);
            var skipped = order._byOffset.Where(other => other.Key > Offset && other.Key < offset && selects(other.Value))
                .ToLookup(other => order.MayBePurged(other.Value));
            order.RequireFound(!skipped[false].Any(), _began, () => $"a query skips {skipped[false].First()}");
            _purged += skipped[true].Count();
            HasMetRemoval = order.WasRemovingSince(_began);
            _delivered.Add(stored);
            Offset = offset;
        }

        /// <summary>A current query has ended. One that resumed is judged only by the offsets that are known.</summary>
        public void Completed()
        {
            var missing = due.Where(stored => !_delivered.Contains(stored) && !order.MayBePurged(stored)
                && (_after == 0 || order._offsets.GetValueOrDefault(stored) > _after));
            order.RequireFound(!missing.Any(), _began, () => $"a current query misses the acknowledged {missing.First()}");
        }

        /// <summary>A query that has resumed from an offset has warned of each purged event that it has skipped.</summary>
        public void Warned(long events) =>
            order.Require(_after == 0 || events >= _purged, () => $"a query skips {_purged} events, and warns of {events}");

        internal bool HasPassed(long offset, JournalEvent stored) => _after < offset && offset <= Offset && selects(stored);
    }
}
