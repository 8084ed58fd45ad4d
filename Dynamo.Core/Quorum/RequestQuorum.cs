using System.Collections.Immutable;
using Dynamo.Core.Ring;

namespace Dynamo.Core.Quorum;

/// <summary>
/// The quorum of one request: its participants, their answers, and the verdict. Reads and writes both use it; the caller says how many
/// answers it needs. A fallback that replaces a failed participant is added at the end. Answers are sets, not counters: a repeated answer
/// counts once, and a late one does not undo a failure that was counted.
/// </summary>
/// <remarks>It changes in place, as a part of its request: a copy is the quorum of another one.</remarks>
internal struct RequestQuorum
{
    public const int MaxParticipants = 64;

    // The first participants that are enough for the verdict.
    private readonly int _sufficient;

    private PlaceSet _primaries;
    private PlaceSet _pending;
    private PlaceSet _acked;
    private PlaceSet _synced;

    // The acknowledgement of an observer goes into _observed, and not into _acked.
    private PlaceSet _observers;
    private PlaceSet _observed;

    // See SetAwaited. The other groups of a joint quorum do not wait for an excused participant.
    private PlaceSet _awaited;
    private PlaceSet _excused;

    // The other groups of a joint quorum; null unless the partition moves.
    private QuorumGroup[]? _groups;

    public RequestQuorum(ImmutableArray<Participant> participants, Needed needed)
    {
        (Participants, Needed) = (participants, needed);
        for (var place = 0; place < participants.Length; place++)
        {
            if (!IsReachable) _sufficient++;
            Await(place);
        }
    }

    public ImmutableArray<Participant> Participants { get; private set; }

    public Needed Needed { get; }

    public readonly int AckCount => _acked.Count;

    public readonly int PrimaryCount => _acked.Intersect(_primaries).Count;

    public readonly int PendingCount => _pending.Count;

    public readonly bool IsPrimaryPending => _pending.Overlaps(_primaries);

    public readonly bool IsComplete => _pending.IsEmpty;

    public readonly Verdict Verdict => !IsReachable ? Verdict.Unreachable
        : !Suffice(_acked, _synced) || _pending.Overlaps(_awaited) ? Verdict.Pending
        : _groups is null ? Verdict.Met : VerdictOf(_groups);

    /// <summary>Those that have acknowledged so far.</summary>
    public readonly Acks Acks => new(Participants, _acked.Bits, _synced.Bits);

    private readonly PlaceSet AckedOrObserved => _acked.Union(_observed);

    private readonly bool IsReachable
    {
        get
        {
            var mayAck = _pending.Except(_observers);
            return Suffice(_acked.Union(mayAck), _synced.Union(mayAck));
        }
    }

    public readonly bool HasAnswered(int place) => !_pending.Contains(place);

    internal readonly bool IsAnyPending(PlaceSet places) => _pending.Overlaps(places);

    /// <summary>Whether one of these participants has acknowledged. Observers do not count.</summary>
    internal readonly bool IsAnyAcked(PlaceSet places) => _acked.Overlaps(places);

    public readonly bool HasAcked(int place) => AckedOrObserved.Contains(place);

    /// <summary>Whether the verdict may depend on this participant. As long as none fails, the first ones that suffice decide it.</summary>
    public readonly bool DependsOn(int place) =>
        place < _sufficient || !_awaited.IsEmpty || _groups is not null
        || AckCount + PendingCount < Participants.Length;

    public void Ack(int place, bool isSynced = false)
    {
        if (HasAnswered(place)) return;
        _pending = _pending.Without(place);
        if (IsObserver(place))
        {
            _observed = _observed.With(place);
            return;
        }
        _acked = _acked.With(place);
        if (isSynced) _synced = _synced.With(place);
    }

    /// <summary>Takes back a participant's acknowledgement, because it is asked again.</summary>
    internal void Reopen(int place)
    {
        _pending = _pending.With(place);
        _acked = _acked.Without(place);
        _synced = _synced.Without(place);
        _observed = _observed.Without(place);
    }

    public void Fail(int place) => _pending = _pending.Without(place);

    /// <returns>The fallback's place.</returns>
    public int Add(Participant fallback)
    {
        var place = Participants.Length;
        Participants = Participants.Add(fallback);
        Await(place);
        return place;
    }

    /// <summary>
    /// Demands the quorum of these nodes too. PR or PW of them are required. The rest of R or W is only waited for, so a
    /// sloppy request never fails for the group.
    /// </summary>
    internal void AddGroup(ImmutableArray<NodeId> nodes) => _groups = [.. _groups ?? [], QuorumGroup.Of(nodes, Needed.Primaries)];

    /// <summary>Counts the acknowledgements of primaries and observers against other groups than the request's own.</summary>
    /// <inheritdoc cref="QuorumGroup.Shortfall"/>
    internal readonly (int Needed, int Had)? ShortfallOf(IEnumerable<QuorumGroup> groups, int min = 0) =>
        QuorumGroup.Shortfall(groups, NodesAt(AckedOrObserved), min);

    /// <summary>Whether the participant counts for PR or PW in a ring where the others fall short of it.</summary>
    /// <param name="countsPending">The other participants that may still respond count as if they had.</param>
    internal readonly bool NeedsPrimary(int place, bool countsPending)
    {
        var otherPrimaries = Others(place, countsPending).Intersect(_primaries);
        if (_primaries.Contains(place) && otherPrimaries.Count < Needed.Primaries) return true;
        return _groups is not null && IsNeededBy(_groups, place, countsPending);
    }

    /// <summary>Whether one of these groups names the participant, and lacks responses without it.</summary>
    /// <param name="countsPending">See <see cref="NeedsPrimary"/>.</param>
    /// <param name="min">See <see cref="QuorumGroup.Shortfall"/>.</param>
    internal readonly bool IsNeededBy(QuorumGroup[] groups, int place, bool countsPending, int min = 0)
    {
        var participant = Participants[place];
        if (!participant.IsPrimary) return false;
        var named = groups.Where(group => group.Nodes.Contains(participant.Node));
        return QuorumGroup.Shortfall(named, NodesAt(Others(place, countsPending)), min) is not null;
    }

    /// <summary>Adds a participant that counts only in the groups that name it.</summary>
    internal void AddObserver(NodeId node)
    {
        var place = Add(new Participant(node, null));
        _observers = _observers.With(place);
        _primaries = _primaries.Without(place);
    }

    internal readonly bool IsObserver(int place) => _observers.Contains(place);

    /// <summary>Sets whether the verdict waits for a participant even if the others suffice.</summary>
    internal void SetAwaited(int place, bool isAwaited)
    {
        if (isAwaited)
        {
            _awaited = _awaited.With(place);
            return;
        }
        _awaited = _awaited.Without(place);
        _excused = _excused.With(place);
    }

    /// <summary>The answers that are needed and those that came, in words.</summary>
    public readonly string Shortfall()
    {
        var parts = new List<string>(3) { $"{AckCount} of the {Needed.Answers} needed answered" };
        if (Needed.Primaries > 0) parts.Add($"{PrimaryCount} of {Needed.Primaries} primaries");
        if (Needed.Synced > 0) parts.Add($"{_synced.Count} of {Needed.Synced} synced");
        if (ShortfallOf(_groups ?? []) is var (needed, had)) parts.Add($"{had} of {needed} primaries of the new ring");
        return string.Join(", ", parts);
    }

    private readonly PlaceSet Others(int place, bool countsPending) =>
        countsPending ? AckedOrObserved.Union(_pending.Without(place)) : AckedOrObserved;

    private readonly Func<NodeId, bool> NodesAt(PlaceSet places) =>
        Participants.Where((participant, place) => participant.IsPrimary && places.Contains(place))
            .Select(participant => participant.Node).ToHashSet().Contains;

    private readonly Verdict VerdictOf(QuorumGroup[] groups)
    {
        var possible = NodesAt(AckedOrObserved.Union(_pending));
        if (QuorumGroup.Shortfall(groups, possible) is not null) return Verdict.Unreachable;
        var responded = NodesAt(AckedOrObserved);
        if (QuorumGroup.Shortfall(groups, responded) is not null) return Verdict.Pending;
        var awaited = NodesAt(_pending.Except(_excused));
        foreach (var group in groups)
            if (group.Nodes.Count(responded) < Needed.Answers && group.Nodes.Any(awaited)) return Verdict.Pending;
        return Verdict.Met;
    }

    private void Await(int place)
    {
        _pending = _pending.With(place);
        if (Participants[place].IsPrimary) _primaries = _primaries.With(place);
    }

    private readonly bool Suffice(PlaceSet acked, PlaceSet synced) =>
        acked.Count >= Needed.Answers
        && acked.Intersect(_primaries).Count >= Needed.Primaries
        && synced.Count >= Needed.Synced;
}
