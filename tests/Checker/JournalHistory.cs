namespace Dynamo.Tests.Checker;

/// <summary>What the actors of one persistence id were told, and so what each replay must yield.</summary>
public sealed class JournalHistory(string id, Tally tally)
{
    // An event's name is its index here.
    private readonly List<(long SequenceNr, int FirstEvent, int Count, double At)> _sent = [];
    private readonly HashSet<int> _rejected = [];
    private readonly HashSet<int> _final = [];
    private readonly Dictionary<int, double> _acknowledgedAt = [];

    // Missed during a removal. The actor may have used their numbers again, so later replays may have them or not.
    private readonly HashSet<int> _missed = [];

    // Gone with a site. A snapshot may still have them.
    private readonly HashSet<int> _lost = [];
    private readonly HashSet<int> _givenUp = [];
    private readonly List<Violation> _found = [];
    private long _highest;
    private long _deleting;
    private long _deleted;
    private long _snapshot;

    // Replays have shown all events up to here, except deleted ones.
    private long _known;

    /// <param name="snapshot">The events in the snapshot that was offered.</param>
    /// <param name="replayed">The events after it.</param>
    /// <param name="highest">The sequence number at which the actor continues.</param>
    public delegate void Recovered(IReadOnlyList<int> snapshot, IReadOnlyList<int> replayed, long highest);

    public string Id => id;

    /// <summary>The run's clock, in seconds.</summary>
    public Func<double> Now { get; init; } = () => 0;

    /// <summary>Whether a node with keys of this id was being removed without handoff, between a time and now.</summary>
    public Func<double, bool> WasRemovingSince { get; init; } = _ => false;

    /// <summary>The events that were acknowledged or replayed.</summary>
    public IReadOnlySet<int> Final => _final;

    public int SavedSnapshots { get; private set; }

    public IEnumerable<Violation> Violations => _found.Take(2);

    /// <summary>Names the events of an atomic write.</summary>
    public int[] Send(long firstSequenceNr, int count)
    {
        var first = _sent.Count;
        for (var i = 0; i < count; i++) _sent.Add((firstSequenceNr + i, first, count, Now()));
        return [.. Enumerable.Range(first, count)];
    }

    public void Acknowledged(int name)
    {
        if (_final.Add(name)) _acknowledgedAt[name] = Now();
    }

    public double SentAt(int name) => _sent[name].At;

    public double AcknowledgedAt(int name) => _acknowledgedAt.GetValueOrDefault(name, double.PositiveInfinity);

    /// <summary>The store has lost the events with some sequence numbers.</summary>
    public void Lost(long first, long last) =>
        _lost.UnionWith(Enumerable.Range(0, _sent.Count).Where(name => first <= NumberOf(name) && NumberOf(name) <= last));

    /// <summary>A repair after a loss has reported what it keeps. Recoveries must yield exactly that from now on.</summary>
    /// <param name="keptTo">The later events are given up.</param>
    /// <param name="highest">The highest sequence number before the repair.</param>
    /// <param name="snapshot">The latest snapshot that has survived, or 0.</param>
    public void Repaired(long keptTo, long highest, long snapshot)
    {
        var unbroken = _final.Select(name => (Number: NumberOf(name), IsLost: _lost.Contains(name))).Order()
            .SkipWhile(stored => stored.Number <= snapshot).TakeWhile(stored => !stored.IsLost);
        var whole = unbroken.Select(stored => stored.Number).Append(snapshot).Max();
        Require(keptTo >= whole, () => $"is repaired to {keptTo}, although its state is whole up to {whole}");
        _givenUp.UnionWith(_final.Where(name => NumberOf(name) > keptTo));
        _final.ExceptWith(_givenUp);
        _highest = highest;
        _snapshot = snapshot;
        _deleted = 0;
        _known = Math.Min(_known, keptTo);
    }

    public bool IsGivenUp(int name) => _givenUp.Contains(name);

    /// <summary>The event was lost, given up, or missed during a removal.</summary>
    public bool MayBeGone(int name) => _lost.Contains(name) || _givenUp.Contains(name) || _missed.Contains(name);

    public void Rejected(int name) => _rejected.Add(name);

    public void Deleting(long to) => _deleting = Math.Max(_deleting, to);

    public void Deleted(long to) => _deleted = Math.Max(_deleted, to);

    public void SnapshotSaved(long lastEvent)
    {
        _snapshot = Math.Max(_snapshot, lastEvent);
        SavedSnapshots++;
    }

    public long NumberOf(int name) => _sent[name].SequenceNr;

    public bool IsRejected(int name) => _rejected.Contains(name);

    public bool MayBeDeleted(int name) => NumberOf(name) <= _deleting;

    public void Require(bool holds, Func<string> otherwise)
    {
        tally.Judges(Rule.TrueReplays);
        if (!holds) _found.Add(new(Rule.TrueReplays, $"a recovery of {id} {otherwise()}"));
    }

    /// <summary>As <see cref="Require"/>, for a read that has missed events. Only a removal during that read excuses it.</summary>
    public void RequireFound(bool holds, double began, Func<string> otherwise) =>
        Require(holds || tally.Excuses(Rule.TrueReplays, Excuse.RemovedNode, WasRemovingSince(began)), otherwise);

    /// <summary>Call when a recovery begins, and call the result when it has succeeded.</summary>
    /// <param name="loadsSnapshot">It starts at the latest snapshot, which covers all deleted events.</param>
    /// <param name="from">The first sequence number that it asks for.</param>
    public Recovered BeginRecovery(bool loadsSnapshot = false, long from = 1)
    {
        var (due, deleted, saved) = (_final.ToArray(), _deleted, loadsSnapshot ? _snapshot : 0);
        var minHighest = due.Select(NumberOf).Append(_highest).Max();
        var began = Now();
        return (snapshot, replayed, highest) =>
        {
            int[] all = [.. snapshot, .. replayed];
            var (shown, floor) = (all.ToHashSet(), loadsSnapshot ? 0 : Math.Max(_deleting, from - 1));
            if (tally.Excuses(Rule.TrueReplays, Excuse.RemovedNode, due.Any(IsMissing) && WasRemovingSince(began)))
            {
                _missed.UnionWith([.. due.Where(IsMissing)]);
                _final.ExceptWith(_missed);
                _highest = Math.Min(_highest, highest);
                _known = Math.Min(_known, highest);
            }
            RequireFound(highest >= minHighest, began, () => $"ends at {highest}, before {minHighest}");
            RequireFound(snapshot.Select(NumberOf).LastOrDefault() >= saved, began, () => $"misses the snapshot at {saved}");
            Forbid(all.Where((name, i) => i > 0 && NumberOf(name) <= NumberOf(all[i - 1])), "is out of order at");
            Forbid(due.Where(IsMissing), "misses the acknowledged or replayed");
            Forbid(all.SelectMany(AtomicWriteOf).Where(IsMissing), "has an atomic write without");
            Forbid(all.Where(_rejected.Contains), "has the rejected");
            Forbid(all.Where(_givenUp.Contains), "has, after a repair that gave it up, the");
            Forbid(replayed.Where(name => NumberOf(name) <= deleted), "has the deleted");
            Forbid(all.Except(_final).Except(_missed).Where(name => IsWithin(name, _known)), "adds to an earlier replay the");
            _final.UnionWith(all.Except(_missed));
            _highest = Math.Max(_highest, highest);
            if (from <= _known + 1) _known = Math.Max(_known, all.Select(NumberOf).LastOrDefault());

            bool IsMissing(int name) => !shown.Contains(name) && NumberOf(name) > floor && !_missed.Contains(name);
            bool IsWithin(int name, long end) => NumberOf(name) > _deleting && NumberOf(name) <= end;
        };
    }

    /// <summary>
    /// Like <see cref="BeginRecovery"/>, from the latest snapshot in a restored backup. The state may be old, but must
    /// be one that the actor had.
    /// </summary>
    public Recovered BeginRestoredRecovery() => (snapshot, replayed, highest) =>
    {
        // The backup may end in failed writes, whose numbers another writer has used since. No final event may follow them.
        var lastFinal = snapshot.Concat(replayed).Where(_final.Contains).Select(NumberOf).DefaultIfEmpty().Max();
        var taken = replayed.Concat(_rejected).Select(NumberOf).Where(number => number > lastFinal).ToHashSet();
        var lacking = _final.Except(snapshot).Except(replayed).Select(NumberOf);
        long[] missing = [.. lacking.Where(number => number <= highest && !taken.Contains(number)).Order()];
        if (!tally.Judges(Rule.RestoreHolds, highest > 0) || missing.Length == 0) return;
        var text = $"a restored recovery of {id} ends at {highest} without the events {missing[0]} to {missing[^1]}";
        var isTorn = missing[0] > snapshot.Select(NumberOf).LastOrDefault() && missing[^1] <= _deleting;
        // The time of the backup is unknown here, but it follows the events that it lacks.
        var sentAt = _final.Where(name => missing.Contains(NumberOf(name))).Max(SentAt);
        if (!tally.Excuses(Rule.RestoreHolds, Excuse.RemovedNode, WasRemovingSince(sentAt)))
            _found.Add(new(Rule.RestoreHolds, isTorn ? $"{text}, which were deleted after its snapshot" : text));
    };

    private IEnumerable<int> AtomicWriteOf(int name) => Enumerable.Range(_sent[name].FirstEvent, _sent[name].Count);

    private void Forbid(IEnumerable<int> names, string fault) =>
        Require(!names.Any(), () => $"{fault} event {names.First()} with sequence number {NumberOf(names.First())}");
}
