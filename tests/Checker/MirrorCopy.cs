using System.Collections.Immutable;
using System.IO.Hashing;
using Dynamo.Client;
using Dynamo.Core.Ring;
using Dynamo.Core.Versioning;

namespace Dynamo.Tests.Checker;

/// <summary>The copy that a <see cref="Mirror"/> builds, and the rules that its events must keep.</summary>
public sealed class MirrorCopy(History history, Site? site, string bucket, TimeSpan retention)
{
    private readonly Dictionary<DynamoKey, GetResult> _states = [];
    private readonly List<Violation> _found = [];
    private readonly List<Mark> _marks = [];

    // All that the events of each key have shown since the copy began.
    private ImmutableDictionary<string, CausalContext> _seen = ImmutableDictionary<string, CausalContext>.Empty;
    private double _since;
    private double _confirmedAt;

    public string Bucket => bucket;

    public TimeSpan Retention => retention;

    public string Prefix { get; init; } = "";

    /// <summary>A majority of some key's replicas may have lost data by now.</summary>
    public Func<bool> MayHaveLostMajority { get; init; } = () => false;

    /// <summary>Narrows <see cref="MayHaveLostMajority"/> to one key.</summary>
    internal Func<StorageKey, bool> IsInLostPartition { get; init; } = _ => true;

    /// <summary>Why a majority of the key's primaries does not hold a state; null: it does, or nobody can tell.</summary>
    internal Func<DynamoKey, CausalContext, string?> WhyNotHeld { get; init; } = (_, _) => null;

    /// <summary>Orders to turn the feed off that have not expired a cursor yet. Each may arrive at any later time.</summary>
    public int OffOrders { get; set; }

    /// <summary>Some node may have missed the last of those orders, and still start cursors of the former feed.</summary>
    public bool IsOffSpreading { get; set; }

    public IEnumerable<Violation> Violations => _found.Concat(history.Tally.Audit(MissedWrites)).Take(5);

    private bool MayHaveExpired => history.Now - _confirmedAt > retention.TotalSeconds - history.ClockError - 1;

    public void Restart()
    {
        _states.Clear();
        (_seen, _since, _confirmedAt) = (_seen.Clear(), history.Now, history.Now);
    }

    public void Apply(DynamoChange change)
    {
        var (name, clock) = (Key.NameOf(change.Key), ClockOf(change.Result));
        if (_states.GetValueOrDefault(change.Key) is { } before && history.Tally.Judges(Rule.FeedOrder)
            && GoesBack(before, change.Result) && !IsExcused(Rule.FeedOrder, change.Key.ToStorageKey()))
            _found.Add(new(
                Rule.FeedOrder, $"at {history.Now:0.000} s, {change.Key} goes back from {ClockOf(before)} to {clock}"));
        if (!change.IsGone && history.Tally.Judges(Rule.FeedOrder) && WhyNotHeld(change.Key, clock) is { } reason)
            _found.Add(new(Rule.FeedOrder, $"at {history.Now:0.000} s, {change.Key} shows {clock}, but {reason}"));
        _states[change.Key] = change.Result;
        _seen = _seen.SetItem(name, _seen.GetValueOrDefault(name, CausalContext.Empty).Join(clock));
    }

    public void CaughtUp(double roundStart)
    {
        history.Tally.Judges(Rule.FeedCursors, OffOrders == 0 && !IsOffSpreading && !MayHaveExpired);
        _confirmedAt = roundStart;
        _marks.Add(new Mark(_since, roundStart, _seen, MayHaveLostMajority()));
    }

    public void Expired(string message)
    {
        if (IsExcused(Rule.FeedCursors)) return;
        if (history.Tally.Excuses(Rule.FeedCursors, Excuse.FeedTurnedOff, OffOrders > 0 || IsOffSpreading))
            OffOrders = Math.Max(0, OffOrders - 1);
        else _found.Add(new(Rule.FeedCursors, $"at {history.Now:0.000} s, caught up as of {_confirmedAt:0.000} s: {message}"));
    }

    public IEnumerable<string> Differences(Dictionary<DynamoKey, GetResult> held) =>
        from key in _states.Where(entry => entry.Value.IsFound).Select(entry => entry.Key).Union(held.Keys)
        let mirrored = TextOf(_states.GetValueOrDefault(key))
        where mirrored != TextOf(held.GetValueOrDefault(key))
        select $"{key} is {TextOf(held.GetValueOrDefault(key))} in the bucket, and {mirrored} in the mirror";

    private static CausalContext ClockOf(GetResult result) => ContextToken.Peek(result.Context.Token);

    private static string TextOf(GetResult? result) => result is not { IsFound: true } ? "gone"
        : $"{ClockOf(result)} [{string.Join(' ', result.Values.Select(value => $"{Crc32.HashToUInt32(value.Span):x}"))}]"
            + $" with {result.Data.Count} data types";

    // The clock of a key starts again once its tombstone is reaped.
    private static bool GoesBack(GetResult before, GetResult after) =>
        !ClockOf(after).Covers(ClockOf(before))
        && (before.IsFound || (after.IsFound && ClockOf(before).Covers(ClockOf(after))));

    private bool IsExcused(Rule rule, StorageKey? key = null) => history.Tally.Excuses(rule, Excuse.LateConsumer, MayHaveExpired)
        || history.Tally.Excuses(rule, Excuse.LostMajority, MayHaveLostMajority() && (key is not { } one || IsInLostPartition(one)));

    private IEnumerable<Violation> MissedWrites()
    {
        if (_marks.Count == 0 || !history.Buckets.ContainsKey(bucket)) return [];
        var model = new BucketModel(history, bucket);
        Operation[] writes = [.. history.Operations.Where(o => o.Key.Bucket == bucket && o.IsWrite)];
        return
            from write in writes
            where write.Context != "" && write.Key.Name.StartsWith(Prefix, StringComparison.Ordinal)
            where history.Tally.Judges(Rule.FeedCaughtUp, _marks.Exists(mark => model.IsOnMajority(write, site, mark.RoundStart)))
            let context = ContextToken.Peek(DynamoContext.Parse(write.Context).Token)
            // A key that ended before the copy began may have left no trace.
            let mayEnd = writes.Any(o => o.Verb == Verb.Drop
                || (o.Key == write.Key && (o.IsDelete || model.TtlsOf(o).Any(double.IsFinite))))
            let missed = _marks.Find(mark => (write.Start >= mark.Since || !mayEnd)
                && !mark.Seen.GetValueOrDefault(write.Key.Name, CausalContext.Empty).Covers(context)
                && model.IsOnMajority(write, site, mark.RoundStart)
                && !history.Tally.Grants(Excuse.LostMajority, mark.FollowsLoss && IsInLostPartition(write.Key.Stored)))
            where missed is not null
            select new Violation(Rule.FeedCaughtUp, $"caught up as of {missed.RoundStart:0.000} s without {write}");
    }

    private sealed record Mark(
        double Since, double RoundStart, ImmutableDictionary<string, CausalContext> Seen, bool FollowsLoss);
}
