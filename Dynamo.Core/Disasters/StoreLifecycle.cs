using Dynamo.Core.Identity;
using Dynamo.Core.Links;
using Dynamo.Core.Membership;
using Dynamo.Core.Planning;
using Dynamo.Core.Replicas;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Core.Tombstones;

namespace Dynamo.Core.Disasters;

/// <summary>
/// Decides whether a node's store is its first, a replacement, a copy, rolled back or old (docs/decisions/identity.md).
/// A store can be several of these at once, so each has its own field.
/// </summary>
/// <param name="Saved">The cluster's state with which the store was opened. Empty for a store that waits for a cluster.</param>
/// <param name="Answers">The store's latest answers to roll calls.</param>
internal sealed record StoreLifecycle(NodeId Self, ClusterState Saved, AnswerLog Answers)
{
    /// <summary>The store has missed roll calls. The node adopts no state any more.</summary>
    public bool IsOld { get; private init; }

    private bool IsDurable { get; init; }

    private bool WasUndecided { get; init; }

    // A store that was undecided has learned that another store has run in the node's name.
    private bool HasPredecessor { get; init; }

    // The founding has named this very store, so its node's entry is that of no predecessor.
    private bool IsFounder { get; init; }

    private bool HasMerged { get; init; }

    private bool IsWritingRollback { get; init; }

    // The cluster's name.
    private string Site { get; init; } = "";

    // The store is a copy, and has yet to say so in the state of the site that it joins, if that is linked.
    private bool OwesCopyMark { get; init; }

    // The store has yet to decide whether it gossips that it is the node's first.
    private bool OwesClaim { get; init; }

    // The value of the node's gossiped flag StoreReplaced.
    private bool IsFlaggedReplaced { get; init; }

    // The generation of the gaps for which that flag was last raised.
    private long FlaggedGeneration { get; init; }

    /// <param name="site">The cluster's name.</param>
    /// <param name="answers">As saved. Those of a marked copy are ignored.</param>
    public static StoreLifecycle Open(NodeId self, string site, ClusterState saved, AnswerLog answers, StoreFacts facts)
    {
        if (facts.IsCopy) answers = AnswerLog.Empty with { IsTrusted = true };
        return new StoreLifecycle(self, saved, answers)
        {
            IsDurable = !facts.IsVolatile,
            WasUndecided = facts.Gaps.IsUndecided,
            Site = site,
            OwesCopyMark = facts.IsCopy,
            OwesClaim = !ClaimsOf(saved).Contains(self.Name),
            IsFlaggedReplaced = PossibleLoss.IsReplaced(saved, self),
        };
    }

    public StoreStep Next(StoreEvent e, ClusterState state, StoreFacts facts, long wallMs) => e switch
    {
        StoreEvent.Opened => new(this, state, facts.IsCopy ? StoreEffect.SaveAnswers : StoreEffect.None),
        StoreEvent.FormerLifeMet => new(this with { HasPredecessor = !IsFounder || HasPredecessor }, state),
        StoreEvent.Merged merge => Compare(merge.Own, state, facts, wallMs),
        StoreEvent.Proposed proposed => Judge(proposed.Own, state),
        StoreEvent.Adopting when !Completeness.IsFormed(state) => new(this, state),
        StoreEvent.Adopting => CorrectFlags(AnnounceCopy(Decide(state, facts), wallMs), facts),
        StoreEvent.RollCallDue => Report(state, facts),
        StoreEvent.Answered answered => new(this with { Answers = answered.Answers }, state),
        StoreEvent.RollbackWriteEnded { HasSucceeded: true } => new(this with { IsWritingRollback = false }, state),
        StoreEvent.RollbackWriteEnded => new(this, state, StoreEffect.MarkRolledBack),
    };

    /// <summary>
    /// Whether the node may begin and answer roll calls. A replaced store must first know that it is one.
    /// </summary>
    public bool TakesRollCalls(StoreGaps gaps) => !gaps.IsUndecided && !IsWritingRollback;

    // ---- first store or replacement

    private StoreStep Decide(ClusterState state, StoreFacts facts)
    {
        var gaps = facts.Gaps;
        if (!WasUndecided || !gaps.IsNewStore) return new(this, state);
        // A sole founder would refill from nobody, and report a loss. Its peers' entries come with their ring.
        if (!gaps.IsUndecided && state.Members.Count == 1) return new(this, state);
        if (HasPredecessor || (gaps.IsUndecided && UndecidedStores.MayHavePredecessor(Saved, state, Self, facts.Id)))
            return new(this with { HasPredecessor = true }, state, StoreEffect.OpenGap);
        if (!gaps.IsUndecided) return new(this, state);
        if (Completeness.KnowsMajority(state)) return new(this, state, StoreEffect.CloseGap);
        return new(this, IsDurable ? UndecidedStores.Name(state, Self, facts.Id) : state);
    }

    // ---- copy, rolled back or old

    private static StoreStep AnnounceCopy(StoreStep step, long wallMs)
    {
        var (store, state, effect) = step;
        if (!store.OwesCopyMark) return step;
        if (state.Links.PeersOf(store.Site).Any()) state = Copies.Mark(state, store.Self, wallMs);
        return new(store with { OwesCopyMark = false }, state, effect);
    }

    private StoreStep Compare(ClusterState own, ClusterState merged, StoreFacts facts, long wallMs)
    {
        var isOld = HasMissedCalls(own, merged);
        var isSuperseded = IsDurable && !HasMerged && IsSuperseded(own, merged);
        if (IsDurable && (!HasMerged || isOld) && PossibleLoss.WasAcceptedWithout(own, merged))
            merged = PossibleLoss.Record(merged, $"{PossibleLoss.Returned} {Self} {wallMs}");
        var next = this with { HasMerged = true };
        if (!UndecidedStores.IsNamed(own, Self, facts.Id) && UndecidedStores.IsNamed(merged, Self, facts.Id))
            next = next with { IsFounder = true, HasPredecessor = false };
        if (isOld) return new(next, merged);
        if (!isSuperseded) return CorrectFlags(new(next, merged), facts);
        return CorrectFlags(new(next with { IsWritingRollback = true }, merged, StoreEffect.MarkRolledBack), facts);
    }

    // Another store has run in the node's name since this one, which therefore lacks writes.
    private bool IsSuperseded(ClusterState own, ClusterState merged) => !Saved.Ring.To.IsNone
        && merged.Entries[EntryTag.StoreReplaced, Self.Name].Follows(own.Entries[EntryTag.StoreReplaced, Self.Name]);

    private StoreStep Judge(ClusterState own, ClusterState proposed) =>
        HasMissedCalls(own, proposed) ? new(this with { IsOld = true }, proposed, StoreEffect.SetAside) : new(this, proposed);

    // No roll call makes a marked copy old, nor a store that had no cluster.
    private bool HasMissedCalls(ClusterState own, ClusterState other) =>
        !Answers.IsTrusted && Completeness.IsFormed(own) && new RollCalls(other).IsOld(new RollCalls(own).Stamp);

    // ---- what the cluster is told

    // These flags decide whether a loss is suspected, so they must be true in every state that the node
    // sends. A merge can bring those of the node's other stores, and a node that does not serve makes no report.
    private static StoreStep CorrectFlags(StoreStep step, StoreFacts facts)
    {
        var (store, state, gaps) = (step.Store, step.State, facts.Gaps);
        if (!store.IsDurable || !store.HasMerged || !Completeness.IsFormed(state)) return step;
        var isReplaced = gaps.IsUndecided ? store.HasPredecessor : gaps.IsReplaced || store.IsFlaggedReplaced;
        var isRefilling = store.IsWritingRollback || (isReplaced && !gaps.IsEmpty);
        var entries = state.Entries;
        if (isRefilling || !gaps.IsUndecided)
            entries = entries.WithFlag(EntryTag.StoreReplaced, store.Self.Name, isRefilling);
        if (!facts.HasSetAside) entries = entries.WithFlag(EntryTag.PredatesRestore, store.Self.Name, isOn: false);
        return entries == state.Entries ? step : step with { State = state with { Entries = entries } };
    }

    private StoreStep Report(ClusterState state, StoreFacts facts)
    {
        var gaps = facts.Gaps;
        if (!IsDurable || state.Ring.To.IsNone || gaps.IsUndecided) return new(this, state);
        var entries = Claim(state, gaps);
        // The flag's version rises even if the refill has ended since the last report.
        var isNewGap = gaps.IsReplaced && gaps.Generation != FlaggedGeneration;
        if (isNewGap) entries = entries.WithFlag(EntryTag.StoreReplaced, Self.Name, isOn: true);
        var isRefilling = (isNewGap || IsFlaggedReplaced) && !gaps.IsEmpty;
        entries = entries.WithFlag(EntryTag.StoreReplaced, Self.Name, isRefilling);
        if (entries != state.Entries) state = state with { Entries = entries };
        var next = this with
        {
            OwesClaim = false,
            IsFlaggedReplaced = isRefilling,
            FlaggedGeneration = isNewGap ? gaps.Generation : FlaggedGeneration,
        };
        return new(next, RecordPossibleLosses(state));
    }

    private TaggedEntries Claim(ClusterState state, StoreGaps gaps)
    {
        var isNew = Saved.Members.IsEmpty || Saved.Ring.To.IsNone;
        if (!OwesClaim || (isNew && !gaps.IsNewStore)) return state.Entries;
        // A store that was opened with a ring and no claim claims the founding that it was opened with.
        var founding = (isNew ? state : Saved).Header.FoundingId;
        return state.Entries.WithFlag(EntryTag.FirstStore, ClaimOf(founding), isOn: true);
    }

    // Earlier releases did not record whether such stores were old at the same time.
    private static ClusterState RecordPossibleLosses(ClusterState state) =>
        state.Entries.All(EntryTag.SetAsideAtUpgrade).Skip(1).Any() ? PossibleLoss.Record(state, PossibleLoss.Upgraded) : state;

    // The name of a node for each store that has passed for its first.
    private static IEnumerable<string> ClaimsOf(ClusterState state) =>
        state.Entries.All(EntryTag.FirstStore).Select(claim => NodeOf(claim.Name));

    private static string NodeOf(string claim) => claim.Split(' ')[0];

    private string ClaimOf(long founding) => $"{Self} {founding}";
}
