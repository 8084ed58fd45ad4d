using Dynamo.Core.Linearizable;
using Dynamo.Core.Versioning;
using Dynamo.Tests.Checker;

namespace Dynamo.Simulation.Tests.Linearizable;

/// <summary>
/// One request of a <see cref="RoundModel"/>: the product's <see cref="Round"/>, and its steps in the network.
/// </summary>
internal sealed class ModelRequest(
    RoundModel model, ModelNode at, Operation record, RegisterOperation operation, long clockLeadMs)
{
    private static readonly TimeSpan Deadline = TimeSpan.FromDays(1);
    private static readonly TimeSpan ReplicaTimeout = TimeSpan.FromMinutes(1);

    private readonly Round _round = new(ModelStores.Key, operation, Deadline, ReplicaTimeout, hasTurn: true);
    private TimeSpan _now;
    private bool _hasProposed;

    public ModelNode At => at;

    public Operation Record => record;

    /// <summary>The steps that have not reached their node. They may do so after the request has moved on.</summary>
    public List<RoundEffect.Ask> InFlight { get; } = [];

    public int Serial { get; private set; }

    public bool IsOver => record.End > 0;

    /// <summary>The request has had its key's turn. Until then it waits in its node's queue.</summary>
    public bool HasBegun { get; private set; }

    /// <summary>The own store lags, from the next event on.</summary>
    public bool HasFasterPeer { get; set; }

    public bool IsOverdue { get; private set; }

    public bool IsPaused => !IsOver && _round.IsPaused;

    /// <summary>The state that the request has read or written.</summary>
    public VersionSet? State { get; private set; }

    private RoundRule Without => model.Without;

    public void Begin()
    {
        HasBegun = true;
        Run((moment, effects) => _round.Begin(moment, effects));
    }

    public bool MayApply(RoundEffect.Ask ask) =>
        ask.Request is { IsOwn: true, Step: RoundStep.Promise or RoundStep.Accept } && !at.Unsynced.Contains(ask);

    /// <summary>The own store applies the step in memory. Nobody can read it there before it is delivered.</summary>
    public void Apply(RoundEffect.Ask ask)
    {
        at.Unsynced.Add(ask);
        var committed = at.Record;
        var expected = model.Stores.VoteOn(ask.Request, at);
        at.Record = committed;
        Run((moment, effects) => _round.Applied(ask.Serial, expected, moment, effects));
    }

    /// <summary>The commit of an applied step fails.</summary>
    public void FailCommit(RoundEffect.Ask ask)
    {
        InFlight.Remove(ask);
        at.Unsynced.Remove(ask);
        TimeOut(ask);
    }

    public void Deliver(RoundEffect.Ask ask)
    {
        InFlight.Remove(ask);
        at.Unsynced.Remove(ask);
        var node = model.Stores.Nodes[int.Parse(ask.Node.Name)];
        var vote = model.Stores.VoteOn(ask.Request, node);
        if (ask.Request.Step != RoundStep.Read) model.Sent.Add(ask.Request.Set);
        Vote(ask, vote);
    }

    public void TimeOut(RoundEffect.Ask ask) => Vote(ask, Core.Linearizable.Vote.Abstention);

    public void Resume() => PassTime(_now + TimeSpan.FromSeconds(1));

    public void ChaseLateVotes() => PassTime(_now + ReplicaTimeout);

    public void GiveUp()
    {
        PassDeadline();
        PassTime(Deadline);
    }

    /// <summary>No timer tells the request, as in a process that is paused.</summary>
    public void PassDeadline()
    {
        IsOverdue = true;
        at.Overdue.UnionWith(InFlight);
        if (Without != RoundRule.LateVotesAreVoid) _now = Deadline;
    }

    private void Vote(RoundEffect.Ask ask, Vote vote) =>
        Run((moment, effects) => _round.Voted(ask.Serial, ask.Node, vote, moment, effects));

    private void PassTime(TimeSpan now)
    {
        _now = now;
        if (!HasBegun && !IsOver) End(Ending.NoEffect);
        if (Without == RoundRule.RetryFindsItsWrite && now < Deadline) RoundInternals.ProposedOf(_round).Clear();
        Run((moment, effects) => _round.TimePassed(moment, effects));
    }

    private void Run(Action<RoundMoment, List<RoundEffect>> step)
    {
        if (IsOver) return;
        var view = model.Ring.ViewOf(at.Number, at.Stage);
        var electorate = new Electorate(view.State, ModelStores.Key, model.Ring.Old.Length);
        if (Without == RoundRule.JointQuorum) RoundInternals.TablesOf(electorate) = RoundInternals.TablesOf(electorate)[..1];
        if (Without == RoundRule.CoordinatorStays) RoundInternals.CoordinatorsOf(electorate) = electorate.Voters;
        if (Without == RoundRule.RoundKeepsItsTables) RoundInternals.ElectorateOf(_round) = electorate;
        if (Without == RoundRule.OwnVoteIsNeeded) RoundInternals.NeedsOwnVoteOf(_round) = false;
        var clusterMs = (Without == RoundRule.BallotsFollowTime ? 0 : model.ClusterMs) + clockLeadMs;
        var effects = new List<RoundEffect>();
        var moment = new RoundMoment(view, electorate, _now, clusterMs, Jitter: 0.5) { HasFasterPeer = HasFasterPeer };
        step(moment, effects);
        foreach (var effect in effects) Take(effect);
    }

    private void Take(RoundEffect effect)
    {
        switch (effect)
        {
            case RoundEffect.Ask ask: Send(ask); break;
            case RoundEffect.Repair repair: model.Sent.Add(repair.Set); break;
            // An adoption is idempotent, so it may be passed on after its proposal.
            case RoundEffect.PassOn when _hasProposed && operation is RegisterOperation.Adopt:
                End(Ending.Unknown);
                break;
            case RoundEffect.PassOn: End(Ending.NoEffect); break;
            case RoundEffect.Decided decided: Share(decided); break;
            case RoundEffect.Failed failed:
                var isInDoubt = failed.MayBeWritten || (_hasProposed && operation is RegisterOperation.Adopt);
                End(isInDoubt && Without != RoundRule.ProposedMeansUnknown ? Ending.Unknown : Ending.NoEffect);
                break;
        }
    }

    private void Share(RoundEffect.Decided decided)
    {
        End(decided.State, decided.Refusal);
        if (Without == RoundRule.OnlyEarlierWaitersShare)
            TurnInternals<ModelRequest>.ArrivalsBeforeTurnOf(at.Waiting) = long.MaxValue;
        foreach (var (waiting, result) in at.Waiting.TakeAnswered(decided, model.ClusterMs))
            waiting.End(result.State, result.Refusal);
    }

    private void Send(RoundEffect.Ask ask)
    {
        Serial = Math.Max(Serial, ask.Serial);
        if (ask.Request is { Step: RoundStep.Accept, IsOwn: true })
        {
            _hasProposed = true;
            if (Without == RoundRule.DotIsTheBallot) ask = WithCountedDot(ask);
            if (Without == RoundRule.RefusalsAreAccepted && RoundInternals.ResultOf(_round) is { Refusal: not null } result)
            {
                End(result.State, result.Refusal);
                return;
            }
        }
        InFlight.Add(ask);
    }

    // The write gets the next dot of its tenure, as an ordinary put would.
    private RoundEffect.Ask WithCountedDot(RoundEffect.Ask ask)
    {
        var (proposed, ballot) = (RoundInternals.ProposedOf(_round), ask.Request.Set.Promised());
        if (proposed is not [.., var (dot, state)] || dot.Count != ballot) return ask;
        var before = model.Stores.Nodes.Select(node => node.Set.Committed().Clock.CountOf(dot.Tenure)).Max();
        var counted = dot with { Count = before + 1 };
        var clock = CausalContext.Of(state.Clock.Vector.Select(entry => entry == dot ? counted : entry), []);
        state = new VersionSet(clock, [state.Siblings[0] with { Dot = counted }]);
        proposed[^1] = (counted, state);
        RoundInternals.ProposalOf(_round) = state;
        RoundInternals.ResultOf(_round) = (state, null);
        var own = ask.Request with { Set = Ballots.Proposal(ballot, state) };
        RoundInternals.RequestOf(_round) = own with { IsOwn = false };
        return ask with { Request = own };
    }

    private void End(VersionSet state, string? refusal)
    {
        State = state;
        if (record.Verb == Verb.Get)
            record.Shown = [.. state.Siblings.Where(sibling => !sibling.IsTombstone).Select(sibling => (int)sibling.WriteId)];
        End(refusal is null ? Ending.Ok : Ending.Denied);
    }

    private void End(Ending ending) => (record.Ending, record.End) = (ending, model.Tick());
}
