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
    private readonly List<Violation> _found = [];

    /// <summary>Deleted events may be purged before they are sequenced or read.</summary>
    public bool HasQuickPurges { get; init; }

    /// <inheritdoc cref="JournalHistory.HasLostNode"/>
    public Func<bool> HasLostNode { get; init; } = () => false;

    public IReadOnlyDictionary<long, JournalEvent> ByOffset => _byOffset;

    public IEnumerable<Violation> Violations => _found.Take(2);

    public void Require(bool holds, Func<string> otherwise)
    {
        tally.Judges(Rule.OneOrder);
        if (!holds && !tally.Excuses(Rule.OneOrder, Excuse.RemovedNode, HasLostNode()))
            _found.Add(new(Rule.OneOrder, otherwise()));
    }

    /// <param name="after">An offset that was delivered, or 0.</param>
    /// <param name="selects">Stands for its tag.</param>
    public Query Begin(long after, Func<JournalEvent, bool> selects)
    {
        var final = histories.SelectMany(history => history.Final, (history, name) => new JournalEvent(history, name));
        _queries.Add(new(this, after, selects, [.. final.Where(selects)]));
        return _queries[^1];
    }

    private bool MayBePurged(JournalEvent stored) => HasQuickPurges && stored.History.MayBeDeleted(stored.Name);

    private void Place(long offset, JournalEvent stored)
    {
        stored.History.Require(!stored.History.IsRejected(stored.Name), () => $"or a query has the rejected {stored}");
        stored.History.Acknowledged(stored.Name);
        if (_byOffset.TryGetValue(offset, out var known))
        {
            Require(known == stored, () => $"offset {offset} is both {known} and {stored}");
            return;
        }
        _byOffset[offset] = stored;
        Require(_offsets.TryAdd(stored, offset), () => $"{stored} has the offsets {_offsets[stored]} and {offset}");
        var swapped = _byOffset.Where(other => other.Value.History == stored.History
            && Math.Sign(other.Key - offset) != Math.Sign(other.Value.SequenceNr - stored.SequenceNr));
        Require(!swapped.Any(), () => $"{stored} at offset {offset} is out of order with {swapped.First()}");
        Require(
            MayBePurged(stored) || !_queries.Exists(query => query.HasPassed(offset, stored)),
            () => $"{stored} appears at offset {offset}, behind one that was delivered");
    }

    /// <summary>One run of a query.</summary>
    public sealed class Query(OrderHistory order, long after, Func<JournalEvent, bool> selects, JournalEvent[] due)
    {
        private readonly long _after = after;
        private readonly HashSet<JournalEvent> _delivered = [];

        public long Offset { get; private set; } = after;

        public void Delivered(long offset, JournalEvent stored)
        {
            order.Require(offset > Offset, () => $"a query delivers offset {offset} after {Offset}");
            order.Require(selects(stored), () => $"a query delivers {stored}, which lacks its tag");
            order.Place(offset, stored);
            var skipped = order._byOffset.Where(other =>
                other.Key > Offset && other.Key < offset && selects(other.Value) && !order.MayBePurged(other.Value));
            order.Require(!skipped.Any(), () => $"a query skips {skipped.First()}");
            _delivered.Add(stored);
            Offset = offset;
        }

        /// <summary>A current query has ended. One that resumed is judged only by the offsets that are known.</summary>
        public void Completed()
        {
            var missing = due.Where(stored => !_delivered.Contains(stored) && !order.MayBePurged(stored)
                && (_after == 0 || order._offsets.GetValueOrDefault(stored) > _after));
            order.Require(!missing.Any(), () => $"a current query misses the acknowledged {missing.First()}");
        }

        internal bool HasPassed(long offset, JournalEvent stored) => _after < offset && offset <= Offset && selects(stored);
    }
}
