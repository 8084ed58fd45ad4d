using System.Collections.Immutable;
using Dynamo.Core.Buckets;

namespace Dynamo.Core.Versioning;

/// <summary>The content of a put (or delete). The parameters of <see cref="Sibling"/> describe the rest.</summary>
/// <param name="Context">The writes that the writer has seen.</param>
internal sealed record Write(
    CausalContext Context, ReadOnlyMemory<byte> Value, bool IsTombstone, ulong WriteId, long TimestampMs, long ExpiresMs = 0, bool IsTyped = false)
{
    public ContentHeaders? Content { get; init; }

    /// <inheritdoc cref="UpdateLog.Entry.IsAgain"/>
    internal bool IsAgain { get; init; }

    /// <summary>The <see cref="UnsettledUpdates"/> that came with the context.</summary>
    internal ImmutableArray<UpdateLog.Entry> SeenUpdates { get; init; } = [];

    /// <summary>Unless it is <see cref="ExpiryRule.Set"/>, the write must pass through <see cref="Replacing"/>.</summary>
    internal ExpiryRule Expiry { get; init; }

    /// <summary>The write with the expiry that its rule gives it in place of these siblings.</summary>
    internal Write Replacing(VersionSet held, long nowMs) => Expiry == ExpiryRule.Set
        ? this
        : this with { ExpiresMs = Expiry.Choose(held.LatestExpiry(nowMs), ExpiresMs), Expiry = ExpiryRule.Set };

    /// <summary>The sibling that the write makes.</summary>
    public Sibling Under(Dot dot) =>
        new(dot, Value, IsTombstone, WriteId, TimestampMs, ExpiresMs, IsTyped) { Content = Content };
}

/// <summary>
/// The vector clocks of the paper, with reconciliation on read.
/// A dotted version vector set: the siblings of one key and the exact set of writes they descend from (sections 4.4 and 4.5 of the paper).
/// <see cref="Merge"/> is commutative, associative and idempotent, so replicas that exchange sets in any order become equal.
/// </summary>
internal sealed class VersionSet : IEquatable<VersionSet>
{
    /// <summary>Approximate bytes of a sibling beside its value.</summary>
    public const int SiblingBytes = 32;

    /// <summary>A put's context grows by one run for each put beside another writer's, up to this many.</summary>
    internal const int MaxContextRuns = 64;

    private const int DotBytes = 16;

    public static readonly VersionSet Empty = new(CausalContext.Empty, []);

    public VersionSet(CausalContext clock, ImmutableArray<Sibling> siblings) => (Clock, Siblings) = (clock, siblings);

    /// <summary>Every write this set has seen: its siblings' dots and all that they replaced.</summary>
    public CausalContext Clock { get; }

    /// <summary>Sorted by dot.</summary>
    public ImmutableArray<Sibling> Siblings { get; }

    /// <summary>Empty unless the key has held a data type.</summary>
    internal UpdateLog Updates { get; init; } = UpdateLog.Empty;

    /// <summary>The dot of the only sibling; null: there are more, or none.</summary>
    public Dot? LoneDot => Siblings is [var lone] ? lone.Dot : null;

    public bool IsEmpty => Clock.IsEmpty;

    /// <summary>The set after a write that replaces everything its writer has seen.</summary>
    public static VersionSet Of(Write write, Dot dot) => Empty.Put(write, dot);

    /// <summary>Bytes of all values together.</summary>
    public long ValueBytes
    {
        get
        {
            var bytes = 0L;
            foreach (var sibling in Siblings) bytes += sibling.Value.Length;
            return bytes;
        }
    }

    /// <summary>Approximate bytes of the set in its binary form, names of writes included.</summary>
    public long Bytes => Siblings.Aggregate(0L, (sum, sibling) => sum + sibling.Bytes) + Updates.Bytes
        + (DotBytes * (Clock.Vector.Length + (2L * Clock.Cloud.Length)));

    /// <summary>True when a sibling is a delete or was buried.</summary>
    public bool HasTombstone => Siblings.Any(s => s.IsTombstone);

    /// <summary>
    /// Whether every set with this digest reads the same. A tombstone may be a value that was buried too early, and
    /// another replica's update log may know that part of a once deleted value is a late twin.
    /// </summary>
    internal bool IsKnownByDigest => !HasTombstone && Updates.Deleted.IsEmpty;

    /// <summary>True when all siblings are tombstones.</summary>
    public bool IsDeleted => Siblings.All(s => s.IsTombstone);

    /// <summary>True when no sibling has a value, or none has one any more.</summary>
    public bool IsGone(long nowMs) => !Siblings.Any(s => s.IsLive(nowMs));

    /// <summary>The sibling that wins in a last-write-wins bucket; null: there is none.</summary>
    internal Sibling? LastWrite => Siblings.IsEmpty ? null : Last(Siblings);

    /// <summary>When the last living sibling expires; 0: never; null: none lives.</summary>
    internal long? LatestExpiry(long nowMs) =>
        Siblings.Where(s => s.IsLive(nowMs)).MaxBy(s => s.ExpiresMs == 0 ? long.MaxValue : s.ExpiresMs)?.ExpiresMs;

    /// <summary>The live siblings that are not data types. A resent write may have two dots, but counts once.</summary>
    internal ImmutableArray<Sibling> PlainValues(long nowMs)
    {
        if (Siblings is [{ IsTyped: false } lone] && lone.IsLive(nowMs)) return Siblings;
        var (values, writes) = (ImmutableArray.CreateBuilder<Sibling>(Siblings.Length), new HashSet<ulong>());
        foreach (var s in Siblings)
            if (s.IsLive(nowMs) && !s.IsTyped && (s.WriteId == 0 || writes.Add(s.WriteId))) values.Add(s);
        return values.DrainToImmutable();
    }

    /// <summary>The same clock and digest with empty values. Only for computing a context: never store it.</summary>
    internal VersionSet WithoutValues() =>
        new(Clock, ImmutableArray.CreateRange(Siblings, s => s with { Value = default, Content = null }));

    public bool HasExpired(long nowMs) => Siblings.Any(s => s.IsExpired(nowMs));

    /// <summary>The set with expired siblings turned into tombstones; the same object when there are none.</summary>
    public VersionSet WithoutExpired(long nowMs) =>
        !HasExpired(nowMs) ? this
            : new VersionSet(Clock, [.. Siblings.Select(s => s.IsExpired(nowMs) ? s.Buried() : s)]) { Updates = Updates };

    /// <summary>
    /// Applies a put under a dot that this set's store has just minted. The put replaces what its context saw, and nothing else.
    /// A put that is here already (same write id) changes nothing.
    /// </summary>
    public VersionSet Put(Write write, Dot dot)
    {
        if (Holding(write.WriteId) is not null) return this;
        var kept = write.Context.Covers(Clock) ? [] : Siblings.RemoveAll(s => write.Context.Covers(s.Dot));
        var put = new VersionSet(Clock.Join(write.Context).With(dot), Insert(kept, write.Under(dot)));
        if (write.IsTyped) return put.With(LogOrDeleted.With(new(dot, write.WriteId, write.IsAgain)));
        if (Updates.IsEmpty && write.SeenUpdates.IsEmpty) return put;
        return put.With(write.SeenUpdates.Aggregate(LogOrDeleted, (log, seen) => log.With(seen)).WithDeleted(write.Context));
    }

    /// <inheritdoc cref="UpdateLog.Retire"/>
    internal VersionSet Retire(IEnumerable<Tenure> lineage) => With(Updates.Retire(lineage.Where(t => Clock.CountOf(t) > 0)));

    /// <summary>The sibling that this write made, if it is still here.</summary>
    public Sibling? Holding(ulong writeId)
    {
        if (writeId == 0) return null;
        foreach (var sibling in Siblings)
            if (sibling.WriteId == writeId) return sibling;
        return null;
    }

    /// <summary>Keeps what both hold, and what one holds and the other has not seen; drops what the other has seen replaced.</summary>
    /// <remarks>A sibling with its value wins over its buried copy: the burial may be due to a wrong clock.</remarks>
    public VersionSet Merge(VersionSet other, ConflictMode mode = ConflictMode.Siblings)
    {
        var merged = mode == ConflictMode.LastWriteWins ? MergeLast(other) : MergeSiblings(other);
        if (other.Revives(merged)) merged = other.Revive(merged);
        return Updates.IsEmpty && other.Updates.IsEmpty ? merged : merged.With(LogOrDeleted.Merge(other.LogOrDeleted));
    }

    // A store that coordinated a delete without ever holding the value has no log, but its clock tells what was deleted.
    private UpdateLog LogOrDeleted => Updates.IsEmpty && !Siblings.Any(s => s.IsTyped) ? Updates.WithDeleted(Clock) : Updates;

    // Drops late copies of deleted updates, once the delete or its successor is there to take their place.
    private VersionSet With(UpdateLog updates)
    {
        var kept = Siblings.Length > 1 && Siblings.RemoveAll(updates.IsLateCopy) is { IsEmpty: false } left ? left : Siblings;
        return updates == Updates && kept.Length == Siblings.Length ? this : new VersionSet(Clock, kept) { Updates = updates };
    }

    /// <summary>True when this set still has the value of a sibling that the other one has buried.</summary>
    public bool Revives(VersionSet other) => other.HasTombstone && other.Siblings.Any(s => Unburied(s) is not null);

    private VersionSet Revive(VersionSet other) => new(other.Clock, [.. other.Siblings.Select(s => Unburied(s) ?? s)]);

    private Sibling? Unburied(Sibling sibling) =>
        sibling.IsTombstone ? Siblings.FirstOrDefault(s => !s.IsTombstone && s.Dot == sibling.Dot) : null;

    private VersionSet MergeSiblings(VersionSet other)
    {
        if (ReferenceEquals(this, other) || other.IsEmpty) return this;
        if (IsEmpty) return other;
        if (Clock.Equals(other.Clock) && Siblings.Length == other.Siblings.Length && Equals(other)) return this;
        // As almost every write: it has seen all that is here, and is new.
        if (other.Clock.Covers(Clock) && !HasSeenAny(other.Siblings)) return other;

        var merged = ImmutableArray.CreateBuilder<Sibling>(Siblings.Length + other.Siblings.Length);
        foreach (var mine in Siblings)
            if (other.Has(mine.Dot) || !other.Clock.Covers(mine.Dot)) merged.Add(mine);
        var kept = merged.Count;
        foreach (var theirs in other.Siblings)
            if (!Has(theirs.Dot) && !Clock.Covers(theirs.Dot)) merged.Add(theirs);

        // The bucket was a last-write-wins one: each side has seen the other's write, and kept its own. Only here may the order of merges matter; replicas still become equal.
        if (merged.Count == 0 && Siblings.Any(s => !s.IsProposal)) return MergeLast(other);

        // The same object shows the store that nothing changed, so it has nothing to write.
        if (kept == Siblings.Length && merged.Count == kept && Clock.Covers(other.Clock)) return this;
        merged.Sort(static (a, b) => a.Dot.CompareTo(b.Dot));
        return new VersionSet(Clock.Join(other.Clock), merged.ToImmutable());
    }

    /// <summary>For a last-write-wins bucket: keeps the sibling with the latest timestamp (of equal ones, the one with the greater dot).</summary>
    /// <remarks>If that is a value of a data type, all such values stay: they merge by their type.</remarks>
    public VersionSet LastWriteOnly() => Siblings.Length <= 1 ? this : MergeLast(new VersionSet(Clock, Siblings));

    /// <summary>The context of a writer after a put with this context made the dot here.</summary>
    /// <remarks>
    /// Beside another writer's sibling it leaves out the writes which that sibling has replaced. The writer's next put
    /// would otherwise remove them from a replica that lacks the sibling.
    /// </remarks>
    public CausalContext SeenBy(CausalContext context, Dot dot)
    {
        if (Siblings.All(sibling => sibling.Dot == dot || context.Covers(sibling.Dot))) return Clock.Join(context);
        var seen = context.With(dot);
        if (seen.Cloud.Length <= Math.Max(MaxContextRuns, context.Cloud.Length)) return seen;
        // Forgetting a replaced write hides no value. A replica that still has that write keeps it until its repair.
        var oldest = context.Cloud.GroupBy(run => run.Tenure).MaxBy(runs => runs.Count())!.First();
        return CausalContext.Of(seen.Vector, seen.Cloud.Remove(oldest));
    }

    /// <summary>True when merging <paramref name="other"/> into this set would change nothing.</summary>
    public bool Includes(VersionSet other) => Clock.Covers(other.Clock) && Merge(other).Equals(this);

    public bool Equals(VersionSet? other) =>
        other is not null && Clock.Equals(other.Clock) && Siblings.AsSpan().SequenceEqual(other.Siblings.AsSpan());

    public override bool Equals(object? obj) => Equals(obj as VersionSet);

    public override int GetHashCode() => HashCode.Combine(Clock, Siblings.Length);

    public override string ToString() => $"{Clock} [{string.Join(' ', Siblings.Select(s => s.IsTombstone ? $"{s.Dot}†" : s.Dot.ToString()))}]";

    // A register: the clocks must not decide, since the other side's winner may have replaced the loser on this side.
    private VersionSet MergeLast(VersionSet other)
    {
        if (ReferenceEquals(this, other) || other.IsEmpty) return this;
        var all = Siblings.AddRange(other.Siblings);
        var clock = Clock.Join(other.Clock);
        if (all.IsEmpty) return new VersionSet(clock, []);
        var last = Last(all);
        if (last.IsTyped) return MergeTyped(other, clock, last);
        return Siblings.Length == 1 && Siblings[0].Dot == last.Dot && clock.Equals(Clock) ? this : new VersionSet(clock, [last]);
    }

    // Concurrent values of a data type are parts of one value: only a write that has seen one replaces it.
    private VersionSet MergeTyped(VersionSet other, CausalContext clock, Sibling last)
    {
        var unreplaced = Siblings.Where(s => other.Has(s.Dot) || !other.Clock.Covers(s.Dot))
            .Concat(other.Siblings.Where(s => Has(s.Dot) || !Clock.Covers(s.Dot)));
        var merged = new VersionSet(clock, [.. unreplaced.Where(s => s.IsTyped).Union([last]).OrderBy(s => s.Dot)]);
        return merged.Equals(this) ? this : merged;
    }

    private static Sibling Last(ImmutableArray<Sibling> siblings) => siblings.MaxBy(s => (s.TimestampMs, s.Dot))!;

    private bool HasSeenAny(ImmutableArray<Sibling> siblings)
    {
        foreach (var sibling in siblings)
            if (Clock.Covers(sibling.Dot)) return true;
        return false;
    }

    /// <summary>True when one of the siblings is this write.</summary>
    public bool Has(Dot dot)
    {
        foreach (var s in Siblings)
            if (s.Dot == dot) return true;
        return false;
    }

    private static ImmutableArray<Sibling> Insert(ImmutableArray<Sibling> siblings, Sibling added)
    {
        var at = 0;
        while (at < siblings.Length && siblings[at].Dot.CompareTo(added.Dot) < 0) at++;
        return siblings.Insert(at, added);
    }
}
