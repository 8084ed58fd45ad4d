using System.Collections.Immutable;
using Dynamo.Core.Buckets;
using Dynamo.Core.Calls;
using Dynamo.Core.Quorum;
using Dynamo.Core.Replicas;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Core.Versioning;

namespace Dynamo.Core.Requests;

/// <summary>
/// A sloppy quorum (section 4.6 of the paper).
/// One put or delete. The coordinator is place 0: its store takes the write first and mints the dot, and the resulting set goes to the others. A
/// participant that fails is replaced by a fallback while there is one, even after the reply: the fallback keeps the write as a hint.
/// </summary>
internal sealed class PutCoordination : Coordination
{
    private readonly CausalContext _context;
    private readonly int _settling;
    private readonly StorageKey _key;

    // The observers from this place on are incoming owners.
    private readonly int _firstIncoming;
    private bool _isConditional;

    // Null until the own store has taken the write.
    private Applied? _applied;

    // Null until a participant keeps another write.
    private Restamping? _restamping;

    // The own store has told of the write before it had it on disk: the others may have got it, or a later one of the same key that contains it.
    private bool _mayBeElsewhere;

    // Told with the outcome, if others may have the write.
    private string _ownFailure = "";

    /// <param name="context">The writes that the writer has seen.</param>
    /// <param name="view">The current view; its ring is not empty.</param>
    public PutCoordination(StorageKey key, QuorumRules rules, CausalContext context, TimeSpan deadline, ClusterView view)
        : base(key, rules.N, Needed.ForPut(rules), deadline, view)
    {
        (_context, _key, _settling) = (context, key, UnsettledUpdates.Settling(rules));
        if (Replicas.Move is { } move) Widen(view, awaitsAll: move.Unaware(view.State).Any());
        _firstIncoming = Participants.Length;
        JoinNextRing(Replicas, view);
    }

    /// <summary>The coordinator's set after its store took the write; null before that.</summary>
    public VersionSet? Stored { get; private set; }

    /// <summary>The writer's context once the write is stored.</summary>
    public CausalContext Seen => _applied?.SeenBy(_context) ?? _context;

    internal ImmutableArray<UpdateLog.Entry> Unsettled =>
        Stored is { Updates.IsEmpty: false } set && Quorum.PrimaryCount < _settling ? UnsettledUpdates.Of(set, _ => false) : [];

    // Even after the reply: the hint brings the write to an owner that failed.
    private protected override bool WantsFallback => true;

    /// <param name="isForwarded">Another node passed the write on; it is not passed on a second time.</param>
    /// <param name="isConditional">
    /// The write goes to the first node of the preference list. While all agree on who that is, it alone coordinates the conditional writes of the key, so that
    /// of two with conditions that exclude each other only one is carried out.
    /// </param>
    public void Begun(bool isForwarded, bool isConditional, ClusterView view, List<Effect> effects)
    {
        _isConditional = isConditional;
        var first = isConditional && !isForwarded ? First : Participants[0].Node;
        if (first == view.Self)
        {
            effects.Add(Effect.Mint.Instance);
            return;
        }
        // Only a replica's store (or a fallback's) mints a dot, so the write goes to one. Clients know the ring and rarely need this.
        if (isForwarded || view.AddressOf(first) is null) Reply(Outcome.NoReplica.Instance, effects);
        else effects.Add(new Effect.PassOn(first));
        End(effects);
    }

    /// <summary>The primary that should coordinate the put because the own store lags, or null.</summary>
    /// <param name="stores">The latency of writes, to the own store and to the peers' stores.</param>
    internal NodeId? Detour(Steering steering, NodeLags stores, TimeSpan now, ClusterView view)
    {
        if (IsReplied || IsOver || Participants[0].Node != view.Self || !stores.Avoids(view.Self, steering.MinLag, now)) return null;
        foreach (var node in Replicas.Primaries)
            if (view.IsHealthy(node) && stores.IsMeasured(node) && !stores.Avoids(node, steering.MinLag, now)) return node;
        return null;
    }

    /// <summary>Takes the <see cref="Detour"/>. The own store must never apply the write.</summary>
    internal void PassOn(NodeId node, List<Effect> effects)
    {
        effects.Add(new Effect.PassOn(node));
        End(effects);
    }

    /// <summary>The own store was not asked, since too many writes wait for it already.</summary>
    public void NoRoomToMint(List<Effect> effects)
    {
        if (_restamping is { IsUnderWay: true })
        {
            NotRestamped(_restamping, effects);
            return;
        }
        Reply(Outcome.NoRoom.Instance, effects);
        End(effects);
    }

    /// <summary>The own store has applied the write and still syncs it: the others can sync it at the same time.</summary>
    /// <param name="maySpread">False: the others have to wait for the own store.</param>
    /// <inheritdoc cref="Minted" path="/param"/>
    public void Named(Applied applied, bool maySpread, BucketOptions bucket, List<Effect> effects)
    {
        _mayBeElsewhere = Participants.Length > 1;
        if (maySpread && !HasAnswered(0) && applied.Minted is not null) Spread(applied, bucket, effects);
    }

    /// <summary>The own store answered.</summary>
    /// <param name="applied">Without a dot, nothing was stored: the siblings would have been too large together.</param>
    /// <param name="bucket">The current options of the key's bucket.</param>
    public void Minted(Applied applied, bool isSynced, BucketOptions bucket, List<Effect> effects)
    {
        if (_restamping is { IsUnderWay: true }) Restamped(_restamping, applied, effects);
        if (HasAnswered(0)) return;
        if (applied.Refusal is { } refusal)
        {
            Reply(refusal.IsCondition ? new Outcome.ConditionFailed(refusal.Reason, applied.Versions) : new Outcome.OperationFailed(refusal.Reason), effects);
            End(effects);
            return;
        }
        if (applied.Minted is null)
        {
            var held = applied.Versions;
            Reply(new Outcome.TooLarge(held.Siblings.Length, held.Bytes), effects);
            End(effects);
            return;
        }
        if (Stored is null) Spread(applied, bucket, effects);
        Quorum.Ack(0, isSynced);
        Settle(effects);
    }

    /// <summary>The own store did not take the write. Without a dot there is nothing to send to the others; if they have it already, they decide.</summary>
    /// <param name="isLate">The store did not answer in time, and may still take the write.</param>
    /// <param name="mayHaveCommitted">The commit failed, and may be on disk all the same.</param>
    public void NotMinted(string reason, bool isLate, List<Effect> effects, bool mayHaveCommitted = false)
    {
        if (_restamping is { IsUnderWay: true }) NotRestamped(_restamping, effects);
        if (HasAnswered(0)) return;
        if ((_mayBeElsewhere || mayHaveCommitted) && !isLate) _ownFailure = $"; node {Participants[0].Node} could not store the write: {reason}";
        if (Stored is not null && _mayBeElsewhere)
        {
            Quorum.Fail(0);
            Settle(effects);
            return;
        }
        Reply(isLate || _ownFailure.Length > 0 ? OwnStoreLate() : new Outcome.NotStored(reason), effects);
        End(effects);
    }

    /// <summary>
    /// A participant in a last-write-wins put may have lost the stamp that the put must overtake, so the put also waits
    /// for the other primaries within reach. Call before the participant's acknowledgement counts.
    /// </summary>
    internal void MetIncompleteReplica(ClusterView view)
    {
        if (!IsReplied) AwaitHealthyPrimaries(view);
    }

    /// <summary>A participant merged the write in.</summary>
    /// <param name="keptMs">The stamp of a write that it keeps in this one's place, in a last-write-wins bucket; null: it took this one.</param>
    /// <param name="wasCovered">See <see cref="Applied.WasCovered"/>.</param>
    public void StoredAt(int place, bool isSynced, List<Effect> effects, long? keptMs = null, bool wasCovered = false)
    {
        if (HasAnswered(place)) return;
        if (keptMs is not null && MayBeEarlier(wasCovered)) _restamping ??= new Restamping();
        else keptMs = null;
        switch (_restamping?.Answered(place, keptMs))
        {
            case Restamping.Next.Send: effects.Add(Question(place)); return;
            case Restamping.Next.Wait: return;
            case Restamping.Next.Restamp: Restamp(_restamping, effects); return;
            default: break;
        }
        Quorum.Ack(place, isSynced);
        Settle(effects);
    }

    /// <summary>
    /// The node has acknowledged a plan, so a transfer may pass the key before the replicas store this write.
    /// </summary>
    internal void PlanChanged(ClusterView view, List<Effect> effects)
    {
        if (IsOver) return;
        var asked = Participants.Length;
        JoinNextRing(Placement.For(view.State, _key, Replicas.N), view);
        for (var place = asked; Stored is not null && place < Participants.Length; place++)
        {
            _mayBeElsewhere = true;
            effects.Add(Question(place));
        }
    }

    // The transfer of an incoming owner may have passed the key already.
    private protected override void Fail(int place, List<Effect> effects)
    {
        base.Fail(place, effects);
        if (place >= _firstIncoming && Quorum.IsObserver(place)) effects.Add(new Effect.KeepHint(Participants[place].Node));
    }

    private protected override Effect Question(int place)
    {
        _restamping?.Sent(place);
        return new Effect.Store(place);
    }

    private protected override Outcome Success() => new Outcome.Stored(Quorum.Needed.Answers, Quorum.Acks);

    private protected override Outcome NotMet(string when) => new Outcome.NotMet(ReasonOf(when), Quorum.Needed.Answers, Quorum.AckCount);

    private Outcome.OwnStoreLate OwnStoreLate() =>
        new(ReasonOf(_ownFailure.Length > 0 ? "" : $" in time: not even node {Participants[0].Node}'s own store"), Quorum.Needed.Answers, Quorum.AckCount);

    // The own store was asked first, and may still take the write even if it is late.
    private string ReasonOf(string when) => $"{Quorum.Shortfall()}{when}{_ownFailure}; the write may still take effect";

    private void Spread(Applied applied, BucketOptions bucket, List<Effect> effects)
    {
        (_applied, Stored) = (applied, applied.Versions);
        for (var place = 1; place < Participants.Length; place++) effects.Add(Question(place));
        var siblings = applied.Versions.Siblings.Length;
        if (siblings > bucket.WarnSiblings) effects.Add(new Effect.WarnOfSiblings(siblings, bucket.WarnSiblings));
    }

    // Whether a kept write may precede this put. A conditional put has read its quorum, and a majority has met the earlier
    // writes: a new stamp would then override a later write.
    private bool MayBeEarlier(bool wasCovered) =>
        IsReplied ? !wasCovered && 2 * Quorum.PrimaryCount <= Replicas.N : !(wasCovered && _isConditional);

    private void Restamp(Restamping restamping, List<Effect> effects) =>
        effects.Add(new Effect.Restamp(restamping.Begin(_applied!.Minted!.Value) with { IsPending = !IsReplied }));

    // Without a dot, a later write has reached the own store, and is spread in this one's place. Acknowledgements of a
    // former stamp no longer count: the next put could be stamped between the two.
    private void Restamped(Restamping restamping, Applied applied, List<Effect> effects)
    {
        (_applied, Stored) = (applied.Minted is null ? _applied : applied, applied.Versions);
        if (restamping.IsOvertaken(applied.Versions) && (applied.Minted is not null || !IsReplied))
        {
            Restamp(restamping, effects);
            return;
        }
        var waiting = restamping.End();
        for (var place = 1; place < Participants.Length; place++)
        {
            if (!Quorum.HasAcked(place) && !waiting.Contains(place)) continue;
            Quorum.Reopen(place);
            effects.Add(Question(place));
        }
    }

    // The new stamp may still be committed, so the former one must not be acknowledged.
    private void NotRestamped(Restamping restamping, List<Effect> effects)
    {
        foreach (var place in restamping.End()) Quorum.Fail(place);
        Reply(NotMet(""), effects);
        Settle(effects);
    }
}
