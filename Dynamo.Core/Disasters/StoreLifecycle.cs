using Dynamo.Core.Links;
using Dynamo.Core.Membership;
using Dynamo.Core.Planning;
using Dynamo.Core.Replicas;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Core.Tombstones;

namespace Dynamo.Core.Disasters;

/// <summary>
/// Decides whether a node's store is its first, a replacement, a copy, rolled back or old (docs/decisions/refills.md
/// and disasters.md). A store can be several of these at once, so each has its own field.
/// </summary>
/// <param name="Saved">The cluster's state with which the store was opened.</param>
/// <param name="Answers">The store's latest answers to roll calls.</param>
internal sealed record StoreLifecycle(NodeId Self, ClusterState Saved, AnswerLog Answers)
{
    /// <summary>The store has missed roll calls. The node adopts no state any more.</summary>
    public bool IsOld { get; private init; }

    /// <summary>The store is a marked copy that has answered no roll call since.</summary>
    public bool IsFreshCopy => IsDurable && Answers is { IsTrusted: true, Last: null };

    /// <summary>The store was a fresh copy when it was opened.</summary>
    public bool WasFreshCopy { get; private init; }

    /// <summary>
    /// The rounds for which a refilled store still counts as empty, because copies may be slow to gossip.
    /// </summary>
    public int EmptyRounds { get; init; } = RecoveryRounds.DefaultSettleRounds;

    private bool IsDurable { get; init; }

    private bool WasUndecided { get; init; }

    // A store that was undecided has learned that another store has run in the node's name.
    private bool HasPredecessor { get; init; }

    // The store was opened empty, or during its refill with nothing to defend, and has taken no peer's history since.
    private bool IsBlank { get; init; }

    private int EmptyRoundsLeft { get; init; }

    private bool HasMerged { get; init; }

    private bool IsWritingRollback { get; init; }

    // The store is a copy in a linked site, and has yet to say so in the site's state.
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
        // An undecided store that has met no peer starts as on its first day, so that founders which are restarted
        // before they meet report no loss.
        if (facts.Gaps.IsUndecided && saved.Members.Count == 1 && !Completeness.KnowsMajority(saved))
            saved = saved with { Members = saved.Members.Clear() };
        if (facts.IsCopy)
            answers = AnswerLog.Empty with { Founding = new RollCalls(saved).Stamp.Founding, IsTrusted = true };
        var store = new StoreLifecycle(self, saved, answers)
        {
            IsDurable = !facts.IsVolatile,
            WasUndecided = facts.Gaps.IsUndecided,
            IsBlank = facts.Gaps.IsUndecided || (PossibleLoss.IsReplaced(saved, self) && !MayDefend(saved, facts)),
            OwesCopyMark = facts.IsCopy && saved.Links.PeersOf(site).Any(),
            OwesClaim = !ClaimsOf(saved).Contains(self.Name),
            IsFlaggedReplaced = PossibleLoss.IsReplaced(saved, self),
        };
        return store with { WasFreshCopy = store.IsFreshCopy };
    }

    public StoreStep Next(StoreEvent e, ClusterState state, StoreFacts facts, long wallMs) => e switch
    {
        // The engine has deleted the operator's file, and the node may restart before it meets its peers.
        StoreEvent.Opened => new(
            this,
            IsFreshCopy ? RollCalls.Forget(state) : state,
            facts.IsCopy ? StoreEffect.SaveAnswers : StoreEffect.None),
        StoreEvent.FormerLifeMet => new(HasRecovered(state) ? this : this with { HasPredecessor = true }, state),
        StoreEvent.HistoryTaken => new(this with { IsBlank = false }, state),
        StoreEvent.Merged merge => Compare(merge, state, facts, wallMs),
        StoreEvent.Proposed proposed => Judge(proposed.Own, state),
        StoreEvent.Adopting => CorrectFlags(AnnounceCopy(Decide(state, facts), wallMs), facts),
        StoreEvent.RollCallDue => Report(state, facts),
        StoreEvent.Answered answered => new(this with { Answers = answered.Answers }, state),
        StoreEvent.RoundBegan => new(CountRound(state, facts.Gaps), state),
        StoreEvent.RollbackWriteEnded { HasSucceeded: true } => new(this with { IsWritingRollback = false }, state),
        StoreEvent.RollbackWriteEnded => new(this, state, StoreEffect.MarkRolledBack),
        _ => throw new ArgumentOutOfRangeException(nameof(e)),
    };

    /// <summary>
    /// Whether the store holds no history of its own, and so may take part in a recovery from copies.
    /// </summary>
    public bool IsEmpty(StoreGaps gaps) => gaps.IsUndecided || EmptyRoundsLeft > 0;

    /// <summary>
    /// Whether the node may begin and answer roll calls. A replaced store must first know that it is one.
    /// </summary>
    public bool TakesRollCalls(StoreGaps gaps) => !gaps.IsUndecided && !IsWritingRollback;

    /// <summary>
    /// Whether the store has a <see cref="History"/> to defend. An unstaged joiner has none. Neither has an empty store
    /// or a marked copy at first, because its founding id may be that of any history.
    /// </summary>
    public bool HasHistory(ClusterState state)
    {
        if (!state.Holders.Any(member => member.Id == Self)) return false;
        return new RollCalls(state).Stamp.Call > 0 || !(IsBlank || IsFreshCopy);
    }

    /// <summary>Whether the store is a copy that no running cluster has told its roll calls.</summary>
    public bool LacksRollCalls(ClusterState state) =>
        IsFreshCopy && state.IsFounded && new RollCalls(state).Stamp.Call == 0;

    /// <summary>The first roll call of a recovery, for a store that <see cref="LacksRollCalls"/>.</summary>
    /// <returns>Null: the node has yet to meet a peer, whose cluster may still be running.</returns>
    public TaggedEntries? FirstRollCall(ClusterState state, long wallMs) =>
        HasMerged || state.Present.Count() == 1 ? new RollCalls(state).BeginRecovery(Answers.Founding, wallMs) : null;

    // ---- first store or replacement

    // A refilling store must not bring its records into a later history. But each recovery begins roll calls, so a state
    // with a recovery and no call is that of a marked copy, which has no history to pass on.
    private static bool MayDefend(ClusterState saved, StoreFacts facts) =>
        facts.HasRecords && RingRecovery.Of(saved).Epoch == 0;

    // Only a disk from before the recovery can still know a predecessor of such a store, and it must cause no refill.
    private bool HasRecovered(ClusterState state) =>
        !IsBlank && (RingRecovery.Of(state).Epoch != 0 || !new RollCalls(state).Floors.IsEmpty);

    private StoreStep Decide(ClusterState state, StoreFacts facts)
    {
        var gaps = facts.Gaps;
        if (!WasUndecided || !gaps.IsNewStore) return new(this, state);
        // A sole founder would refill from nobody, and report a loss. Its peers' entries come with their ring.
        if (!gaps.IsUndecided && state.Members.Count == 1) return new(this, state);
        if (HasPredecessor || (gaps.IsUndecided && UndecidedStores.MayHavePredecessor(Saved, state, Self, facts.Id)))
        {
            // A small store may be refilled before any round has seen its gap.
            return new(this with { HasPredecessor = true, EmptyRoundsLeft = EmptyRounds }, state, StoreEffect.OpenGap);
        }
        if (!gaps.IsUndecided) return new(this, state);
        if (Completeness.KnowsMajority(state)) return new(this, state, StoreEffect.CloseGap);
        return new(this, IsDurable ? UndecidedStores.Announce(state, Self, facts.Id) : state);
    }

    private StoreLifecycle CountRound(ClusterState state, StoreGaps gaps) =>
        this with { EmptyRoundsLeft = AwaitsRefill(state, gaps) ? EmptyRounds : Math.Max(0, EmptyRoundsLeft - 1) };

    // The store was empty at the start, replaces a lost one, and has not been refilled.
    private bool AwaitsRefill(ClusterState state, StoreGaps gaps)
    {
        if (!WasUndecided) return false;
        if (!gaps.IsNewStore) return gaps is { IsReplaced: true, IsEmpty: false };
        return HasPredecessor || ClaimsOf(state).Count(name => name == Self.Name) > 1;
    }

    // ---- copy, rolled back or old

    private static StoreStep AnnounceCopy(StoreStep step, long wallMs)
    {
        var (store, state, effect) = step;
        if (!store.OwesCopyMark) return step;
        return new(store with { OwesCopyMark = false }, Copies.Mark(state, store.Self, wallMs), effect);
    }

    private StoreStep Compare(StoreEvent.Merged merge, ClusterState merged, StoreFacts facts, long wallMs)
    {
        var (own, isFirst) = (merge.Own, !HasMerged);
        var isOld = HasMissedCalls(own, merged);
        var isSuperseded = IsDurable && isFirst && !facts.IsCopy && IsSuperseded(own, merged);
        var lacksWrites = isSuperseded || HasFoundedAgain(merge, merged);
        if (IsDurable && (isFirst || isOld) && PossibleLoss.WasAcceptedWithout(own, merged))
            merged = PossibleLoss.Record(merged, $"returned {Self} {wallMs}");
        if (IsDurable && ShowsSecondFounding(own, merged, facts.Gaps))
            merged = PossibleLoss.Record(merged, $"founded {own.Header.FoundingId}");
        var next = this with { HasMerged = true };
        if (isOld) return new(next, merged);
        if (!lacksWrites) return CorrectFlags(new(next, merged), facts);
        next = next with { IsWritingRollback = true, EmptyRoundsLeft = WasUndecided ? EmptyRounds : 0 };
        return CorrectFlags(new(next, merged, StoreEffect.MarkRolledBack), facts);
    }

    // The store has founded a ring of its own, and now gets that of a cluster in which another store ran in its name.
    private bool HasFoundedAgain(StoreEvent.Merged merge, ClusterState merged)
    {
        var (own, ring) = (merge.Own, merged.Ring);
        if (!own.RingMembers.SequenceEqual([Self]) || ring.IsSamePlan(own.Ring) || !merged.RingMembers.Contains(Self))
            return false;
        // A plan that this node has yet to acknowledge is the growth of its own ring.
        if (!ring.IsSettled && !ring.Reports.ContainsKey(Self)) return false;
        // After a crash, a store may have forgotten its own acknowledgement.
        var founding = own.Header.FoundingId;
        if (merge.PeerHeader != default && merge.PeerHeader.FoundingId != founding) return true;
        // The peer may have adopted this store's founding id already.
        return merged.Entries.All(EntryTag.FirstStore).Any(
            claim => NodeOf(claim.Name) == Self.Name && claim.Name != ClaimOf(founding));
    }

    // Two known members had stores in an earlier founding, and one of them has passed for a first store again. The other
    // may never claim to be first, because its new store was lost too.
    private bool ShowsSecondFounding(ClusterState own, ClusterState merged, StoreGaps gaps)
    {
        // Include the claim that this store has yet to make.
        var known = gaps.IsUndecided ? own : own with { Entries = Claim(own, gaps) };
        var earlier = merged.Entries.All(EntryTag.FirstStore).Select(claim => claim.Name)
            .Where(claim => !known.Entries[EntryTag.FirstStore, claim].IsOn && FoundingOf(claim) < own.Header.FoundingId)
            .Select(NodeOf).Intersect(own.Members.Keys.Select(member => member.Name)).ToArray();
        return earlier.Length >= 2 && earlier.Intersect(ClaimsOf(known)).Any();
    }

    // Another store has run in the node's name since this one, which therefore lacks writes.
    private bool IsSuperseded(ClusterState own, ClusterState merged) => !Saved.Ring.To.IsNone
        && merged.Entries[EntryTag.StoreReplaced, Self.Name].Follows(own.Entries[EntryTag.StoreReplaced, Self.Name]);

    private StoreStep Judge(ClusterState own, ClusterState proposed) =>
        HasMissedCalls(own, proposed) ? new(this with { IsOld = true }, proposed, StoreEffect.SetAside) : new(this, proposed);

    private bool HasMissedCalls(ClusterState own, ClusterState other) =>
        StampToJudge(own) is { } stamp && new RollCalls(other).IsOld(stamp);

    // Null: no roll call makes this store old.
    private RollStamp? StampToJudge(ClusterState own)
    {
        if (Answers.IsTrusted) return null;
        var stamp = new RollCalls(own).Stamp;
        if (WasUndecided && IsBlank && stamp.Call == 0) return null;
        // A new store has no founding id yet, like a cluster whose id is 0.
        return stamp == default && !Saved.Members.ContainsKey(Self) ? null : stamp;
    }

    // ---- what the cluster is told

    // These flags decide whether the store counts for its history, so they must be true in every state that the node
    // sends. A merge can bring those of the node's other stores, and a node that does not serve makes no report.
    private static StoreStep CorrectFlags(StoreStep step, StoreFacts facts)
    {
        var (store, state, gaps) = (step.Store, step.State, facts.Gaps);
        if (!store.IsDurable || !store.HasMerged || !state.IsFounded) return step;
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

    private static ClusterState RecordPossibleLosses(ClusterState state)
    {
        // Earlier releases did not record whether such stores were old at the same time.
        if (state.Entries.All(EntryTag.SetAsideAtUpgrade).Skip(1).Any()) state = PossibleLoss.Record(state, "upgraded");
        // Only founders that boot without their volumes, and meet no other member, can pass for first stores again.
        var repeats = ClaimsOf(state).CountBy(node => node).Where(claims => claims.Value > 1).ToArray();
        if (repeats.Length < 2) return state;
        return PossibleLoss.Record(state, $"founded {state.Header.FoundingId} {repeats.Sum(claims => claims.Value)}");
    }

    // The name of a node for each store that has passed for its first.
    private static IEnumerable<string> ClaimsOf(ClusterState state) =>
        state.Entries.All(EntryTag.FirstStore).Select(claim => NodeOf(claim.Name));

    private static string NodeOf(string claim) => claim.Split(' ')[0];

    // A malformed claim is of no earlier founding.
    private static long FoundingOf(string claim) => long.TryParse(claim.Split(' ')[^1], out var id) ? id : long.MaxValue;

    private string ClaimOf(long founding) => $"{Self} {founding}";
}
