using System.Collections.Immutable;
using Dynamo.Core.Buckets;
using Dynamo.Core.Quorum;
using Dynamo.Core.Replicas;
using Dynamo.Core.Ring;
using Dynamo.Core.Versioning;
using Response = Dynamo.Core.Requests.ReadResponses.Response;

namespace Dynamo.Core.Requests;

/// <summary>
/// One get, in five steps that this file follows:
/// <list type="number">
/// <item>Begin: the first participant is asked for its whole set, and as many others as the quorum needs for a digest.
/// The rest are spares (GetCoordination.Spares.cs), which are asked only if those do not suffice.</item>
/// <item>Responses: each is recorded, and each set is merged.</item>
/// <item>Comparison: a digest that equals that of a set in hand counts. For any other, the set is fetched too.</item>
/// <item>Verdict: the client gets the merged set once the quorum is met.</item>
/// <item>Repair: when all have responded, the primaries that held less are sent the merged set.</item>
/// </list>
/// </summary>
/// <remarks>
/// The special cases are <see cref="Takers"/>, <see cref="EmptyHandedFallbacks"/>, <see cref="AbsenceProof"/>,
/// <see cref="FormerShortfall"/> and <see cref="BeforeUpdate"/>.
/// </remarks>
internal sealed partial class GetCoordination : Coordination
{
    // By place, shared by all gets.
    private static readonly (Effect Whole, Effect Digest)[] Asks =
        [.. Enumerable.Range(0, RequestQuorum.MaxParticipants).Select(
            p => (new Effect.AskWhole(p), new Effect.AskDigest(p)))];

    private readonly StorageKey _key;
    private readonly ConflictMode _conflicts;
    private readonly bool _overlapsWrites;
    private readonly int _writeQuorum;
    private readonly int _settling;

    // All participants except the fallbacks that are added later.
    private readonly PlaceSet _initial;
    private readonly ReadResponses _responses;
    private PlaceSet _askedWhole;
    private PlaceSet _askedWholeTwice;

    // The rest of the joint quorum while N changes; otherwise null.
    private readonly QuorumGroup[]? _formerQuorum;
    private Takers _takers;
    private EmptyHandedFallbacks _emptyHanded;
    private AbsenceProof _absence;

    // The nodes that are believed down. Null: the get does not allow stale data.
    private IReadOnlySet<NodeId>? _skipped;

    /// <summary>The join of every set in hand.</summary>
    public VersionSet Merged { get; private set; } = VersionSet.Empty;

    /// <summary>The primaries that responded without counting: see <see cref="Abstained"/>.</summary>
    public ImmutableArray<NodeId> Abstainers { get; private set; } = [];

    private bool IsBeforeUpdate { get; init; }

    // 1. Begin

    /// <param name="view">The current view; its ring is not empty.</param>
    /// <param name="isQueried">See <see cref="ReadPurpose.QueriedGet"/>.</param>
    public GetCoordination(
        StorageKey key, QuorumRules rules, ConflictMode conflicts, TimeSpan deadline, ClusterView view,
        bool isQueried = false)
        : base(key, rules.N, Needed.ForGet(rules), deadline, view)
    {
        _key = key;
        _conflicts = conflicts;
        _overlapsWrites = rules.R + rules.W > rules.N;
        _writeQuorum = rules.W;
        _settling = UnsettledUpdates.Settling(rules);
        if (Replicas.Move is not null)
        {
            Widen(view, awaitsAll: true);
            var purpose = isQueried ? ReadPurpose.QueriedGet : ReadPurpose.Get;
            _formerQuorum = ReadQuorums.Of(view, key.Bucket, rules, Replicas.Partition, purpose);
        }
        JoinNextRing(Replicas, view);
        _initial = PlaceSet.Below(Participants.Length);
        _responses = new ReadResponses(Participants.Length);
        // The first participant, and every fallback that is added later.
        _askedWhole = PlaceSet.All.Except(_initial).With(0);
    }

    /// <summary>
    /// The read that precedes an update of a data type. Every update needs one: on a replica that missed a delete, even
    /// an increment would bring the deleted value back. Fallbacks count, also empty ones, once no primary is pending.
    /// </summary>
    /// <param name="isComplete">The own store has no gap at the key.</param>
    /// <returns>Null: the coordinator's own record is the whole read quorum.</returns>
    public static GetCoordination? BeforeUpdate(
        StorageKey key, QuorumRules rules, TimeSpan deadline, ClusterView view, bool isComplete = true)
    {
        var replicas = Placement.For(view.State, key, rules.N);
        var nodes = view.ParticipantsOf(replicas.Partition, rules.N).Participants;
        // Quorums that need not overlap promise no order, so the read demands no more nodes than the write does.
        var overlapsWrites = rules.R + rules.W > rules.N;
        var r = overlapsWrites ? rules.R : Math.Min(rules.R, rules.W);
        var pr = overlapsWrites ? rules.PR : Math.Min(rules.PR, rules.PW);
        var read = rules with { R = Math.Min(r, nodes.Length), PR = Math.Min(pr, nodes.Length) };
        if (read is { R: 1, PR: <= 1 } && nodes[0].IsPrimary && isComplete && !replicas.IsChanging) return null;
        return new GetCoordination(key, read, ConflictMode.Siblings, deadline, view) { IsBeforeUpdate = true };
    }

    /// <summary>
    /// Call before <see cref="Begun"/>, to find out whether the key <see cref="Outcome.Found.IsSurelyAbsent"/>. A read
    /// that finds nothing then waits for every healthy primary.
    /// </summary>
    internal void ProveAbsence(int bucketW, ClusterView view) =>
        _absence = new AbsenceProof(Math.Min(_writeQuorum, bucketW), HealthyPrimaries(view));

    /// <summary>
    /// Call before <see cref="Begun"/>, if the get would rather be stale than wait. It then skips the nodes that are
    /// believed down, and asks no late one again, which leaves time for the stale read.
    /// </summary>
    internal void AllowStale(ClusterView view) => _skipped = view.Unreachable;

    /// <summary>Asks every participant except the spares.</summary>
    public void Begun(List<Effect> effects)
    {
        for (var place = 0; place < Participants.Length; place++)
        {
            if (_skipped?.Contains(Participants[place].Node) == true)
            {
                _spares = _spares.Without(place);
                Quorum.Fail(place);
            }
            else if (!_spares.Contains(place))
            {
                effects.Add(Question(place));
            }
        }
        // With too many primaries down, PR cannot be met from the start.
        Settle(effects);
    }

    private protected override Effect Question(int place) =>
        _askedWhole.Contains(place) ? Asks[place].Whole : Asks[place].Digest;

    private PlaceSet HealthyPrimaries(ClusterView view)
    {
        var healthy = PlaceSet.Empty;
        foreach (var place in _initial)
        {
            var participant = Participants[place];
            if (participant.IsPrimary && view.IsHealthy(participant.Node)) healthy = healthy.With(place);
        }
        return healthy;
    }

    // 2. Responses. Failures and timeouts arrive at Coordination.Failed.

    /// <summary>A participant's whole set came.</summary>
    public void AnsweredWhole(int place, VersionSet set, List<Effect> effects)
    {
        if (HasAnswered(place)) return;
        _responses.Put(new Response(place, VersionCodec.Digest(_key, set), set));
        Merged = Merged.Merge(set, _conflicts);
        Count(place);
        Compare(effects);
        Settle(effects);
    }

    /// <summary>A participant's digest came.</summary>
    public void AnsweredDigest(int place, ulong digest, TimeSpan now, ClusterView view, List<Effect> effects)
    {
        if (HasAnswered(place)) return;
        if (!IsInTime(now))
        {
            Failed(place, isLate: false, now, view, effects);
        }
        else if (_askedWhole.Contains(place))
        {
            AskAgainForLargeSet(place, effects);
        }
        else
        {
            _responses.Put(new Response(place, digest, Set: null));
            Compare(effects);
            Settle(effects);
        }
    }

    /// <summary>
    /// A primary is up, but may lack acknowledged writes or cannot read the record. No fallback replaces it: a fallback
    /// holds nothing for a node that is up, and would complete the quorum before the other primaries respond.
    /// </summary>
    public void Abstained(int place, List<Effect> effects)
    {
        if (HasAnswered(place)) return;
        Abstainers = Abstainers.Add(Participants[place].Node);
        Fail(place, effects);
        Settle(effects);
    }

    /// <summary>
    /// Call before the response of a primary that refuses writes. The get then waits for one of the
    /// <see cref="Takers"/>.
    /// </summary>
    public void HeardRefuser(int place, ClusterView view, List<Effect> effects)
    {
        if (IsReplied) return;
        _takers.AddRefuser(place, HealthyPrimaries(view));
        AskSpares(effects);
    }

    // A replica sends a digest instead of a set that does not fit into its message. The first time, the other sets in
    // that message may have taken the room. The second time, the set alone is too large.
    private void AskAgainForLargeSet(int place, List<Effect> effects)
    {
        effects.Add(_askedWholeTwice.Contains(place) ? new Effect.AskSlices(place) : Question(place));
        _askedWholeTwice = _askedWholeTwice.With(place);
    }

    private protected override void Fail(int place, List<Effect> effects)
    {
        base.Fail(place, effects);
        AskSpares(effects);
        Compare(effects);
    }

    private protected override bool WantsFallback => Quorum.Verdict != Verdict.Met;

    private protected override bool AsksAgain => _skipped is null;

    // The others' digests cannot be compared before the first place is resolved: it must not keep them waiting.
    private protected override bool CanWaitFor(int place) =>
        place > 0 && (Quorum.Verdict != Verdict.Met || LacksFormerQuorum);

    private protected override bool IsIrreplaceable(int place)
    {
        if (base.IsIrreplaceable(place)) return true;
        if (_takers.Contains(place) && !Quorum.IsObserver(place) && AwaitsTaker) return true;
        return FormerQuorum is { } former && Quorum.IsNeededBy(former, place, countsPending: !CanWaitFor(place), MinFormer);
    }

    // 3. Comparison of digests

    // Counts the digests that equal that of a set in hand. Fetches the sets of the others, unless the first
    // participant's set may still come and match them.
    private void Compare(List<Effect> effects)
    {
        foreach (var (place, digest, _) in _responses)
        {
            if (IsResolved(place)) continue;
            if (_responses.HasSetOf(digest)) Count(place);
            else if (IsResolved(0)) FetchSet(place, effects);
        }
        _emptyHanded.Decide(ref Quorum, isFound: !Merged.IsEmpty, _initial);
        AskOrDismissSpares(effects);
    }

    // The get needs nothing more from the participant: its set is known, or it has failed.
    private bool IsResolved(int place) => Quorum.HasAnswered(place) || _emptyHanded.IsUndecided(place);

    // Counts a participant whose set is known towards the quorum. An empty-handed fallback has to wait.
    private void Count(int place)
    {
        if (Merged.IsEmpty && !Participants[place].IsPrimary && !IsBeforeUpdate) _emptyHanded.Add(place);
        else Quorum.Ack(place);
    }

    private void FetchSet(int place, List<Effect> effects)
    {
        if (_askedWhole.Contains(place)) return;
        _askedWhole = _askedWhole.With(place);
        effects.Add(Question(place));
    }

    // 4. Verdict. Coordination.Settle reads it after each event, and replies once it is no longer pending.

    private protected override Verdict CurrentVerdict
    {
        get
        {
            var verdict = Quorum.Verdict;
            if (verdict != Verdict.Met) return verdict;
            if (LacksFormerQuorum) return Quorum.IsComplete ? Verdict.Unreachable : Verdict.Pending;
            if (AwaitsTaker || AwaitsPossibleHolder || AwaitsPrimaryBeforeUpdate) return Verdict.Pending;
            return Verdict.Met;
        }
    }

    private bool LacksFormerQuorum => FormerShortfall() is not null;

    private bool AwaitsTaker => _takers.AreAwaited(in Quorum);

    private bool AwaitsPossibleHolder => _absence.AwaitsHolder(in Quorum, Merged);

    // Fallbacks have completed the quorum, but they say nothing about the writes that the primaries hold.
    private bool AwaitsPrimaryBeforeUpdate =>
        IsBeforeUpdate && Quorum.IsPrimaryPending && Quorum.PrimaryCount < Quorum.Needed.Answers;

    /// <summary>While N changes, a get also needs a quorum of the former primaries.</summary>
    /// <returns>Null: that quorum is met, or is not needed.</returns>
    private (int Needed, int Had)? FormerShortfall() => FormerQuorum is { } former ? Quorum.ShortfallOf(former, MinFormer) : null;

    // Sloppy updates stay available.
    private QuorumGroup[]? FormerQuorum => IsBeforeUpdate && Quorum.Needed.Primaries == 0 ? null : _formerQuorum;

    // A new primary may still be empty, so "not found" always needs a former one.
    private int MinFormer => Merged.IsEmpty ? 1 : 0;

    private protected override Outcome Success() => new Outcome.Found(Merged, Quorum.AckCount)
    {
        IsSurelyAbsent = _absence.IsMet(in Quorum, Merged, Replicas),
    };

    private protected override Outcome NotMet(string when)
    {
        var suffix = when;
        if (!Abstainers.IsEmpty)
            suffix += $"; refilling the partition or unable to read the key: {string.Join(", ", Abstainers)}";
        if (Quorum.Verdict == Verdict.Met)
        {
            if (AwaitsTaker) return OneResponseShort($"only primaries that refuse writes answered{suffix}");
            if (AwaitsPossibleHolder)
                return OneResponseShort($"a primary that may hold the key did not answer{suffix}");
            if (FormerShortfall() is var (needed, had))
            {
                var reason = $"N is changing, and {had} of the {needed} former primaries needed answered";
                return new Outcome.NotMet(reason + suffix, needed, had);
            }
        }
        if (_emptyHanded.Rejected > 0)
            suffix += $"; fallbacks that hold nothing do not count, and {_emptyHanded.Rejected} answered";
        return new Outcome.NotMet(Quorum.Shortfall() + suffix, Quorum.Needed.Answers, Quorum.AckCount);
    }

    private Outcome.NotMet OneResponseShort(string reason) => new(reason, Quorum.AckCount + 1, Quorum.AckCount);

    /// <summary>The updates in <see cref="Merged"/> that too few primaries are known to hold.</summary>
    internal ImmutableArray<UpdateLog.Entry> Unsettled =>
        Merged.Updates.IsEmpty ? [] : UnsettledUpdates.Of(Merged, dot => PrimariesWith(dot) >= _settling);

    private int PrimariesWith(Dot dot)
    {
        var count = 0;
        foreach (var (place, digest, _) in _responses)
            if (IsCurrentPrimary(place) && _responses.Covers(digest, dot)) count++;
        return count;
    }

    // 5. Repair (section 5 of the paper). Coordination.Settle calls Finish when no participant is pending.

    // Fallbacks are not repaired: they keep a set only until they can hand it over.
    private protected override void Finish(List<Effect> effects)
    {
        if (Merged.IsEmpty) return;
        var mergedDigest = _responses.DigestOf(_key, Merged);
        foreach (var response in _responses)
        {
            if (Lags(response, mergedDigest) && IsCurrentPrimary(response.Place))
                effects.Add(new Effect.Repair(response.Place));
        }
    }

    /// <summary>
    /// Ends an answered get without repairs. A write of the key has overtaken it, so what replicas hold now does not
    /// show what they had missed.
    /// </summary>
    public void Overtaken(List<Effect> effects)
    {
        if (!IsOver) End(effects);
    }

    /// <summary>The primaries, former and incoming ones too, that responded with all of <see cref="Merged"/>.</summary>
    internal HashSet<NodeId> HoldersOfMerged()
    {
        var mergedDigest = _responses.DigestOf(_key, Merged);
        var holders = new HashSet<NodeId>();
        foreach (var response in _responses)
        {
            var participant = Participants[response.Place];
            if (participant.IsPrimary && Quorum.HasAcked(response.Place) && !Lags(response, mergedDigest))
                holders.Add(participant.Node);
        }
        return holders;
    }

    private bool Lags(Response response, ulong mergedDigest) =>
        response.Digest != mergedDigest || (response.Set is { } set && Merged.Revives(set));

    // Observers are primaries too, but of the former N or of the next ring.
    private bool IsCurrentPrimary(int place) => Participants[place].IsPrimary && !Quorum.IsObserver(place);
}
