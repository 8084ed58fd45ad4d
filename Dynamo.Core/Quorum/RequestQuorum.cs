using System.Collections.Immutable;
using System.Numerics;
using Dynamo.Core.Ring;

namespace Dynamo.Core.Quorum;

/// <summary>
/// The quorum of one request: its participants, their answers, and the verdict. Reads and writes both use it; the caller says how many
/// answers it needs. A fallback that replaces a failed participant is added at the end. Answers are sets, not counters: a repeated answer
/// counts once, and a late one does not undo a failure that was counted.
/// </summary>
/// <remarks>It changes in place, as a part of its request: a copy is the quorum of another one.</remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public struct RequestQuorum
{
    public const int MaxParticipants = 64;

    // The first participants that are enough for the verdict.
    private readonly int _sufficient;

    // Sets of places, a bit for each.
    private ulong _primaries;
    private ulong _pending;
    private ulong _acked;
    private ulong _synced;
    private ulong _observers;
    private ulong _observed;
    private ulong _awaited;
    private ulong _excused;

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

    public readonly int AckCount => BitOperations.PopCount(_acked);

    public readonly int PrimaryCount => BitOperations.PopCount(_acked & _primaries);

    /// <summary>The primaries that have acknowledged or still may.</summary>
    internal readonly int PossiblePrimaries => BitOperations.PopCount((_acked | _pending) & _primaries);

    public readonly int PendingCount => BitOperations.PopCount(_pending);

    public readonly bool IsPrimaryPending => (_pending & _primaries) != 0;

    public readonly bool IsComplete => _pending == 0;

    public readonly Verdict Verdict => !IsReachable ? Verdict.Unreachable
        : !Suffice(_acked, _synced) || (_pending & _awaited) != 0 ? Verdict.Pending
        : _groups is null ? Verdict.Met : VerdictOf(_groups);

    /// <summary>Those that have acknowledged so far.</summary>
    public readonly Acks Acks => new(Participants, _acked, _synced);

    private readonly bool IsReachable => Suffice(_acked | (_pending & ~_observers), _synced | (_pending & ~_observers));

    public readonly bool HasAnswered(int place) => (_pending & Bit(place)) == 0;

    /// <param name="places">A bit for each.</param>
    internal readonly bool IsAnyPending(ulong places) => (_pending & places) != 0;

    public readonly bool HasAcked(int place) => ((_acked | _observed) & Bit(place)) != 0;

    /// <summary>Whether the verdict may depend on this participant. As long as none fails, the first ones that suffice decide it.</summary>
    public readonly bool DependsOn(int place) =>
        place < _sufficient || _awaited != 0 || _groups is not null || AckCount + PendingCount < Participants.Length;

    public void Ack(int place, bool isSynced = false)
    {
        if (HasAnswered(place)) return;
        _pending &= ~Bit(place);
        _observed |= _observers & Bit(place);
        if (IsObserver(place)) return;
        _acked |= Bit(place);
        if (isSynced) _synced |= Bit(place);
    }

    /// <summary>Takes back a participant's acknowledgement, because it is asked again.</summary>
    internal void Reopen(int place) =>
        (_pending, _acked, _synced, _observed) =
            (_pending | Bit(place), _acked & ~Bit(place), _synced & ~Bit(place), _observed & ~Bit(place));

    public void Fail(int place) => _pending &= ~Bit(place);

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
        QuorumGroup.Shortfall(groups, NodesAt(_acked | _observed), min);

    /// <summary>Adds a participant that counts only in the groups that name it.</summary>
    internal void AddObserver(NodeId node)
    {
        _observers |= Bit(Add(new Participant(node, null)));
        _primaries &= ~_observers;
    }

    internal readonly bool IsObserver(int place) => (_observers & Bit(place)) != 0;

    /// <summary>Sets whether the verdict waits for a participant even if the others suffice.</summary>
    internal void SetAwaited(int place, bool isAwaited) =>
        (_awaited, _excused) = isAwaited ? (_awaited | Bit(place), _excused) : (_awaited & ~Bit(place), _excused | Bit(place));

    /// <summary>The answers that are needed and those that came, in words.</summary>
    public readonly string Shortfall()
    {
        var parts = new List<string>(3) { $"{AckCount} of the {Needed.Answers} needed answered" };
        if (Needed.Primaries > 0) parts.Add($"{PrimaryCount} of {Needed.Primaries} primaries");
        if (Needed.Synced > 0) parts.Add($"{BitOperations.PopCount(_synced)} of {Needed.Synced} synced");
        if (ShortfallOf(_groups ?? []) is var (needed, had)) parts.Add($"{had} of {needed} primaries of the new ring");
        return string.Join(", ", parts);
    }

    private static ulong Bit(int place) => 1UL << place;

    private readonly Func<NodeId, bool> NodesAt(ulong places) =>
        Participants.Where((participant, place) => participant.IsPrimary && (places & Bit(place)) != 0)
            .Select(participant => participant.Node).ToHashSet().Contains;

    private readonly Verdict VerdictOf(QuorumGroup[] groups)
    {
        var (responded, awaited, answers) = (NodesAt(_acked | _observed), NodesAt(_pending & ~_excused), Needed.Answers);
        return QuorumGroup.Shortfall(groups, NodesAt(_acked | _observed | _pending)) is not null ? Verdict.Unreachable
            : QuorumGroup.Shortfall(groups, responded) is not null
                || groups.Any(group => group.Nodes.Count(responded) < answers && group.Nodes.Any(awaited)) ? Verdict.Pending
            : Verdict.Met;
    }

    private void Await(int place)
    {
        _pending |= Bit(place);
        if (Participants[place].IsPrimary) _primaries |= Bit(place);
    }

    private readonly bool Suffice(ulong acked, ulong synced) =>
        BitOperations.PopCount(acked) >= Needed.Answers && BitOperations.PopCount(acked & _primaries) >= Needed.Primaries && BitOperations.PopCount(synced) >= Needed.Synced;
}
