using Dynamo.Core.Quorum;
using Dynamo.Core.Replicas;

namespace Dynamo.Core.Requests;

// A spare is a participant that is asked only if another one is late, fails, abstains, refuses writes or disagrees.
// It is pending in the quorum from the start.
internal sealed partial class GetCoordination
{
    // The spares that are neither asked nor dismissed yet.
    private PlaceSet _spares;
    private bool _hadSpares;

    internal bool HasSpares => !_spares.IsEmpty && !IsOver;

    public override bool IsAwaited(int place) => _hadSpares ? !IsReplied : base.IsAwaited(place);

    /// <summary>
    /// Call before <see cref="Begun"/>. The first participant and the best healthy primaries make the quorum, and the
    /// rest become spares. If too few primaries are healthy, there are no spares.
    /// </summary>
    internal void ChooseSpares(SpareReads peers, ClusterView view)
    {
        // A get that may miss writes relies on read repair, so it asks everyone. So does a joint quorum.
        if (!_overlapsWrites || _formerQuorum is not null) return;
        if (!Participants[0].IsPrimary || Quorum.DependsOn(Participants.Length - 1)) return;

        var spares = _initial.Without(0);
        var needed = Math.Max(Quorum.Needed.Answers, Quorum.Needed.Primaries);
        for (var asked = 1; asked < needed; asked++)
        {
            if (BestPrimary(spares, peers, view) is not { } best) return;
            spares = spares.Without(best);
        }
        _spares = spares;
        _hadSpares = true;
    }

    /// <summary>The get is unusually slow: asks the spares, and lets the next gets avoid the silent replicas.</summary>
    internal void Overdue(SpareReads peers, TimeSpan now, List<Effect> effects)
    {
        if (!HasSpares) return;
        var silent = _initial.Except(_spares).Except(_responses.Places);
        foreach (var place in silent.Without(0)) peers.Avoid(Participants[place].Node, now);
        // Digests count only against a whole set, so a spare replaces the first participant's.
        if (silent.Contains(0)) _askedWhole = _askedWhole.With(_spares.Min);
        AskSpares(effects);
    }

    // The reachable primary with the lowest rank; of equal ones, the first.
    private int? BestPrimary(PlaceSet candidates, SpareReads peers, ClusterView view)
    {
        int? best = null;
        var bestRank = long.MaxValue;
        foreach (var place in candidates)
        {
            var participant = Participants[place];
            if (!participant.IsPrimary || view.Unreachable.Contains(participant.Node)) continue;
            var rank = peers.RankOf(participant.Node);
            if (rank <= 0) return place;
            if (rank >= bestRank) continue;
            best = place;
            bestRank = rank;
        }
        return best;
    }

    // After each comparison: asks the spares if the responses leave a doubt, and dismisses them if the quorum is met.
    private void AskOrDismissSpares(List<Effect> effects)
    {
        if (_spares.IsEmpty) return;
        var isMet = Quorum.Verdict == Verdict.Met;
        if (_responses.DigestsDiffer || (isMet && AwaitsPossibleHolder)) AskSpares(effects);
        else if (isMet) DismissSpares();
    }

    private void AskSpares(List<Effect> effects)
    {
        foreach (var spare in _spares) effects.Add(Question(spare));
        _spares = PlaceSet.Empty;
    }

    // Counts the spares as failed, so that the get can end without them.
    private void DismissSpares()
    {
        foreach (var spare in _spares) Quorum.Fail(spare);
        _spares = PlaceSet.Empty;
    }
}
