using System.Collections.Immutable;
using Dynamo.Core.Ring;
using Dynamo.Core.Versioning;

namespace Dynamo.Core.Linearizable;

/// <summary>A request's effect on the state of a linearizable key. A state has no ballots, and no expired value.</summary>
internal abstract record RegisterOperation
{
    /// <summary>A record with its proposal must fit one message.</summary>
    public const int MaxValueBytes = 1 << 20;

    public static readonly RegisterOperation Read = new Get();

    // An expiry under the coordinator's own tenure would cover a write that the same request has proposed in vain.
    private static readonly Tenure ExpiryTenure = new(new StoreId(0xBA11_0703), Start: 1);

    private RegisterOperation()
    {
    }

    /// <summary>The operation may add a value, so a full disk refuses it.</summary>
    public virtual bool StoresValue => false;

    /// <summary>The state in which a tombstone has replaced the expired values; the same object if there are none.</summary>
    public static VersionSet Expire(VersionSet state, long ballot, long nowMs)
    {
        if (!state.HasExpired(nowMs)) return state;
        var dot = DotOf(state, ExpiryTenure, ballot);
        var tombstone = new Sibling(dot, default, IsTombstone: true, WriteId: 0, nowMs);
        var siblings = state.Siblings.Where(sibling => sibling.IsLive(nowMs)).Append(tombstone);
        return new VersionSet(ClockWith(state, dot), [.. siblings.OrderBy(sibling => sibling.Dot)]);
    }

    /// <summary>The dot of a round's write. It follows every dot of its tenure, so one clock entry covers them all.</summary>
    public static Dot DotOf(VersionSet state, Tenure writer, long ballot) =>
        new(writer, Math.Max(ballot, state.Clock.LastOf(writer) + 1));

    /// <returns>Null: the operation's condition holds in the state.</returns>
    public virtual string? WhyNot(VersionSet state) => null;

    /// <summary>Whether an operation whose condition holds has anything to change.</summary>
    public virtual bool Changes(VersionSet state) => false;

    /// <param name="dot">For a value or tombstone that the operation adds.</param>
    public virtual VersionSet Apply(VersionSet state, Dot dot) => state;

    private static CausalContext ClockWith(VersionSet state, Dot dot) => state.Clock.Join(CausalContext.Of([dot], []));

    /// <summary>The set's clock without its expiries.</summary>
    public static CausalContext WritesOf(VersionSet set) =>
        CausalContext.OfSorted(set.Clock.Vector.RemoveAll(entry => entry.Tenure == ExpiryTenure), set.Clock.Cloud);

    private sealed record Get : RegisterOperation;

    /// <summary>A client's put or delete.</summary>
    public sealed record Change(Write Write, PutCondition Condition) : RegisterOperation
    {
        public override bool StoresValue => !Write.IsTombstone;

        public override string? WhyNot(VersionSet state)
        {
            if (!Changes(state)) return null;
            var values = state.Siblings.RemoveAll(sibling => sibling.IsTombstone);
            if (Condition == PutCondition.IfAbsent) return values.IsEmpty ? null : "the key has a value";
            if (!HasSeen(values))
            {
                return Condition == PutCondition.IfContext
                    ? "the key has a write that the context has not seen"
                    : "the key has a value that the write's context has not seen, and its bucket is linearizable: read it first";
            }
            if (!values.IsEmpty || Condition == PutCondition.None) return null;
            // A context that the key's clock does not cover is from before a tombstone that has been reaped.
            return HasSeen(state.Siblings) && state.Clock.Covers(Write.Context)
                ? null
                : PutConditions.Gone;
        }

        /// <summary>False if the client has sent the write twice, and the first attempt is the key's value.</summary>
        public override bool Changes(VersionSet state) => state.Holding(Write.WriteId) is null;

        // The state has no expired value, so the time does not matter.
        public override VersionSet Apply(VersionSet state, Dot dot) =>
            new(ClockWith(state, dot), [Write.Replacing(state, nowMs: 0).Under(dot)]);

        private bool HasSeen(ImmutableArray<Sibling> siblings) => siblings.All(sibling => Write.Context.Covers(sibling.Dot));
    }

    /// <summary>
    /// Takes a restored set that has seen every write of the key, and has a further one. An expiry is no write, on
    /// either side. It is idempotent. With an empty set, it only finishes an open round or an expiry.
    /// </summary>
    public sealed record Adopt(VersionSet Set) : RegisterOperation
    {
        public override bool StoresValue => !Set.IsDeleted;

        public override string? WhyNot(VersionSet state) =>
            Set.Clock.Covers(WritesOf(state)) ? null : "the key has a write that the restored record has not seen";

        public override bool Changes(VersionSet state) => !state.Clock.Covers(WritesOf(Set));

        public override VersionSet Apply(VersionSet state, Dot dot)
        {
            var unreplaced = Set.Siblings.RemoveAll(
                sibling => state.Clock.Covers(sibling.Dot) && !state.Has(sibling.Dot));
            var next = new VersionSet(state.Clock.Join(Set.Clock), unreplaced) { Updates = Set.Updates };
            if (!unreplaced.IsEmpty) return next;
            // A later expiry of the key covers the dot of the set's own, so the tombstone needs a new dot.
            var expiry = DotOf(next, ExpiryTenure, ballot: 0);
            var timestampMs = Set.LastWrite?.TimestampMs ?? 0;
            var tombstone = new Sibling(expiry, default, IsTombstone: true, WriteId: 0, timestampMs);
            return new VersionSet(ClockWith(next, expiry), [tombstone]);
        }
    }

    /// <returns>Null: a linearizable key can hold the set's live values.</returns>
    public static string? WhyNoRegister(StorageKey key, VersionSet set, long nowMs)
    {
        var values = set.Siblings.RemoveAll(sibling => !sibling.IsLive(nowMs));
        if (values.Any(value => value.IsTyped)) return $"the key {key} holds a data type";
        if (values.Length > 1) return $"the key {key} has {values.Length} siblings";
        return values is [{ Value.Length: > MaxValueBytes and var bytes }]
            ? $"the value of the key {key} has {bytes} bytes, and the limit is {MaxValueBytes}"
            : null;
    }
}
