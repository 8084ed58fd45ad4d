using System.Collections.Immutable;
using Dynamo.Core.Buckets;
using Dynamo.Core.DataTypes;
using Dynamo.Core.Ring;
using Dynamo.Core.Versioning;

namespace Dynamo.Core.Storage;

/// <summary>The place of a record in a store: the store's own copy of the key, or a hint kept for another node.</summary>
internal readonly record struct RecordKey
{
    // As a nullable struct it would take a third more: each write makes half a dozen of these.
    private readonly string? _hintFor;

    public RecordKey(StorageKey key, NodeId? hintFor = null) => (Key, _hintFor) = (key, hintFor?.Name);

    /// <summary>The owner under which an old store keeps its former records. No node can have this name.</summary>
    public static NodeId SetAside { get; } = new("(set aside)");

    public StorageKey Key { get; }

    /// <summary>Null: the store's own copy.</summary>
    public NodeId? HintFor { get => _hintFor is null ? null : new NodeId(_hintFor); init => _hintFor = value?.Name; }
}

/// <summary>The parts of a store that a mutation may use inside its transaction.</summary>
/// <param name="NextSequence">The store's sequence, raised by one and saved with the transaction.</param>
internal sealed record MintingStore(StoreId Store, Func<long> NextSequence)
{
    /// <summary>The ids that the store gave up at crashes, newest first. No store mints dots under them any more.</summary>
    public ImmutableArray<StoreId> FormerIds { get; init; } = [];
}

/// <summary>The result of a mutation.</summary>
internal sealed record Applied
{
    // The default value, which is no dot, in the place of null.
    private readonly Dot _minted;

    // A refusal, or the stamp of the write that was kept, set once: few writes have one, and none has both.
    private readonly object? _remark;

    /// <param name="minted">The dot of a write that was coordinated here; null when it was refused.</param>
    public Applied(RecordKey key, Record before, Record after, Dot? minted = null)
    {
        (Key, TenureStart, Versions, _minted) = (key, after.TenureStart, after.Versions, minted ?? default);
        IsChange = !ReferenceEquals(before, after);
        if (IsChange) (DigestBefore, DigestAfter) = (before.Digest(key.Key), after.Digest(key.Key));
    }

    public RecordKey Key { get; }

    /// <summary>What the store holds of the key now.</summary>
    public VersionSet Versions { get; }

    /// <summary>See <see cref="Record"/>.</summary>
    public long TenureStart { get; }

    /// <summary>Both as a record. Few writes need one, so each call makes it.</summary>
    public Record After => new(TenureStart, Versions) { KeptDigest = DigestAfter };

    public bool IsChange { get; }

    /// <summary>The digest of the record that was replaced; 0: there was none, or nothing changed.</summary>
    public ulong DigestBefore { get; }

    /// <summary>The digest of the new record; 0: there is none, or nothing changed.</summary>
    public ulong DigestAfter { get; }

    /// <inheritdoc cref="Applied(RecordKey, Record, Record, Dot?)" path="/param[@name='minted']"/>
    public Dot? Minted => _minted.Count == 0 ? null : _minted;

    /// <summary>Why a write was not coordinated; null: it was, or it would have made the siblings too large together.</summary>
    public MintRefusal? Refusal { get => _remark as MintRefusal; init => _remark = value ?? _remark; }

    /// <summary>
    /// The stamp of the write that a last-write-wins record kept in the place of the merged one; null: it took the write.
    /// </summary>
    public long? KeptMs { get => _remark as long?; init => _remark = value ?? _remark; }

    /// <summary>The record's clock covered the write that lost: it had lost here before, or the kept write has seen it.</summary>
    public bool WasCovered { get; init; }

    /// <summary>The write is a resent one, and another store has coordinated its earlier attempt.</summary>
    internal bool WasMintedElsewhere { get; init; }

    /// <summary>The context of the writer from now on, for a write that got a dot. Almost always it has just made the whole set: then its writer has seen all of it, and no more.</summary>
    /// <param name="context">That of the write.</param>
    public CausalContext SeenBy(CausalContext context) => IsChange && Versions.LoneDot == _minted ? Versions.Clock : Versions.SeenBy(context, _minted);
}

/// <param name="IsCondition">The write's condition did not hold; otherwise its operation does not fit what the key holds.</param>
internal sealed record MintRefusal(bool IsCondition, string Reason);

/// <summary>A change of one record, applied by the engine to the current record. Pure: it may run again.</summary>
internal abstract record Mutation(RecordKey Key)
{
    /// <summary>The approximate size of the mutation's content, in bytes.</summary>
    public virtual long Bytes => Key.Key.Encoded.Length;

    /// <summary>The dots that the mutation has seen.</summary>
    public virtual CausalContext Seen => CausalContext.Empty;

    /// <summary>
    /// The mutation is a vote in a round. It is synced whatever the store's durability, and a full disk takes it.
    /// </summary>
    internal virtual bool IsVote => false;

    /// <summary>The mutation copies writes that another replica has stored into this node's own record.</summary>
    internal virtual bool IsReplication => false;

    /// <summary>
    /// Other replicas get the result before it is synced here, and their acknowledgements count until this time on the
    /// node's monotonic clock. Null: they do not.
    /// </summary>
    internal virtual TimeSpan? SpreadsUntil => null;

    /// <returns>The record is removed if <see cref="Applied.Versions"/> is empty.</returns>
    public abstract Applied Apply(Record current, MintingStore store);
}

/// <summary>Asks for a second stamp of a write that a replica did not keep, because it holds a later one that has not seen the write.</summary>
/// <param name="Dot">The write under its stamp so far.</param>
/// <param name="AboveMs">The later write's stamp.</param>
internal sealed record StampAgain(Dot Dot, long AboveMs)
{
    /// <summary>The client still waits, so any write that has replaced this one since is concurrent, and may lose.</summary>
    public bool IsPending { get; init; }
}

/// <summary>What a write asks of the store that coordinates it, apart from storing a value.</summary>
/// <param name="NowMs">The cluster's time: milliseconds since 1970.</param>
/// <param name="Operation">Computes the value from what the key holds.</param>
/// <param name="MaxValueBytes">Limit of the computed value.</param>
/// <param name="IsAgain">Another store was sent the write before, and may have taken it.</param>
internal sealed record MintTerms(long NowMs, PutCondition Condition, DataOperation? Operation, int MaxValueBytes, bool IsAgain = false)
{
    /// <summary>What a read quorum held before the operation or condition; merged into the record first.</summary>
    public VersionSet Observed { get; init; } = VersionSet.Empty;

    /// <summary>The write is a <see cref="DataRemoval"/>.</summary>
    internal bool RemovesData { get; init; }

    /// <summary>Limit for a value that merged past <see cref="MaxValueBytes"/> and does not grow.</summary>
    public int MaxMergedBytes { get; init; } = int.MaxValue;
}

/// <summary>Merges in another replica's set.</summary>
internal sealed record MergeIn(RecordKey Key, VersionSet Set, ConflictMode Conflicts) : Mutation(Key)
{
    public override long Bytes => base.Bytes + Set.ValueBytes;

    public override CausalContext Seen => Set.Clock;

    internal override bool IsReplication => Key.HintFor is null;

    public override Applied Apply(Record current, MintingStore store)
    {
        var after = current.Merge(Set, Conflicts);
        // The sender's store held a deleted value until now, so the tombstone is written again and ages from here.
        if (Key.HintFor is null && after.Versions.IsDeleted && Set is { IsEmpty: false, IsDeleted: false }) after = after with { };
        if (Conflicts != ConflictMode.LastWriteWins || Set.LoneDot is not { } dot || after.Versions.Has(dot))
            return new Applied(Key, current, after);
        return new Applied(Key, current, after)
        {
            KeptMs = after.Versions.LastWrite?.TimestampMs,
            WasCovered = current.Versions.Clock.Covers(dot),
        };
    }
}

/// <summary>
/// Coordinates a client's write: mints its dot and its stamp, which is later than every write that the store holds of the key
/// (docs/decisions/replication.md). No dot means that nothing was stored: the siblings would have been too large together.
/// </summary>
/// <param name="MaxBytes">
/// The limit of <see cref="VersionSet.Bytes"/>. A lone sibling is always stored, and a record that is larger already (merges have no limit) may shrink.
/// </param>
/// <param name="Again">The write is here and gets a second stamp. No dot means then that a later write has replaced it since.</param>
/// <param name="Terms">Null: the write is stored as it is.</param>
internal sealed record Mint(
    RecordKey Key, Write Write, ConflictMode Conflicts, long MaxBytes = long.MaxValue, StampAgain? Again = null, MintTerms? Terms = null) : Mutation(Key)
{
    public override long Bytes => base.Bytes + Write.Value.Length + (Terms?.Operation?.Bytes ?? 0);

    public override CausalContext Seen => Terms is null ? Write.Context : Write.Context.Join(Terms.Observed.Clock);

    /// <summary>Null: the write cannot be withdrawn. A withdrawn write changes nothing and gets no dot.</summary>
    internal Withdrawal? Withdrawal { get; init; }

    /// <summary>That of the request.</summary>
    internal TimeSpan Deadline { get; init; }

    /// <summary>
    /// Whether other replicas may get the write before it is on this node's disk. If that commit fails or hangs, the
    /// write exists only elsewhere. So only plain puts do: this store decides conditions and the order of last writes,
    /// and a refill must find an update here.
    /// </summary>
    internal bool MaySpreadEarly => this is { Conflicts: ConflictMode.Siblings, Terms: null, Again: null };

    internal override TimeSpan? SpreadsUntil => MaySpreadEarly ? Deadline : null;

    public override Applied Apply(Record current, MintingStore store)
    {
        if (Withdrawal?.TryTake() == false) return new Applied(Key, current, current);
        if (Again is { } again) return Stamped(current, again, store);
        var held = current;
        if (Terms is { } terms && current.Versions.Holding(Write.WriteId) is null)
        {
            if (terms.Operation is { } operation) return Updated(current, operation, terms, store);
            // This store may have missed a delete that the read quorum has seen.
            held = current.Merge(terms.Observed, Conflicts);
            if (terms.Condition.WhyNot(held.Versions, Write, terms.NowMs) is { } reason) return Refused(current, isCondition: true, reason);
        }
        var write = LaterThan(held, long.MinValue);
        if (Terms is { RemovesData: true }) write = write with { Context = DataRemoval.Widen(write.Context, held.Versions) };
        var after = held.Put(write, store.Store, store.NextSequence, out var dot);
        var last = Conflicts == ConflictMode.LastWriteWins ? after.Versions.LastWriteOnly() : after.Versions;
        if (last.Bytes > MaxBytes && last.Bytes > held.Versions.Bytes && last.Siblings.Length > 1) return new Applied(Key, current, current);
        return new Applied(Key, current, ReferenceEquals(last, after.Versions) ? after : after with { Versions = last }, dot)
        {
            WasMintedElsewhere = dot.Tenure.Store != store.Store,
        };
    }

    // The value that the operation makes of all siblings replaces them.
    private Applied Updated(Record current, DataOperation operation, MintTerms terms, MintingStore store)
    {
        var merged = current.Merge(terms.Observed);
        if ((merged.Versions.Updates.DotOf(Write.WriteId) ?? merged.Versions.Holding(Write.WriteId)?.Dot) is { } applied)
            return new Applied(Key, current, merged, applied);
        var begun = merged.Begun(store.NextSequence);
        if (!store.FormerIds.IsEmpty)
        {
            var start = begun.TenureStart;
            var tenures = store.FormerIds.Prepend(store.Store).Select(id => new Tenure(id, start));
            begun = begun with { Versions = begun.Versions.Retire(tenures) };
        }
        var write = LaterThan(merged, long.MinValue).Replacing(merged.Versions, terms.NowMs) with
        {
            Context = Write.Context.Join(merged.Versions.Clock),
            IsTyped = true,
            IsAgain = terms.IsAgain,
        };
        try
        {
            var held = TypedSiblings.Of(merged.Versions, terms.NowMs).ValueFor(operation.Kind);
            var dot = begun.NextDot(store.Store, write.Context);
            var updated = held.Apply(operation, new DataWrite(dot, write.WriteId, terms.NowMs, terms.IsAgain))
                .Seal(begun.Versions.Updates.Retired);
            var value = updated.Encoded();
            if (value.Length > terms.MaxValueBytes
                && (value.Length > terms.MaxMergedBytes || updated.ContentBytes() > held.ContentBytes()))
                return Refused(current, isCondition: false, $"the {operation.Kind.ToString().ToLowerInvariant()} would take {value.Length} bytes: {terms.MaxValueBytes} is the limit (dynamo.limits.value-bytes)");
            return new Applied(Key, current, begun.Put(write with { Value = value }, store.Store, store.NextSequence, out dot), dot);
        }
        catch (BadOperationException e)
        {
            return Refused(current, isCondition: false, e.Message);
        }
    }

    private Applied Refused(Record current, bool isCondition, string reason) => new(Key, current, current) { Refusal = new MintRefusal(isCondition, reason) };

    // The write under a new dot, which replaces the former one. A write that has replaced it since, other than the one to be overtaken, is later by right.
    private Applied Stamped(Record current, StampAgain again, MintingStore store)
    {
        if (current.Versions.LastWrite is not { } held || (held.Dot != again.Dot
            && (again.IsPending ? held.TimestampMs > again.AboveMs : held.TimestampMs != again.AboveMs)))
            return new Applied(Key, current, current);
        var without = current with { Versions = new VersionSet(current.Versions.Clock, []) };
        var after = without.Put(LaterThan(current, again.AboveMs), store.Store, store.NextSequence, out var dot);
        return new Applied(Key, current, after, dot);
    }

    // One above what is there: the stamps of other keys, and the clock, do not follow.
    private Write LaterThan(Record current, long aboveMs)
    {
        foreach (var sibling in current.Versions.Siblings) aboveMs = Math.Max(aboveMs, sibling.TimestampMs);
        var later = aboveMs < long.MaxValue ? aboveMs + 1 : aboveMs;
        return later <= Write.TimestampMs ? Write : Write with { TimestampMs = later };
    }
}

/// <summary>Gives back the space of values that have expired: they become tombstones.</summary>
/// <param name="NowMs">Milliseconds since 1970, less the tolerated clock skew.</param>
internal sealed record BuryExpired(RecordKey Key, long NowMs) : Mutation(Key)
{
    public override Applied Apply(Record current, MintingStore store)
    {
        var left = current.Versions.WithoutExpired(NowMs);
        return new Applied(Key, current, ReferenceEquals(left, current.Versions) ? current : current with { Versions = left });
    }
}

/// <summary>Drops a record if it still holds exactly this set: a hint that its owner has stored, a tombstone that all primaries hold.</summary>
internal sealed record DropIf(RecordKey Key, VersionSet Set) : Mutation(Key)
{
    public override Applied Apply(Record current, MintingStore store) =>
        new(Key, current, current.Versions.Equals(Set) && !current.Versions.Revives(Set) ? Record.None : current);
}

/// <summary>Drops a record if it still has the digest that its owners have confirmed.</summary>
internal sealed record DropIfDigest(RecordKey Key, ulong Digest) : Mutation(Key)
{
    public override Applied Apply(Record current, MintingStore store) =>
        new(Key, current, current.Digest(Key.Key) == Digest ? Record.None : current);
}
