using System.Collections.Immutable;
using Dynamo.Core.Quorum;
using Dynamo.Core.Replicas;
using Dynamo.Core.Ring;

namespace Dynamo.Core.Requests;

/// <summary>
/// One request at its coordinator (sections 4.5 and 4.6 of the paper). Each event appends its effects to a list that the caller owns and empties.
/// The client is answered as soon as the verdict is known; the request is over when all participants have answered, so that a late failure still
/// becomes a hint and a late answer a repair.
/// </summary>
/// <remarks>All times are from one monotonic clock.</remarks>
internal abstract class Coordination
{
    private readonly TimeSpan _deadline;
    private RequestQuorum _quorum;

    /// <exception cref="Buckets.BadQuorumException">The cluster has too few nodes.</exception>
    private protected Coordination(StorageKey key, int n, Needed needed, TimeSpan deadline, ClusterView view)
    {
        _deadline = deadline;
        Replicas = Placement.For(view.State, key, n);
        var choice = view.ParticipantsOf(Replicas.Partition, n);
        First = choice.First;
        var plannedNodes = view.State.Ring.IsSettled ? 0 : view.State.Ring.To.Nodes.Count;
        _quorum = new RequestQuorum(choice.Participants, needed.CheckedWith(choice.Participants.Length, plannedNodes));
    }

    /// <summary>The coordinator first, if it is one of them; fallbacks for participants that fail are added at the end.</summary>
    public ImmutableArray<Participant> Participants => Quorum.Participants;

    /// <inheritdoc cref="ClusterView.Choice" path="/param[@name='First']"/>
    public NodeId First { get; }

    public bool IsReplied { get; private set; }

    public bool IsOver { get; private set; }

    /// <summary>Whether the client may have to wait for this participant. The others' questions are in no hurry.</summary>
    public virtual bool IsAwaited(int place) => !IsReplied && Quorum.DependsOn(place);

    private protected ref RequestQuorum Quorum => ref _quorum;

    private protected virtual Verdict CurrentVerdict => Quorum.Verdict;

    internal ReplicaSet Replicas { get; }

    /// <summary>Whether a participant that fails now is replaced by a fallback.</summary>
    private protected abstract bool WantsFallback { get; }

    /// <summary>Whether the request waits for a late participant that it needs.</summary>
    private protected virtual bool AsksAgain => true;

    /// <param name="tombstoneGrace">The time that tombstones are kept. A request must not outlive it: its deletes and writes are settled before.</param>
    public static TimeSpan DeadlineOf(TimeSpan now, TimeSpan timeout, TimeSpan tombstoneGrace)
    {
        var max = tombstoneGrace / 2;
        return now + (timeout < max ? timeout : max);
    }

    /// <summary>The primaries that are down, have failed, or have let the deadline pass.</summary>
    internal NodeId[] MissingPrimaries(TimeSpan now)
    {
        var present = Participants
            .Where((_, place) => Quorum.HasAcked(place) || (now < _deadline && !Quorum.HasAnswered(place)));
        return [.. Replicas.Primaries.ToArray().Except(present.Select(participant => participant.Node))];
    }

    /// <summary>A participant refused, cannot be reached, or did not answer in time.</summary>
    /// <param name="isLate">There was no answer in time; one may still come.</param>
    public void Failed(int place, bool isLate, TimeSpan now, ClusterView view, List<Effect> effects)
    {
        if (HasAnswered(place)) return;
        var failed = Participants[place];
        Quorum.SetAwaited(place, false);
        var isObserver = Quorum.IsObserver(place);
        var fallback = isObserver ? null : NextFallback(now, view);
        // If no fallback is left, a participant that is only late is asked again: a read and a store may both be repeated.
        var lacksFallback = !isObserver && fallback is null && CanWaitFor(place);
        var mayAskAgain = isLate && AsksAgain && !IsReplied && IsInTime(now) && view.IsHealthy(failed.Node);
        if (mayAskAgain && (lacksFallback || IsIrreplaceable(place)))
        {
            effects.Add(Question(place));
            Settle(effects);
            return;
        }

        Fail(place, effects);
        if (fallback is { } node && WantsFallback) effects.Add(Question(Quorum.Add(new Participant(node, failed.FallbackFor ?? failed.Node))));
        Settle(effects);
    }

    /// <summary>The participant was not asked, since too much waits for it already.</summary>
    public void NoRoom(int place, TimeSpan now, ClusterView view, List<Effect> effects) => Failed(place, isLate: false, now, view, effects);

    /// <summary>Call now and then: at the deadline, a client without an answer gets one.</summary>
    public void TimePassed(TimeSpan now, List<Effect> effects)
    {
        if (IsReplied || IsOver || IsInTime(now)) return;
        for (var place = 0; place < Participants.Length; place++) Quorum.SetAwaited(place, false);
        Reply(CurrentVerdict == Verdict.Met ? Success() : NotMet(" in time"), effects);
    }

    /// <summary>Adds the former primaries as observers, to overlap with quorums under a former N.</summary>
    /// <param name="awaitsAll">Wait for every healthy primary, former or current, to respond or time out.</param>
    private protected void Widen(ClusterView view, bool awaitsAll)
    {
        foreach (var node in Replicas.Holders.ToArray().Skip(Replicas.N).Where(view.IsHealthy))
            Quorum.AddObserver(node);
        if (awaitsAll) AwaitHealthyPrimaries(view);
    }

    private protected void AwaitHealthyPrimaries(ClusterView view)
    {
        for (var place = 0; place < Participants.Length; place++)
            Quorum.SetAwaited(place, Participants[place].IsPrimary && view.IsHealthy(Participants[place].Node));
    }

    /// <summary>While the partition moves, adds its incoming owners as observers, and the quorum of the new ring.</summary>
    private protected void JoinNextRing(ReplicaSet replicas, ClusterView view)
    {
        if (replicas.NextPrimaries is not { IsEmpty: false } next) return;
        foreach (var node in replicas.Incoming)
        {
            if (Participants.Length < RequestQuorum.MaxParticipants && !Participants.Contains(new Participant(node, null)))
                Quorum.AddObserver(node);
        }
        for (var place = 0; place < Participants.Length; place++)
            if (!view.IsHealthy(Participants[place].Node)) Quorum.SetAwaited(place, false);
        Quorum.AddGroup(next);
    }

    private protected bool IsInTime(TimeSpan now) => now < _deadline;

    /// <summary>Further answers of the participant no longer count.</summary>
    private protected bool HasAnswered(int place) => IsOver || Quorum.HasAnswered(place);

    private protected void Settle(List<Effect> effects)
    {
        if (!IsReplied && CurrentVerdict is var verdict and not Verdict.Pending) Reply(verdict == Verdict.Met ? Success() : NotMet(""), effects);
        if (!Quorum.IsComplete) return;
        Finish(effects);
        End(effects);
    }

    private protected void Reply(Outcome outcome, List<Effect> effects)
    {
        if (IsReplied) return;
        IsReplied = true;
        effects.Add(new Effect.Reply(outcome));
    }

    private protected void End(List<Effect> effects)
    {
        IsOver = true;
        effects.Add(Effect.Done.Instance);
    }

    /// <summary>The effect that asks the participant: the first time, again, or as a fallback.</summary>
    private protected abstract Effect Question(int place);

    private protected abstract Outcome Success();

    /// <param name="when">Words about the time limit, or empty.</param>
    private protected abstract Outcome NotMet(string when);

    private protected virtual bool CanWaitFor(int place) => true;

    /// <summary>No fallback can answer in this participant's place.</summary>
    /// <remarks>
    /// No fallback counts for PR, PW or a joint quorum. A primary that holds up the others is waited for only if they
    /// cannot suffice.
    /// </remarks>
    private protected virtual bool IsIrreplaceable(int place) => Quorum.NeedsPrimary(place, countsPending: !CanWaitFor(place));

    private protected virtual void Fail(int place, List<Effect> effects) => Quorum.Fail(place);

    /// <summary>All participants have answered.</summary>
    private protected virtual void Finish(List<Effect> effects)
    {
    }

    private NodeId? NextFallback(TimeSpan now, ClusterView view) => !IsInTime(now) || Participants.Length >= RequestQuorum.MaxParticipants
        ? null : Replicas.NextFallback([.. Participants.Where((_, place) => !Quorum.IsObserver(place))], view);
}
