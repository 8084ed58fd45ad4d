using System.Numerics;

namespace Dynamo.Tests.Checker;

/// <summary>
/// Searches for an order of one key's requests in which a single register gives each response, and which keeps to real time.
/// A write with an unknown outcome may take effect at any later time, or never.
/// </summary>
public sealed class RegisterHistory
{
    private const int Absent = 0;
    private const int MaxStates = 2_000_000;

    private readonly Entry[] _entries;
    private readonly BigInteger _required;
    private readonly Dictionary<int, double> _mayVanishFrom;
    private readonly HashSet<(BigInteger Placed, int Value)> _tried = [];
    private (int Count, int Value, Operation? Next) _furthest = (-1, Absent, null);

    /// <param name="operations">Of one key.</param>
    /// <param name="mayVanishFrom">The time from which an expiry or a drop may remove a write's value.</param>
    /// <param name="mayRepeat">Whether a write may take effect twice.</param>
    public RegisterHistory(
        IEnumerable<Operation> operations, Func<Operation, double> mayVanishFrom, Func<Operation, bool> mayRepeat)
    {
        Operation[] all = [.. operations.Where(o => o.Verb == Verb.Get || o.IsWrite).OrderBy(o => o.Start)];
        var answered = all.Where(o => o.Ending is Ending.Ok or Ending.Denied).Select(o => new Entry(o, IsRequired: true));
        var unknown = all.Where(o => o.IsWrite && o.Ending == Ending.Unknown);
        var repeated = all.Where(o => o.IsWrite && o.MayHaveEffect && mayRepeat(o));
        _entries = [.. answered, .. unknown.Concat(repeated).Select(o => new Entry(o, IsRequired: false))];
        _required = (BigInteger.One << _entries.Count(entry => entry.IsRequired)) - 1;
        _mayVanishFrom = all.Where(o => o.AddsValue).ToDictionary(o => o.Number, mayVanishFrom);
    }

    /// <summary>
    /// A write with an unknown outcome takes effect before the requests that begin after its end, or never.
    /// </summary>
    public bool ClosesDoubts { get; init; }

    /// <returns>Null: the history is linearizable.</returns>
    public string? WhyNot()
    {
        if (Search(BigInteger.Zero, Absent)) return null;
        if (_tried.Count >= MaxStates) return $"no order was found among {MaxStates} states";
        var value = _furthest.Value == Absent ? "no value" : $"the value {_furthest.Value}";
        return $"{_furthest.Next}: no order explains this; the longest one has {_furthest.Count} requests, and ends with {value}";
    }

    /// <returns>The register's value after the request; null: its response does not fit this value.</returns>
    private static int? After(Operation o, int value, bool isDenied)
    {
        if (o.Verb == Verb.Get) return o.Shown.SequenceEqual(value == Absent ? [] : [value]) ? value : null;
        // An absent key does not show whether the value has expired or was deleted, so either response fits.
        if (o.IgnoresExpiry && value == Absent) return isDenied ? value : o.Number;
        var isSeen = o.Saw.Contains(value);
        var holds = o.Verb switch
        {
            Verb.PutIfAbsent => value == Absent,
            Verb.PutIfPresent => value != Absent,
            Verb.PutIfUnchanged or Verb.DeleteIfUnchanged => o.Saw.Count == 0 ? value == Absent : isSeen,
            Verb.Put or Verb.Delete => value == Absent || isSeen,
            // A removal is denied by its read, and its delete also succeeds on a key that another one has emptied.
            Verb.Remove => !isDenied || value != Absent,
            _ => true,
        };
        if (!isDenied) return !holds ? null : o.AddsValue ? o.Number : Absent;
        // The context of an absent key is outdated by another tombstone, and by the reaping of its own.
        var mayFailAnyway = o.Verb is Verb.PutIfUnchanged or Verb.DeleteIfUnchanged && o.Saw.Count == 0;
        return !holds || mayFailAnyway ? value : null;
    }

    private static bool Has(BigInteger placed, int entry) => !(placed >> entry).IsEven;

    private bool Search(BigInteger placed, int value)
    {
        if ((placed & _required) == _required) return true;
        if (_tried.Count >= MaxStates || !_tried.Add((placed, value))) return false;
        int[] open = [.. Enumerable.Range(0, _entries.Length).Where(i => !Has(placed, i))];
        var due = open.Select(i => _entries[i]).Where(entry => entry.IsRequired)
            .MinBy(entry => entry.Operation.End)!.Operation;
        var count = (int)BigInteger.PopCount(placed & _required);
        if (count > _furthest.Count) _furthest = (count, value, due);
        var moves = (
            from i in open
            let o = _entries[i].Operation
            where (o == due || o.Start < due.End || o.Start == due.Start) && !IsClosed(_entries[i], placed)
            let next = After(o, value, isDenied: o.Ending == Ending.Denied)
            where next is not null
            select (Entry: i, Next: next.Value)).ToArray();
        // A response that fits and changes nothing can never do better later.
        foreach (var (i, _) in moves.Where(move => !ClosesDoubts && !_entries[move.Entry].MayWrite))
            return Search(placed | (BigInteger.One << i), value);
        foreach (var (i, next) in moves.Where(move => _entries[move.Entry].IsRequired || move.Next != value))
            if (Search(placed | (BigInteger.One << i), next)) return true;
        return value != Absent && _mayVanishFrom[value] <= due.End && Search(placed, Absent);
    }

    private bool IsClosed(Entry entry, BigInteger placed) =>
        ClosesDoubts && !entry.IsRequired && entry.Operation.End > entry.Operation.Start
        && _entries.Where((other, i) => other.IsRequired && Has(placed, i))
            .Any(other => other.Operation.Start >= entry.Operation.End);

    private sealed record Entry(Operation Operation, bool IsRequired)
    {
        public bool MayWrite => Operation.IsWrite && Operation.MayHaveEffect;
    }
}
