namespace Dynamo.Tests.Checker;

/// <summary>What the actors of one persistence id were told, and so what each replay must yield.</summary>
public sealed class JournalHistory(string id, Tally tally)
{
    // An event's name is its index here.
    private readonly List<(long SequenceNr, int FirstEvent, int Count)> _sent = [];
    private readonly HashSet<int> _rejected = [];
    private readonly HashSet<int> _final = [];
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

    /// <summary>A node that held keys of this id was removed without handoff, so majorities need not overlap.</summary>
    public Func<bool> HasLostNode { get; init; } = () => false;

    /// <summary>The events that were acknowledged or replayed.</summary>
    public IReadOnlySet<int> Final => _final;

    public int SavedSnapshots { get; private set; }

    public IEnumerable<Violation> Violations => _found.Take(2);

    /// <summary>Names the events of an atomic write.</summary>
    public int[] Send(long firstSequenceNr, int count)
    {
        var first = _sent.Count;
        for (var i = 0; i < count; i++) _sent.Add((firstSequenceNr + i, first, count));
        return [.. Enumerable.Range(first, count)];
    }

    public void Acknowledged(int name) => _final.Add(name);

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
        if (!holds && !tally.Excuses(Rule.TrueReplays, Excuse.RemovedNode, HasLostNode()))
            _found.Add(new(Rule.TrueReplays, $"a recovery of {id} {otherwise()}"));
    }

    /// <summary>Call when a recovery begins, and call the result when it has succeeded.</summary>
    /// <param name="loadsSnapshot">It starts at the latest snapshot, which covers all deleted events.</param>
    /// <param name="from">The first sequence number that it asks for.</param>
    public Recovered BeginRecovery(bool loadsSnapshot = false, long from = 1)
    {
        var (due, deleted, saved) = (_final.ToArray(), _deleted, loadsSnapshot ? _snapshot : 0);
        var minHighest = due.Select(NumberOf).Append(_highest).Max();
        return (snapshot, replayed, highest) =>
        {
            int[] all = [.. snapshot, .. replayed];
            var (shown, floor) = (all.ToHashSet(), loadsSnapshot ? 0 : Math.Max(_deleting, from - 1));
            Require(highest >= minHighest, () => $"ends at {highest}, before {minHighest}");
            Require(snapshot.Select(NumberOf).LastOrDefault() >= saved, () => $"misses the snapshot at {saved}");
            Forbid(all.Where((name, i) => i > 0 && NumberOf(name) <= NumberOf(all[i - 1])), "is out of order at");
            Forbid(due.Where(IsMissing), "misses the acknowledged or replayed");
            Forbid(all.SelectMany(AtomicWriteOf).Where(IsMissing), "has an atomic write without");
            Forbid(all.Where(_rejected.Contains), "has the rejected");
            Forbid(replayed.Where(name => NumberOf(name) <= deleted), "has the deleted");
            Forbid(all.Except(_final).Where(name => IsWithin(name, _known)), "adds to an earlier replay the");
            _final.UnionWith(all);
            _highest = Math.Max(_highest, highest);
            if (from <= _known + 1) _known = Math.Max(_known, all.Select(NumberOf).LastOrDefault());

            bool IsMissing(int name) => !shown.Contains(name) && NumberOf(name) > floor;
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
        if (!tally.Excuses(Rule.RestoreHolds, Excuse.RemovedNode, HasLostNode()))
            _found.Add(new(Rule.RestoreHolds, isTorn ? $"{text}, which were deleted after its snapshot" : text));
    };

    private IEnumerable<int> AtomicWriteOf(int name) => Enumerable.Range(_sent[name].FirstEvent, _sent[name].Count);

    private void Forbid(IEnumerable<int> names, string fault) =>
        Require(!names.Any(), () => $"{fault} event {names.First()} with sequence number {NumberOf(names.First())}");
}
