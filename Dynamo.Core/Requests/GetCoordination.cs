using System.Collections.Immutable;
using System.Numerics;
using Dynamo.Core.Buckets;
using Dynamo.Core.Membership;
using Dynamo.Core.Quorum;
using Dynamo.Core.Replicas;
using Dynamo.Core.Ring;
using Dynamo.Core.Versioning;

namespace Dynamo.Core.Requests;

/// <summary>
/// One get: the first participant is asked for its whole set, the others for a digest. A digest that equals that of a set in hand counts as an answer; for
/// any other digest, the replica's set is fetched too. When all have answered, primaries that held less are repaired.
/// </summary>
/// <remarks>A spare is a participant that is asked only if another one is late, fails, abstains or disagrees.</remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class GetCoordination : Coordination
{
    // By place, shared by all gets.
    private static readonly (Effect Whole, Effect Digest)[] Asks =
        [.. Enumerable.Range(0, RequestQuorum.MaxParticipants).Select(
            p => (new Effect.AskWhole(p), new Effect.AskDigest(p)))];

    private readonly StorageKey _key;
    private readonly ConflictMode _conflicts;
    private readonly List<Known> _known;
    private readonly int _first;
    private readonly bool _overlapsWrites;
    private readonly int _settling;
    private readonly int _writeQuorum;

    // The rest of the joint quorum while N changes; otherwise null.
    private readonly QuorumGroup[]? _former;
    private int _uncounted;
    private ulong _emptyHanded;
    private ulong _askedWhole;
    private ulong _askedAgain;
    private ulong _spares;
    private bool _hadSpares;

    // Both empty until a primary refuses writes: those primaries, and the other healthy ones.
    private ulong _refusers;
    private ulong _takers;

    // Set by ProveAbsence: the W of the puts that the read must overlap, and the healthy primaries.
    private int? _overlappedW;
    private ulong _possibleHolders;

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
            _former = ReadQuorums.Of(
                view, key.Bucket, rules, Replicas.Partition, isQueried ? ReadPurpose.QueriedGet : ReadPurpose.Get);
        }
        JoinNextRing(Replicas, view);
        _known = new List<Known>(Participants.Length);
        _first = Participants.Length;
        // The first participant, and every fallback that is added later.
        _askedWhole = Bit(0) | ~(Bit(Participants.Length) - 1);
    }

    /// <summary>The join of every set in hand.</summary>
    public VersionSet Merged { get; private set; } = VersionSet.Empty;

    /// <summary>The primaries that responded without counting: see <see cref="Abstained"/>.</summary>
    public ImmutableArray<NodeId> Abstainers { get; private set; } = [];

    internal ImmutableArray<UpdateLog.Entry> Unsettled =>
        Merged.Updates.IsEmpty ? [] : UnsettledUpdates.Of(Merged, dot => PrimariesWith(dot) >= _settling);

    internal bool HasSpares => _spares != 0 && !IsOver;

    private protected override bool WantsFallback => Quorum.Verdict != Verdict.Met;

    private protected override Verdict CurrentVerdict => Quorum.Verdict switch
    {
        Verdict.Met when LacksFormer => Quorum.IsComplete ? Verdict.Unreachable : Verdict.Pending,
        Verdict.Met when AwaitsTaker || AwaitsPossibleHolder => Verdict.Pending,
        // A fallback's answer says nothing about the writes that the primaries hold.
        Verdict.Met when IsBeforeUpdate && Quorum.IsPrimaryPending && Quorum.PrimaryCount < Quorum.Needed.Answers =>
            Verdict.Pending,
        var verdict => verdict,
    };

    // A new primary may still be empty, so "not found" always needs a former one. Sloppy updates stay available.
    private (int Needed, int Had)? FormerShortfall =>
        _former is null || (IsBeforeUpdate && Quorum.Needed.Primaries == 0) ? null
        : Quorum.ShortfallOf(_former, min: Merged.IsEmpty ? 1 : 0);

    private bool LacksFormer => FormerShortfall is not null;

    private bool AwaitsTaker => !Quorum.IsAnyAcked(new PlaceSet(_takers)) && Quorum.IsAnyPending(new PlaceSet(_takers));

    // A put that fallbacks helped to acknowledge may be on one primary alone.
    private bool AwaitsPossibleHolder => Quorum.IsAnyPending(new PlaceSet(_possibleHolders)) && Merged.Siblings.IsEmpty;

    private bool IsBeforeUpdate { get; init; }

    // Fewer primaries may all have missed a write, and so may the current ones while N changes.
    private bool OverlapsWriteQuorum => _overlappedW is { } w && Replicas.Move is null
        && Quorum.ShortfallOf(Replicas.Groups(Math.Max(1, Replicas.Primaries.Length - w + 1))) is null;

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
        var (r, pr) = rules.R + rules.W > rules.N
            ? (rules.R, rules.PR) : (Math.Min(rules.R, rules.W), Math.Min(rules.PR, rules.PW));
        var read = rules with { R = Math.Min(r, nodes.Length), PR = Math.Min(pr, nodes.Length) };
        if (read is { R: 1, PR: <= 1 } && nodes[0].IsPrimary && isComplete && !replicas.IsChanging) return null;
        return new GetCoordination(key, read, ConflictMode.Siblings, deadline, view) { IsBeforeUpdate = true };
    }

    public override bool IsAwaited(int place) => _hadSpares ? !IsReplied : base.IsAwaited(place);

    /// <summary>
    /// Call before <see cref="Begun"/>, to find out whether the key <see cref="Outcome.Found.IsSurelyAbsent"/>. A read
    /// that finds nothing then waits for every healthy primary.
    /// </summary>
    internal void ProveAbsence(int bucketW, ClusterView view)
    {
        _overlappedW = Math.Min(_writeQuorum, bucketW);
        _possibleHolders = HealthyPrimaries(view);
    }

    /// <summary>
    /// Call before <see cref="Begun"/>. The first participant and the best healthy primaries make the quorum, and the
    /// rest become spares. A joint quorum has no spares. Nor has a read that may miss writes: it relies on read repair.
    /// </summary>
    internal void ChooseSpares(SpareReads peers, ClusterView view)
    {
        var all = Participants;
        if (!_overlapsWrites || _former is not null || !all[0].IsPrimary || Quorum.DependsOn(all.Length - 1)) return;
        var spares = Bit(all.Length) - 1 - Bit(0);
        for (var asked = 1; asked < Math.Max(Quorum.Needed.Answers, Quorum.Needed.Primaries); asked++)
        {
            var (best, bestRank) = (0, long.MaxValue);
            for (var place = 1; place < all.Length && bestRank > 0; place++)
            {
                var node = all[place].Node;
                if ((spares & Bit(place)) == 0 || !all[place].IsPrimary || view.Unreachable.Contains(node)) continue;
                if (peers.RankOf(node) is var rank && rank < bestRank) (best, bestRank) = (place, rank);
            }
            if (best == 0) return;
            spares &= ~Bit(best);
        }
        (_spares, _hadSpares) = (spares, true);
    }

    /// <summary>The get takes unusually long: asks the spares, and lets the next gets avoid the silent replicas.</summary>
    internal void Overdue(SpareReads peers, TimeSpan now, List<Effect> effects)
    {
        if (!HasSpares) return;
        var silent = ~_spares;
        foreach (var known in _known) silent &= ~Bit(known.Place);
        for (var place = 1; place < _first; place++)
            if ((silent & Bit(place)) != 0) peers.Avoid(Participants[place].Node, now);
        // Digests count only against a whole set, so a spare replaces the first participant's.
        if ((silent & Bit(0)) != 0) _askedWhole |= Bit(BitOperations.TrailingZeroCount(_spares));
        AskSpares(effects);
    }

    /// <param name="skipped">Nodes that are believed down, if the get would rather be stale than wait for their timeout.</param>
    public void Begun(List<Effect> effects, IReadOnlySet<NodeId>? skipped = null)
    {
        for (var place = 0; place < Participants.Length; place++)
        {
            if (skipped?.Contains(Participants[place].Node) == true)
            {
                _spares &= ~Bit(place);
                Quorum.Fail(place);
            }
            else if ((_spares & Bit(place)) == 0)
            {
                effects.Add(Question(place));
            }
        }
        // With too many primaries down, PR cannot be met from the start.
        Settle(effects);
    }

    /// <summary>A participant's whole set came.</summary>
    public void AnsweredWhole(int place, VersionSet set, List<Effect> effects)
    {
        if (HasAnswered(place)) return;
        Know(new Known(place, VersionCodec.Digest(_key, set), set));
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
        else if (IsAskedWhole(place))
        {
            // The set did not fit into the answer. Once it may have been for the others beside it; a second time, the set alone is too large.
            effects.Add((_askedAgain & Bit(place)) == 0 ? Question(place) : new Effect.AskSlices(place));
            _askedAgain |= Bit(place);
        }
        else
        {
            Know(new Known(place, digest, Set: null));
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
    /// Call before the response of a primary that refuses writes. Such replicas miss every write for as long as their disks
    /// are full, so they make no quorum among themselves while a healthy primary that takes writes may still respond.
    /// </summary>
    public void HeardRefuser(int place, ClusterView view, List<Effect> effects)
    {
        if (IsReplied) return;
        if (_refusers == 0) _takers = HealthyPrimaries(view);
        (_refusers, _takers) = (_refusers | Bit(place), _takers & ~Bit(place));
        AskSpares(effects);
    }

    /// <summary>The primaries, former and incoming ones too, that have responded with all of <see cref="Merged"/>.</summary>
    internal HashSet<NodeId> HoldersOfMerged()
    {
        var whole = DigestOfMerged();
        return
        [
            .. from known in _known
               where Participants[known.Place].IsPrimary && Quorum.HasAcked(known.Place) && !Lags(known, whole)
               select Participants[known.Place].Node,
        ];
    }

    /// <summary>A write of the key has overtaken this get, which is answered: what replicas hold now does not show what they had missed.</summary>
    public void Overtaken(List<Effect> effects)
    {
        if (!IsOver) End(effects);
    }

    private protected override Effect Question(int place) => IsAskedWhole(place) ? Asks[place].Whole : Asks[place].Digest;

    private protected override Outcome Success() => new Outcome.Found(Merged, Quorum.AckCount)
    {
        IsSurelyAbsent = Merged.Siblings.IsEmpty && OverlapsWriteQuorum,
    };

    private protected override Outcome NotMet(string when)
    {
        if (!Abstainers.IsEmpty) when += $"; refilling the partition or unable to read the key: {string.Join(", ", Abstainers)}";
        if (Quorum.Verdict == Verdict.Met && AwaitsTaker)
            return new Outcome.NotMet($"only primaries that refuse writes answered{when}", Quorum.AckCount + 1, Quorum.AckCount);
        if (Quorum.Verdict == Verdict.Met && AwaitsPossibleHolder)
            return new Outcome.NotMet($"a primary that may hold the key did not answer{when}", Quorum.AckCount + 1, Quorum.AckCount);
        if (Quorum.Verdict == Verdict.Met && FormerShortfall is var (needed, had))
        {
            var reason = $"N is changing, and {had} of the {needed} former primaries needed answered";
            return new Outcome.NotMet(reason + when, needed, had);
        }
        var uncounted = _uncounted == 0 ? "" : $"; fallbacks that hold nothing do not count, and {_uncounted} answered";
        return new Outcome.NotMet(Quorum.Shortfall() + when + uncounted, Quorum.Needed.Answers, Quorum.AckCount);
    }

    // The others' digests cannot be compared before the first place is settled: it must not keep them waiting.
    private protected override bool CanWaitFor(int place) => place > 0 && (Quorum.Verdict != Verdict.Met || LacksFormer);

    private protected override bool IsIrreplaceable(int place) =>
        ((_takers & Bit(place)) != 0 && AwaitsTaker) || base.IsIrreplaceable(place);

    private protected override void Fail(int place, List<Effect> effects)
    {
        base.Fail(place, effects);
        AskSpares(effects);
        Compare(effects);
    }

    // Section 5: primaries that hold less than the merged set are sent it. A fallback keeps its set only until it can hand it over.
    private protected override void Finish(List<Effect> effects)
    {
        if (Merged.IsEmpty) return;
        var whole = DigestOfMerged();
        foreach (var known in _known)
        {
            if (Lags(known, whole) && Participants[known.Place].IsPrimary && !Quorum.IsObserver(known.Place))
                effects.Add(new Effect.Repair(known.Place));
        }
    }

    private bool Lags(Known known, ulong merged) => known.Digest != merged || (known.Set is { } set && Merged.Revives(set));

    private ulong DigestOfMerged()
    {
        foreach (var known in _known)
            if (ReferenceEquals(known.Set, Merged)) return known.Digest;
        return VersionCodec.Digest(_key, Merged);
    }

    // Counts the digests that equal that of a set in hand, and fetches the sets of the others.
    private void Compare(List<Effect> effects)
    {
        foreach (var known in _known)
        {
            if (IsSettled(known.Place)) continue;
            if (IsInHand(known.Digest)) Count(known.Place);
            else if (IsSettled(0) && !IsAskedWhole(known.Place))
            {
                _askedWhole |= Bit(known.Place);
                effects.Add(Question(known.Place));
            }
        }
        JudgeEmptyHanded();
        if (_spares == 0) return;
        foreach (var known in _known)
            if (known.Digest != _known[0].Digest) AskSpares(effects);
        if (Quorum.Verdict != Verdict.Met) return;
        if (AwaitsPossibleHolder) AskSpares(effects);
        for (; _spares != 0; _spares &= _spares - 1) Quorum.Fail(BitOperations.TrailingZeroCount(_spares));
    }

    private void AskSpares(List<Effect> effects)
    {
        for (; _spares != 0; _spares &= _spares - 1) effects.Add(Question(BitOperations.TrailingZeroCount(_spares)));
    }

    private ulong HealthyPrimaries(ClusterView view)
    {
        var places = 0UL;
        for (var place = 0; place < _first; place++)
            if (Participants[place].IsPrimary && view.IsHealthy(Participants[place].Node)) places |= Bit(place);
        return places;
    }

    private bool IsSettled(int place) => Quorum.HasAnswered(place) || (_emptyHanded & Bit(place)) != 0;

    private void Count(int place)
    {
        if (!Merged.IsEmpty || Participants[place].IsPrimary || IsBeforeUpdate) Quorum.Ack(place);
        else _emptyHanded |= Bit(place);
    }

    // A fallback stands in for a primary that may hold the key. So one that holds nothing counts only once something was found. When all have answered and hold nothing, those
    // count that took part from the start, if a primary was among them.
    private void JudgeEmptyHanded()
    {
        if (_emptyHanded == 0) return;
        var count = BitOperations.PopCount(_emptyHanded);
        if (Merged.IsEmpty && Quorum.PendingCount > count) return;
        for (; _emptyHanded != 0; _emptyHanded &= _emptyHanded - 1)
        {
            var place = BitOperations.TrailingZeroCount(_emptyHanded);
            if (!Merged.IsEmpty || (place < _first && Quorum.PrimaryCount > 0))
            {
                Quorum.Ack(place);
            }
            else
            {
                Quorum.Fail(place);
                _uncounted++;
            }
        }
    }

    private bool IsInHand(ulong digest)
    {
        foreach (var known in _known)
            if (known.Set is { IsKnownByDigest: true } && known.Digest == digest) return true;
        return false;
    }

    private int PrimariesWith(Dot dot)
    {
        var count = 0;
        foreach (var known in _known)
        {
            var holds = Participants[known.Place].IsPrimary && !Quorum.IsObserver(known.Place);
            foreach (var same in _known)
            {
                if (!holds || same.Digest != known.Digest || same.Set?.Clock.Covers(dot) != true) continue;
                count++;
                break;
            }
        }
        return count;
    }

    private void Know(Known known)
    {
        for (var i = 0; i < _known.Count; i++)
        {
            if (_known[i].Place != known.Place) continue;
            _known[i] = known;
            return;
        }
        _known.Add(known);
    }

    private bool IsAskedWhole(int place) => (_askedWhole & Bit(place)) != 0;

    private static ulong Bit(int place) => 1UL << place;

    /// <param name="Set">Null: only the digest is in hand.</param>
    private readonly record struct Known(int Place, ulong Digest, VersionSet? Set);
}
