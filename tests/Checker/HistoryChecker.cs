namespace Dynamo.Tests.Checker;

/// <summary>Checks each response about one key, negative responses too, against docs/promises.md.</summary>
public sealed class HistoryChecker
{
    private readonly List<Violation> _found = [];
    private readonly Key _key;
    private readonly BucketModel _bucket;
    private readonly KeyModel _model;

    private HistoryChecker(History history, Key key, Operation[] operations, BucketModel bucket)
    {
        (_key, _bucket, _model) = (key, bucket, new KeyModel(key, operations, bucket, history.ClockError));
        foreach (var operation in operations) Check(operation);
        CheckRaces(history.AgreedFrom);
    }

    public static IReadOnlyList<Violation> Check(History history)
    {
        var byKey = history.Operations.ToLookup(o => o.Key);
        var buckets = history.Buckets.Keys.ToDictionary(name => name, name => new BucketModel(history, name));
        return
        [
            .. history.Keys.SelectMany(key => new HistoryChecker(
                history, key, [.. byKey[key], .. byKey[new Key(key.Bucket, "")]], buckets[key.Bucket])._found),
            .. history.Operations.Where(o => o is { Verb: Verb.Query, IsOk: true }).SelectMany(query =>
                CheckOrder(query, byKey)),
        ];
    }

    private static IEnumerable<Violation> CheckOrder(Operation query, ILookup<Key, Operation> byKey)
    {
        var (selection, keys) = (query.Selection!, query.Items.ConvertAll(item => item.Key));
        var sorted = keys.Distinct().Where(selection.Contains).OrderBy(key => key.Sort, StringComparer.Ordinal);
        if (!keys.SequenceEqual(selection.IsDescending ? sorted.Reverse() : sorted))
            yield return new(Rule.OrderedQueries, $"{query}: items repeat, or are out of order or range");
        foreach (var key in keys.Where(key => !byKey.Contains(key)))
            yield return new(Rule.NothingWritten, $"{query}: {key} was not written");
    }

    private void Check(Operation o)
    {
        if (o is { MayBeStale: true, AllowsStale: false }) Report(Rule.ReadsSeeWrites, o, "nobody allowed a stale response");
        switch (o.Verb, o.Ending)
        {
            case (Verb.Query, Ending.Ok) when o.Selection is { } selection:
                if (selection.Contains(_key)) Check(o.Items.Find(item => item.Key == _key) ?? o.ReadOf(_key));
                break;
            case (Verb.Get or Verb.Query, Ending.Ok) when _key.Kind == KeyKind.Flag && o.Shown is [0]:
                RequirePresent(Rule.UpdatesApplyOnce, o);
                break;
            case (Verb.Get or Verb.Query, Ending.Ok): CheckGet(o); break;
            case (Verb.List, Ending.Ok): CheckListing(o, o.Names.Count(name => name == _key.Name)); break;
            case (Verb.PutIfAbsent, Ending.Denied) or (Verb.PutIfPresent, Ending.Ok):
                RequirePresent(Rule.TrueConditions, o);
                break;
            case (Verb.PutIfAbsent, Ending.Ok) or (Verb.PutIfPresent or Verb.Remove, Ending.Denied):
                RequireOnly(Rule.TrueConditions, o, []);
                break;
            case (Verb.PutIfUnchanged or Verb.DeleteIfUnchanged, Ending.Ok):
                RequireOnly(Rule.TrueConditions, o, o.Saw);
                break;
            case (Verb.PutIfUnchanged or Verb.DeleteIfUnchanged, Ending.Denied) when !MayHaveChanged(o):
                Report(Rule.TrueConditions, o, "the key was unchanged");
                break;
            case (Verb.Update or Verb.Retract, Ending.Denied):
                Report(Rule.TrueConditions, o, "the key never held another type");
                break;
        }
    }

    private void CheckGet(Operation get)
    {
        RequireOnly(RuleOf(get, get.IsFinal ? Rule.Durable : Rule.ReadsSeeWrites), get, get.Shown);
        foreach (var (number, times) in get.Shown.CountBy(number => number))
        {
            if (_model.ValueOf(number) is { MayHaveEffect: true } value && value.Start <= get.End)
                CheckShown(get, value, times);
            else Report(Rule.NothingWritten, get, $"{number} was not written: {_model.ValueOf(number)}");
        }
        if (_key.Kind == KeyKind.LastWrite && get.Shown.Count > 1) Report(Rule.LastWriteWins, get, "siblings");
        if (get.IsTorn && _model.PossibleFor(get).All(write => write.AddsValue))
            Report(Rule.AtomicMaps, get, "the fields show different updates");
        // The first update sets the TTL. Each later one has seen it and keeps it.
        if (get.TtlShown is { } ttl && _model.PossibleFor(get).ToArray() is [var first, .. var later]
            && later.All(update => update.KeepsTtl && _bucket.MustSee(update, first)) && ttl > 2 * first.Ttl)
            Report(Rule.KeptTtl, get, $"{ttl} s are left after {first}");
    }

    private void CheckShown(Operation get, Operation value, int times)
    {
        if (times > 1 && !value.MayRepeat)
            Report(_key.IsTyped ? Rule.UpdatesApplyOnce : Rule.NoFalseSibling, get, $"repeats {value}");
        if (_model.MustExpire(value, get))
            Report(_bucket.UsesChangedTtl(value) ? Rule.OptionsHold : Rule.Expiry, get, $"expired: {value}");
        if (_model.ReplacerOf(value, get) is { } by)
        {
            var rule = _key.IsTyped ? Rule.UpdatesApplyOnce : by.Verb == Verb.Drop ? Rule.DropHolds : Rule.DeletedStaysDeleted;
            Report(RuleOf(get, rule), get, $"{value} was replaced by {by}");
        }
        foreach (var seen in get.Shown.Where(_model.AncestorsOf(value).Contains))
            if (!_model.ValueOf(seen)!.MayRepeat) Report(Rule.NoFalseSibling, get, $"{value} has seen {seen}");
    }

    private void CheckListing(Operation list, int times)
    {
        if (times == 0) RequireOnly(Rule.CompleteListing, list, []);
        else if (times > 1) Report(Rule.CompleteListing, list, $"{_key} is listed {times} times");
        // An empty set or map still exists.
        else if (!_key.IsTyped && !list.SpansBuckets) RequirePresent(Rule.CompleteListing, list);
    }

    // On a key that only conditional puts write, two puts that replace the same values exclude each other.
    private void CheckRaces(double agreedFrom)
    {
        if (!_model.Writes.All(write => write.Verb is Verb.PutIfAbsent or Verb.PutIfUnchanged && write.Start >= agreedFrom
            && double.IsInfinity(_bucket.TtlsOf(write).Min()))) return;
        foreach (var winners in _model.Writes.Where(write => write.IsOk).GroupBy(write => string.Join(',', write.Saw)))
            if (winners.ToArray() is [var one, var other, ..]) Report(Rule.OneWinner, other, $"so did {one}");
    }

    // Deleted and expired versions count as changes: the client cannot tell which of them its context covers.
    private bool MayHaveChanged(Operation denied) => _model.PossibleFor(denied).Any(write =>
        write.IsDelete || write.MayRepeat || _model.MayExpire(write, denied) || (denied.Saw.Contains(write.Number)
            ? !_bucket.MustSee(denied, write)
            : !_model.AncestorsOf(denied).Contains(write.Number) && !_bucket.MustSee(denied.Basis!, write)));

    private void RequireOnly(Rule rule, Operation read, IReadOnlyList<int> shown)
    {
        foreach (var value in _model.Missing(read, shown).Take(1))
        {
            var remote = value.Site != read.Site ? read.Site!.PromiseOf(value, read.Start) : null;
            Report(remote
                ?? (read.IsFinal && _bucket.UsesChangedTtl(value) ? Rule.OptionsHold : rule), read, $"misses {value}");
        }
    }

    private void RequirePresent(Rule rule, Operation read)
    {
        if (!_model.MayHaveValue(read)) Report(rule, read, $"{_key} had no value");
    }

    private Rule RuleOf(Operation get, Rule general) =>
        get.Verb == Verb.Query ? Rule.CompleteQueries
        : get.Session is not null ? Rule.Sessions : _key.Kind == KeyKind.LastWrite ? Rule.LastWriteWins : general;

    private void Report(Rule rule, Operation response, string why) => _found.Add(new(rule, $"{response}: {why}"));
}
