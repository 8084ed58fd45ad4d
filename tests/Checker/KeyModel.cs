namespace Dynamo.Tests.Checker;

/// <summary>Which writes of one key a read must show, and which it must not. It knows no dots and no merge.</summary>
/// <param name="operations">Of the key and of its whole bucket.</param>
internal sealed class KeyModel(Key key, IReadOnlyList<Operation> operations, BucketModel bucket, double clockError)
{
    // A write that has not taken effect after this many seconds never will: its connection is closed.
    private const double MaxDelay = 120;
    private readonly Dictionary<Operation, HashSet<int>> _ancestors = [];

    public Operation[] Writes { get; } = [.. operations.Where(o => o.IsWrite)];

    public Operation? ValueOf(int number) => Array.Find(Writes, write => write.Number == number && write.AddsValue);

    /// <summary>The writes that may have taken effect by the end of a read.</summary>
    public IEnumerable<Operation> PossibleFor(Operation read) =>
        Writes.Where(write => write != read && write.MayHaveEffect && write.Start <= read.End);

    /// <summary>The writes that a write's context has seen, directly or through other writes.</summary>
    public HashSet<int> AncestorsOf(Operation write) => _ancestors.GetValueOrDefault(write) ?? (_ancestors[write] =
    [
        .. write.Saw.Select(ValueOf).OfType<Operation>().Where(seen => seen.Number < write.Number)
            .SelectMany(seen => AncestorsOf(seen).Append(seen.Number)),
    ]);

    /// <summary>The values that the read must see, but that are neither shown nor replaced nor expired.</summary>
    public IEnumerable<Operation> Missing(Operation read, IReadOnlyList<int> shown)
    {
        var open = PossibleFor(read).ToList();
        var explained = open.FindAll(write => !write.AddsValue || shown.Contains(write.Number) || MayExpire(write, read));
        open.RemoveAll(explained.Contains);
        for (var i = 0; i < explained.Count; i++)
        {
            var replaced = open.FindAll(value => MayReplace(explained[i], value));
            open.RemoveAll(replaced.Contains);
            explained.AddRange(replaced);
        }
        return open.Where(value => MustSee(read, value));
    }

    /// <summary>A write that the read must see and that has replaced the value for good; null: there is none.</summary>
    public Operation? ReplacerOf(Operation value, Operation read) =>
        Array.Find(Writes, write => MustReplace(write, value, read) && MustSee(read, write)) is { } replacer
        && !bucket.MayRepeat(value) ? replacer : null;

    /// <summary>The last value that the read must see.</summary>
    public Operation? LastOwed(Operation read) => Array.FindLast(Writes, write => write.AddsValue && MustSee(read, write));

    /// <summary>The last write that the read must see, if that write has replaced a value.</summary>
    public Operation? LastReplacer(Operation read) => Array.FindLast(Writes, write => MustSee(read, write)) is { } last
        && Writes.Any(value => value.AddsValue && MustReplace(last, value, read)) ? last : null;

    public bool MayHaveValue(Operation read) =>
        PossibleFor(read).Any(write => write.AddsValue && !MustExpire(write, read) && ReplacerOf(write, read) is null);

    // An update gives the whole value of a data type a new expiry.
    public bool MayExpire(Operation value, Operation read) => MayBeDue(value, read) && !Writes.Any(renewal =>
        renewal is { Verb: Verb.Update, KeepsTtl: false } && !MayBeDue(value, renewal) && !MayBeDue(renewal, read)
        && bucket.MustSee(renewal, value) && MustSee(read, renewal));

    public bool MustExpire(Operation value, Operation read) =>
        IsOverdue(value, read) && (!key.IsTyped || PossibleFor(read).All(write => write.IsDelete || IsOverdue(write, read)));

    private double LatestEffect(Operation write) => write.End + (write.IsOk && !bucket.MayRepeat(write) ? 0 : MaxDelay);

    private bool MayBeDue(Operation write, Operation read) =>
        write.Start + bucket.TtlsOf(write).Min() - read.End is var left
        && (left <= 0 || bucket.Tally.Grants(Excuse.WrongClocks, left <= clockError));

    private bool IsOverdue(Operation write, Operation read) =>
        read.Start - LatestEffect(write) - bucket.TtlsOf(write).Max() is > 0 and var overdue
        && !bucket.Tally.Grants(Excuse.WrongClocks, overdue <= clockError);

    // A session also sees the values that it has read before.
    private bool MustSee(Operation read, Operation write) => bucket.MustSee(read, write) || (read.Session is not null
        && operations.Any(o => read.SharesSession(o) && o.End < read.Start && o.Shown.Contains(write.Number)));

    private bool MayReplace(Operation write, Operation value) => (key.Kind, write.Verb) switch
    {
        (KeyKind.LastWrite, _) => bucket.MayRepeat(write) || !bucket.MustWin(value, write),
        (KeyKind.Register, Verb.Update) => true,
        (_, Verb.Update) => false,
        (KeyKind.Set, Verb.Retract) => write.Saw.Contains(value.Number),
        (_, Verb.Retract) => value.Start <= LatestEffect(write),
        (_, Verb.Remove) when key.IsTyped => value.Start <= LatestEffect(write),
        (_, Verb.Overwrite or Verb.Remove or Verb.PutIfPresent or Verb.Drop) or (KeyKind.Flag or KeyKind.Register, _) =>
            value.Start <= write.End && !value.Follows(write),
        _ => write.Saw.Contains(value.Number),
    };

    private bool MustReplace(Operation write, Operation value, Operation read) => (key.Kind, write.Verb) switch
    {
        (KeyKind.LastWrite, _) => bucket.MustWin(write, value),
        (_, Verb.Drop) => write.Names.Count == 0 && value.Site == write.Site && value.IsOk && value.End <= write.Start,
        (KeyKind.Siblings, _) => HasSeen(write, value),
        (not KeyKind.Register, Verb.Update) => false,
        _ => MayReplace(write, value) && HasSeen(write, value)
            && !bucket.Tally.Grants(Excuse.ConcurrentDelete, MayRevive(write, value, read)),
    };

    private bool HasSeen(Operation write, Operation earlier) => write.Verb switch
    {
        Verb.Overwrite or Verb.Remove or Verb.PutIfPresent or Verb.Update or Verb.Retract => bucket.MustSee(write, earlier),
        _ => AncestorsOf(write).Contains(earlier.Number) || (write.Basis is { } get && bucket.MustSee(get, earlier)),
    };

    // An update that is concurrent with a delete of the key keeps the whole value as its coordinator had it. A delete
    // that names no context is not concurrent with the updates of its own coordinator.
    private bool MayRevive(Operation removal, Operation value, Operation read) =>
        PossibleFor(read).Any(write => write.IsDelete) && PossibleFor(read).Any(update =>
            !update.IsDelete && update != value && update != removal && LatestEffect(update) >= value.Start
            && (bucket.MayRepeat(update) || !AreOrdered(removal, update)));

    private bool AreOrdered(Operation removal, Operation update) => HasSeen(removal, update) || bucket.MustSee(update, removal)
        || (removal.Verb == Verb.Remove && !bucket.MayRepeat(removal) && bucket.HaveOneJudge(removal, update));
}
