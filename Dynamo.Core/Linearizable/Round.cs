using Dynamo.Core.Ring;
using Dynamo.Core.Versioning;

namespace Dynamo.Core.Linearizable;

/// <summary>
/// One request for a linearizable key at its coordinator: CASPaxos with a commit step, repeated until the deadline
/// (docs/decisions/linearizable.md). Each event appends its effects to a list that the caller owns and empties.
/// </summary>
/// <param name="replicaTimeout">A step without a quorum is sent again after this time. Late votes still count.</param>
/// <param name="hasTurn">
/// No other request of this node proposes for the key until this one has ended. Without the turn, the request only reads.
/// </param>
internal sealed class Round(
    StorageKey key, RegisterOperation operation, TimeSpan deadline, TimeSpan replicaTimeout, bool hasTurn)
{
    /// <summary>The steps of a write that wait for a sync.</summary>
    public const int StepsPerRound = 3;

    private const int MaxDoublings = 6;
    private static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(4);

    // Each write that this request has proposed, with the state that it makes.
    private readonly List<(Dot Dot, VersionSet State)> _proposed = [];
    private readonly StepTally _tally = new();

    // A step keeps the tables with which its round began.
    private Electorate _electorate = null!;
    private StepRequest _request = null!;
    private int _serial;
    private bool _hasAskedOthers;
    private TimeSpan _stepBeganAt;
    private TimeSpan _resendAt;

    // A replica that loses its disk must find each ballot that has passed in the coordinator's store.
    private bool _needsOwnVote;

    // The merged records of this step's votes, and whether a replica's record differed from the coordinator's.
    private VersionSet _seen = VersionSet.Empty;
    private bool _recordsDiffer;

    private long _ballot;
    private long _lastProposedAt;
    private long _highestPromise;
    private Tenure _writer;
    private bool _hasOwnAbstained;
    private VersionSet _proposal = VersionSet.Empty;
    private (VersionSet State, string? Refusal) _result = (VersionSet.Empty, null);

    private int _retries;
    private TimeSpan? _resumeAt;

    public bool IsOver { get; private set; }

    /// <summary>The request waits for <see cref="TimePassed"/>.</summary>
    public bool IsPaused => _resumeAt is not null;

    /// <summary>The time from which <see cref="TimePassed"/> has work, apart from ending a pause.</summary>
    public TimeSpan DueAt => IsPaused || deadline < _resendAt ? deadline : _resendAt;

    private RoundStep Step => _request.Step;

    /// <summary>How long the current step has waited for a vote of the own store that it needs.</summary>
    public TimeSpan OwnWait(NodeId self, TimeSpan now) =>
        _needsOwnVote && _tally.IsAwaited(self) ? now - _stepBeganAt : TimeSpan.Zero;

    public void Begin(RoundMoment at, List<RoundEffect> effects) => BeginRead(at, effects);

    /// <summary>Call now and then, and every few milliseconds while <see cref="IsPaused"/>.</summary>
    public void TimePassed(RoundMoment at, List<RoundEffect> effects)
    {
        if (IsOver) return;
        if (at.Now >= deadline) Fail(at, effects);
        else if (at.Now >= _resumeAt) Resume(at, effects);
        else if (at.Now >= DueAt) ChaseLateVotes(at, effects);
    }

    /// <summary>The own store has applied the step and still syncs it, so the others can sync it meanwhile.</summary>
    /// <param name="expected">The own vote, if the commit succeeds.</param>
    public void Applied(int serial, Vote expected, RoundMoment at, List<RoundEffect> effects)
    {
        if (IsOver || serial != _serial || _hasAskedOthers || at.Now >= deadline) return;
        if (expected.Kind != VoteKind.Counts) return;
        if (expected.Set is { } record) UseDigestOf(record);
        AskOthers(at, effects);
    }

    /// <param name="serial">That of the <see cref="RoundEffect.Ask"/>.</param>
    public void Voted(int serial, NodeId node, Vote vote, RoundMoment at, List<RoundEffect> effects)
    {
        if (IsOver || serial != _serial || !_tally.IsAwaited(node)) return;
        // A paused coordinator must not go on with a round whose records may have been reaped.
        if (at.Now >= deadline)
        {
            Fail(at, effects);
            return;
        }
        if (vote.Kind == VoteKind.Withheld)
        {
            var read = _request with { Step = RoundStep.Read, Set = VersionSet.Empty, IsOwn = node == at.View.Self };
            effects.Add(new RoundEffect.Ask(node, read, _serial));
            return;
        }
        Count(node, vote, isOwn: node == at.View.Self);
        if (Passes(_tally.IsInFavour, at)) Decide(at, effects);
        else if (vote.Kind == VoteKind.Counts && MaySkipQuorumRead(at)) BeginRound(at, effects);
        else if (!_hasAskedOthers && (vote.Kind == VoteKind.Counts || Step == RoundStep.Read)) AskOthers(at, effects);
        else if (!MayStillPass(at)) Retry(at, effects);
    }

    private void Count(NodeId node, Vote vote, bool isOwn)
    {
        _tally.Count(node, vote.Kind);
        _highestPromise = Math.Max(_highestPromise, vote.Set?.Promised() ?? vote.Promised);
        if (isOwn) _hasOwnAbstained = vote.Kind is VoteKind.Abstains or VoteKind.Full;
        if (vote.Kind != VoteKind.Counts) return;
        if (vote.Writer != default) _writer = vote.Writer;
        if (vote.Set is not { } record) return;
        _seen = _seen.Merge(record);
        if (!isOwn) _recordsDiffer = true;
        else if (!_hasAskedOthers) UseDigestOf(record);
    }

    private void UseDigestOf(VersionSet own) =>
        _request = _request with { KnownDigest = VersionCodec.Digest(key, own) };

    private bool Passes(Func<NodeId, bool> hasVoted, RoundMoment at) =>
        _electorate.IsQuorum(hasVoted) && (!_needsOwnVote || hasVoted(at.View.Self));

    // After a higher ballot, a new round is quicker than waiting for a replica that is down.
    private bool MayStillPass(RoundMoment at) => Passes(
        node => _tally.IsInFavour(node) || (_tally.IsAwaited(node) && (!_tally.IsOutbid || at.View.IsHealthy(node))),
        at);

    private bool MayCoordinate(RoundMoment at) =>
        hasTurn && !_hasOwnAbstained && !at.HasFasterPeer && at.Electorate.Coordinators.Contains(at.View.Self);

    // The write would succeed on the own record, and its promise reads a majority anyway.
    private bool MaySkipQuorumRead(RoundMoment at)
    {
        if (Step != RoundStep.Read || _hasAskedOthers || _proposed.Count > 0 || !MayCoordinate(at)) return false;
        var own = _seen.Committed();
        return operation.Changes(own) && operation.WhyNot(own) is null && at.Electorate.IsQuorum(at.View.IsHealthy);
    }

    // The message may be lost, or the disk slow. So the step is sent again, and the first vote of each replica counts.
    private void ChaseLateVotes(RoundMoment at, List<RoundEffect> effects)
    {
        var (serial, self) = (_serial, at.View.Self);
        _resendAt = at.Now + replicaTimeout;
        foreach (var node in _electorate.Voters.Where(GivesUpOn).ToArray())
            Voted(serial, node, Vote.Abstention, at, effects);
        if (IsOver || serial != _serial) return;
        if (_hasAskedOthers || Step == RoundStep.Read) AskOthers(at, effects);

        bool GivesUpOn(NodeId node) =>
            node == self ? _needsOwnVote && at.HasFasterPeer : _tally.IsOutbid || !at.View.IsHealthy(node);
    }

    private void Decide(RoundMoment at, List<RoundEffect> effects)
    {
        switch (Step)
        {
            case RoundStep.Read when _proposed.Count > 0: DecideDoubt(at, effects); break;
            case RoundStep.Read: DecideRead(at, effects); break;
            case RoundStep.Promise: Propose(at, effects); break;
            case RoundStep.Accept: Send(RoundStep.Commit, Ballots.Commit(_ballot, _proposal), at, effects); break;
            default: End(new RoundEffect.Decided(_result.State, _result.Refusal, [.. _tally.InFavour]), effects); break;
        }
    }

    private void DecideRead(RoundMoment at, List<RoundEffect> effects)
    {
        var state = _seen.Committed();
        var refusal = operation.WhyNot(state);
        // Even a bare promise may belong to a round whose proposal has reached only a replica that was not read.
        var needsRound = _seen.IsOpen() || state.HasExpired(at.ClusterMs) || (refusal is null && operation.Changes(state));
        if (needsRound)
        {
            BeginRound(at, effects);
            return;
        }
        if (_recordsDiffer) effects.AddRange(_tally.InFavour.Select(node => new RoundEffect.Repair(node, _seen)));
        // A write is acknowledged only once a majority has its commit, also if an earlier attempt has made it.
        if (refusal is null && operation != RegisterOperation.Read && _recordsDiffer)
            CommitSeen(state, at, effects);
        else End(new RoundEffect.Decided(state, refusal, [.. _tally.InFavour]), effects);
    }

    // The write was proposed, and this node could not run a further round. A later commit shows whether the write was chosen.
    private void DecideDoubt(RoundMoment at, List<RoundEffect> effects)
    {
        if (_seen.IsOpen() || _seen.Accepted() < _lastProposedAt)
        {
            effects.Add(new RoundEffect.AskToClose());
            Retry(at, effects);
        }
        else if (OwnWriteIn(_seen) is { } written) CommitSeen(written, at, effects);
        else End(new RoundEffect.PassOn(), effects);
    }

    private void CommitSeen(VersionSet result, RoundMoment at, List<RoundEffect> effects)
    {
        _result = (result, null);
        Send(RoundStep.Commit, _seen, at, effects);
    }

    private void BeginRound(RoundMoment at, List<RoundEffect> effects)
    {
        if (MayCoordinate(at))
        {
            _electorate = at.Electorate;
            _ballot = Math.Max(Ballots.At(at.ClusterMs), Math.Max(_ballot, _highestPromise) + 1);
            Send(RoundStep.Promise, Ballots.Promise(_ballot), at, effects);
        }
        else if (_proposed.Count > 0) BeginRead(at, effects);
        else End(new RoundEffect.PassOn(), effects);
    }

    private void BeginRead(RoundMoment at, List<RoundEffect> effects)
    {
        _electorate = at.Electorate;
        Send(RoundStep.Read, VersionSet.Empty, at, effects);
    }

    // The state is proposed even if nothing changes: only its commit rules out the proposals of lower ballots.
    private void Propose(RoundMoment at, List<RoundEffect> effects)
    {
        // A record that was read after its promise may belong to a later round.
        if (_highestPromise > _ballot)
        {
            Retry(at, effects);
            return;
        }
        _proposal = RegisterOperation.Expire(_seen.Latest(), _ballot, at.ClusterMs);
        var written = OwnWriteIn(_proposal);
        var refusal = written is null ? operation.WhyNot(_proposal) : null;
        if (written is null && refusal is null && operation.Changes(_proposal))
        {
            var dot = RegisterOperation.DotOf(_proposal, _writer, _ballot);
            _proposal = operation.Apply(_proposal, dot);
            if (operation is RegisterOperation.Change) _proposed.Add((dot, _proposal));
            _lastProposedAt = _ballot;
        }
        _result = (written ?? _proposal, refusal);
        Send(RoundStep.Accept, Ballots.Proposal(_ballot, _proposal), at, effects);
    }

    /// <returns>The state that this request's write has made; null: the set does not descend from that write.</returns>
    private VersionSet? OwnWriteIn(VersionSet set) => _proposed.FindLast(write => set.Clock.Covers(write.Dot)).State;

    private void Send(RoundStep step, VersionSet set, RoundMoment at, List<RoundEffect> effects)
    {
        _request = new StepRequest(key, step, set, _electorate.Basis, operation.StoresValue, KnownDigest: 0);
        _serial++;
        _tally.Clear();
        _recordsDiffer = false;
        _seen = VersionSet.Empty;
        _hasAskedOthers = false;
        _needsOwnVote = step is RoundStep.Promise or RoundStep.Accept;
        _stepBeganAt = at.Now;
        _resendAt = at.Now + replicaTimeout;
        var isVoter = _electorate.Voters.Contains(at.View.Self);
        if (isVoter) Ask(at.View.Self, _request with { IsOwn = true }, effects);
        // A commit is a fact already. The other steps wait until the own store has them.
        if (!isVoter || step == RoundStep.Commit) AskOthers(at, effects);
    }

    private void AskOthers(RoundMoment at, List<RoundEffect> effects)
    {
        _hasAskedOthers = true;
        var view = at.View;
        var needsAll = !_electorate.IsQuorum(node => view.IsHealthy(node) && !(node == view.Self && _hasOwnAbstained));
        foreach (var node in _electorate.Voters)
        {
            if (node == view.Self || _tally.HasVoted(node)) continue;
            if (needsAll || view.IsHealthy(node)) Ask(node, _request, effects);
        }
        if (!MayStillPass(at)) Retry(at, effects);
    }

    private void Ask(NodeId node, StepRequest request, List<RoundEffect> effects)
    {
        _tally.Await(node);
        effects.Add(new RoundEffect.Ask(node, request, _serial));
    }

    private void Retry(RoundMoment at, List<RoundEffect> effects)
    {
        _serial++;
        if (IsHopeless(at)) Fail(at, effects);
        else if (_hasOwnAbstained && Step == RoundStep.Promise) BeginRound(at, effects);
        else _resumeAt = at.Now + (NextMaxPause(at) * at.Jitter);
    }

    // A put that retried for want of a full disk's vote would keep the turn from gets and deletes, which get that vote.
    private bool IsHopeless(RoundMoment at)
    {
        if (!_hasAskedOthers || _tally.IsOutbid) return false;
        if (_electorate.Voters.Any(_tally.IsFull) && !_hasOwnAbstained) return true;
        return !at.Electorate.IsQuorum(node => _tally.IsInFavour(node) || at.View.IsHealthy(node));
    }

    // On slow disks, two coordinators would outbid each other for ever unless one pauses for the other's whole round.
    private TimeSpan NextMaxPause(RoundMoment at)
    {
        var backOff = FirstPause * (1 << Math.Min(_retries++, MaxDoublings));
        var rivalRound = _tally.IsOutbid ? (at.Now - _stepBeganAt) * StepsPerRound : TimeSpan.Zero;
        return backOff > rivalRound ? backOff : rivalRound;
    }

    private void Resume(RoundMoment at, List<RoundEffect> effects)
    {
        _resumeAt = null;
        if (Step == RoundStep.Commit)
        {
            _electorate = at.Electorate;
            Send(RoundStep.Commit, _request.Set, at, effects);
        }
        else if (Step == RoundStep.Read && _proposed.Count == 0) BeginRead(at, effects);
        else BeginRound(at, effects);
    }

    private void Fail(RoundMoment at, List<RoundEffect> effects)
    {
        var (needed, had) = _electorate.Shortfall(_tally.IsInFavour) ?? (_electorate.Majority, _tally.InFavour.Count());
        var reason = $"the key is linearizable, and {CauseOfFailure(needed, had, at.View.Self)}";
        var isChosen = Step == RoundStep.Commit && operation is RegisterOperation.Change && _result.Refusal is null;
        End(new RoundEffect.Failed(reason, needed, had, MayBeWritten: _proposed.Count > 0 || isChosen), effects);
    }

    private string CauseOfFailure(int needed, int had, NodeId self)
    {
        if (_needsOwnVote && _tally.IsAwaited(self) && (had >= needed || !_hasAskedOthers))
            return $"the store of its coordinator {self} has not voted in time";
        if (_tally.IsOutbid || had >= needed) return "other requests for it kept this one from finishing in time";
        var missing = NodeNames.MissingIn(key.Bucket, [.. _electorate.Voters.Except(_tally.InFavour)]);
        var full = NodeNames.Some([.. _electorate.Voters.Where(_tally.IsFull)]);
        return full.Length > 0
            ? $"too few of its primaries can store a value: there is a full disk on {full}{missing}"
            : $"only {had} of the {needed} primaries needed have voted{missing}";
    }

    private void End(RoundEffect last, List<RoundEffect> effects)
    {
        IsOver = true;
        _resumeAt = null;
        effects.Add(last);
    }
}
