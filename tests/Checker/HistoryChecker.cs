using Dynamo.Client;
using Dynamo.Core.Versioning;

namespace Dynamo.Tests.Checker;

/// <summary>Checks each response about one key, negative responses too, against docs/reference/guarantees.md.</summary>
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
        CheckRaces(history);
        if (key.Bucket == Workload.Registers) CheckRegister(history, operations);
    }

    private Tally Tally => _bucket.Tally;

    public static IReadOnlyList<Violation> Check(History history) => Check(history, history.Operations, history.Keys);

    /// <summary>Checks a history that still grows. Skips the reads in flight, and the keys that a request may be changing.</summary>
    public static IReadOnlyList<Violation> CheckSoFar(History history)
    {
        var changing = history.Operations
            .Where(o => o.End < o.Start && o.Verb is not (Verb.Get or Verb.List or Verb.Query or Verb.Watch))
            .Select(o => o.Key).ToHashSet();
        return Check(
            history, [.. history.Operations.Where(o => o.End >= o.Start || o.IsWrite)],
            history.Keys.Where(key => !changing.Contains(key) && !changing.Contains(new Key(key.Bucket, ""))));
    }

    private static Violation[] Check(History history, IReadOnlyList<Operation> operations, IEnumerable<Key> keys)
    {
        var byKey = operations.ToLookup(o => o.Key);
        var buckets = history.Buckets.Keys.ToDictionary(name => name, name => new BucketModel(history, name));
        return
        [
            .. keys.SelectMany(key => history.Tally.Audit(() => new HistoryChecker(
                history, key, [.. byKey[key], .. byKey[new Key(key.Bucket, "")]], buckets[key.Bucket])._found)),
            .. operations.Where(o => o is { Verb: Verb.Query, IsOk: true }).SelectMany(query =>
                CheckOrder(query, byKey, history.Tally)),
        ];
    }

    private static IEnumerable<Violation> CheckOrder(Operation query, ILookup<Key, Operation> byKey, Tally tally)
    {
        var (selection, keys) = (query.Selection!, query.Items.ConvertAll(item => item.Key));
        var sorted = keys.Distinct().Where(selection.Contains).OrderBy(key => key.Sort, StringComparer.Ordinal);
        if (tally.Judges(Rule.OrderedQueries, keys.Count > 0)
            && !keys.SequenceEqual(selection.IsDescending ? sorted.Reverse() : sorted))
            yield return new(Rule.OrderedQueries, $"{query}: items repeat, or are out of order or range");
        foreach (var key in keys.Where(key => !byKey.Contains(key)))
            yield return new(Rule.NothingWritten, $"{query}: {key} was not written");
    }

    private void Check(Operation o)
    {
        if (o is { MayBeStale: true, AllowsStale: false }) Report(Rule.ReadsSeeWrites, o, "nobody allowed a stale response");
        if (Tally.Judges(Rule.StrictQuorums, o is { IsWrite: true, IsOk: true, Quorum.PW: > 0 }) && o.Primaries < o.Quorum.PW)
            Report(Rule.StrictQuorums, o, $"PW is {o.Quorum.PW}");
        if (o.IsOk && o.Syncs < o.SyncsNeeded) Report(Rule.StrictQuorums, o, $"DW is {o.SyncsNeeded}, and {o.Syncs} nodes have synced");
        if (Tally.Judges(Rule.RequirementsHold, o.RequiresLinearizable && _key.Bucket != Workload.Registers)
            && o.Ending is Ending.Ok or Ending.Denied)
            Report(
                Rule.RequirementsHold, o, "an ordinary bucket has served a request that requires a linearizable one");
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
                if (o.Verb == Verb.PutIfUnchanged) RequireUnreplaced(o);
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
        var rule = get.IsFinal ? Rule.Durable : get.Quorum.PR > 0 ? Rule.StrictQuorums : Rule.ReadsSeeWrites;
        RequireOnly(RuleOf(get, rule), get, get.Shown);
        if (Tally.IsCounting) CountAbsences(get);
        foreach (var (number, times) in get.Shown.CountBy(number => number))
        {
            Tally.Judges(Rule.NothingWritten);
            if (_model.ValueOf(number) is { } value && value.Start <= get.End
                && (value.IsOk || Tally.Excuses(Rule.NothingWritten, Excuse.UnknownOutcome, value.MayHaveEffect)))
                CheckShown(get, value, times);
            else Report(Rule.NothingWritten, get, $"{number} was not written: {_model.ValueOf(number)}");
        }
        if (_key.Kind == KeyKind.LastWrite && get.Shown.Count > 1) Report(Rule.LastWriteWins, get, "siblings");
        if (Tally.Judges(Rule.AtomicMaps, _key.Kind == KeyKind.Map && _model.PossibleFor(get).All(write => write.AddsValue))
            && get.IsTorn)
            Report(Rule.AtomicMaps, get, "the fields show different updates");
        // The first update sets the TTL. Each later one has seen it and keeps it.
        if (get.TtlShown is { } ttl && _model.PossibleFor(get).ToArray() is [{ KeepsTtl: true } first, .. var later]
            && later.All(update => update.KeepsTtl && _bucket.MustSee(update, first))
            && Tally.Judges(Rule.KeptTtl) && ttl > 2 * first.Ttl)
            Report(Rule.KeptTtl, get, $"{ttl} s are left after {first}");
    }

    // A correct get shows no replaced or expired value, so CheckShown cannot count those judgements.
    private void CountAbsences(Operation get)
    {
        if (_model.LastReplacer(get) is { } replacer) Tally.Judges(RuleOfReplaced(get, replacer));
        if (Array.Find(_model.Writes, write => write.AddsValue && _model.MustExpire(write, get)) is { } expired)
            Tally.Judges(RuleOfExpired(expired));
    }

    private void CheckShown(Operation get, Operation value, int times)
    {
        var once = _key.IsTyped ? Rule.UpdatesApplyOnce : Rule.NoFalseSibling;
        if (Tally.Judges(once) && times > 1 && !Tally.Excuses(once, Excuse.ResentPut, value.MayRepeat))
            Report(once, get, $"repeats {value}");
        if (_model.MustExpire(value, get)) Report(RuleOfExpired(value), get, $"expired: {value}");
        if (_model.ReplacerOf(value, get) is { } by) Report(RuleOfReplaced(get, by), get, $"{value} was replaced by {by}");
        foreach (var seen in get.Shown.Where(_model.AncestorsOf(value).Contains))
        {
            var isForgotten = value.Basis is { IsWrite: true } && value.Saw.Count(put => put > seen) >= VersionSet.MaxContextRuns;
            if (!Tally.Excuses(Rule.NoFalseSibling, Excuse.ResentPut, _model.ValueOf(seen)!.MayRepeat)
                && !Tally.Excuses(Rule.NoFalseSibling, Excuse.ForgottenPut, isForgotten))
                Report(Rule.NoFalseSibling, get, $"{value} has seen {seen}");
        }
    }

    private void CheckListing(Operation list, int times)
    {
        if (times == 0) RequireOnly(Rule.CompleteListing, list, []);
        else if (times > 1) Report(Rule.CompleteListing, list, $"{_key} is listed {times} times");
        // An emptied set or map still exists, and an export reads each key that it has listed.
        else if (!list.SpansBuckets && !_model.PossibleFor(list).Any(write => write.Verb == Verb.Retract))
            RequirePresent(Rule.CompleteListing, list);
    }

    // On a key that only conditional puts write, two puts that replace the same values exclude each other.
    private void CheckRaces(History history)
    {
        if (!_model.Writes.All(write => write.Verb is Verb.PutIfAbsent or Verb.PutIfUnchanged
            && double.IsInfinity(_bucket.TtlsOf(write).Min()))) return;
        foreach (var rivals in _model.Writes.GroupBy(write => string.Join(',', write.Saw)))
        {
            if (Tally.Judges(Rule.OneWinner, rivals.Skip(1).Any())
                && rivals.Where(write => write.IsOk).ToArray() is [var one, var other, ..]
                && !Tally.Excuses(Rule.OneWinner, Excuse.SplitViews, one.Start < history.AgreedFrom && !_bucket.HaveOneJudge(one, other)))
                Report(Rule.OneWinner, other, $"so did {one}");
        }
    }

    private void CheckRegister(History history, Operation[] operations)
    {
        Tally.Judges(Rule.Linearizable);
        var drops = Array.FindAll(operations, o => o is { Verb: Verb.Drop, MayHaveEffect: true });
        var register = new RegisterHistory(operations.Where(o => o.Key == _key), MayVanishFrom, _bucket.MayRepeat);
        if (register.WhyNot() is { } reason) _found.Add(new(Rule.Linearizable, reason));

        double MayVanishFrom(Operation write)
        {
            var expiry = write.Start + _bucket.TtlsOf(write).Min();
            if (Tally.Grants(Excuse.WrongClocks, double.IsFinite(expiry))) expiry -= history.ClockError;
            return drops.Where(drop => write.Start <= drop.End || drop.End < drop.Start).Select(drop => drop.Start)
                .Append(expiry).Min();
        }
    }

    private bool MayHaveChanged(Operation denied)
    {
        Operation[] writes = [.. _model.PossibleFor(denied)];
        return writes.Any(IsNews)
            || Tally.Excuses(Rule.TrueConditions, Excuse.ResentPut, writes.Any(write => write.MayRepeat))
            || Tally.Excuses(Rule.TrueConditions, Excuse.HiddenVersion, writes.Any(IsHidden));

        // A context that has seen nothing but tombstones is outdated by their reaping.
        bool IsHidden(Operation write) => (write.IsDelete || _model.MayExpire(write, denied))
            && (denied.Saw.Count == 0 || denied.Saw.Contains(write.Number) || !Covers(denied.Basis!.Context, write.Context));

        bool IsNews(Operation write) => denied.Saw.Contains(write.Number) ? !_bucket.MustSee(denied, write)
            : !_model.AncestorsOf(denied).Contains(write.Number) && !_bucket.MustSee(denied.Basis!, write);
    }

    // Not every endpoint and verb gives a context.
    private static bool Covers(string context, string other) => context != "" && other != "" && ClockOf(context).Covers(ClockOf(other));

    private static CausalContext ClockOf(string context) => ContextToken.Peek(DynamoContext.Parse(context).Token);

    private void RequireOnly(Rule rule, Operation read, IReadOnlyList<int> shown)
    {
        if (Tally.IsCounting && _model.LastOwed(read) is { } owed) Tally.Judges(RuleFor(owed));
        foreach (var value in _model.Missing(read, shown).Take(1)) Report(RuleFor(value), read, $"misses {value}");

        Rule RuleFor(Operation value) => (value.Site != read.Site ? read.Site!.PromiseOf(value, read.Start) : null)
            ?? (read.IsFinal && _bucket.UsesChangedTtl(value) ? Rule.OptionsHold : rule);
    }

    // A replacement may have been reaped, and only a read that proves the key's absence then knows of it.
    private void RequireUnreplaced(Operation put)
    {
        if (put.Basis is not { Verb: Verb.Get or Verb.Query, MayBeStale: false } || !_bucket.ProvesAbsence(put)) return;
        foreach (var value in put.Saw.Select(_model.ValueOf).OfType<Operation>())
        {
            if (_model.ReplacerOf(value, put) is { } by && !put.Saw.Contains(by.Number) && by.Start >= put.Basis.End)
                Report(Rule.TrueConditions, put, $"{value} was replaced by {by}");
        }
    }

    private void RequirePresent(Rule rule, Operation read)
    {
        if (Tally.Judges(rule) && !_model.MayHaveValue(read)) Report(rule, read, $"{_key} had no value");
    }

    private Rule RuleOfExpired(Operation value) => _bucket.UsesChangedTtl(value) ? Rule.OptionsHold : Rule.Expiry;

    private Rule RuleOfReplaced(Operation get, Operation by) =>
        RuleOf(get, _key.IsTyped ? Rule.UpdatesApplyOnce : by.Verb == Verb.Drop ? Rule.DropHolds : Rule.DeletedStaysDeleted);

    private Rule RuleOf(Operation get, Rule general) =>
        get.Verb == Verb.Query ? Rule.CompleteQueries
        : _model.Writes is [{ IsInBulk: true }, ..] ? Rule.BulkOrder
        : get.Session is not null ? Rule.Sessions : _key.Kind == KeyKind.LastWrite ? Rule.LastWriteWins : general;

    private void Report(Rule rule, Operation response, string why) => _found.Add(new(rule, $"{response}: {why}"));
}
