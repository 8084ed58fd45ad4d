using System.Collections.Immutable;
using Akka.Util;
using Dynamo.Core.Buckets;
using Dynamo.Core.Linearizable;
using Dynamo.Core.Ring;
using Dynamo.Core.Versioning;
using Dynamo.Protocol;

namespace Dynamo.Actors.Coordinator;

/// <summary>Executes the effects of one <see cref="Round"/>, and feeds the votes back.</summary>
/// <param name="electorate">The key's electorate in the current view.</param>
/// <param name="onPaused">Must call <see cref="TimePassed"/> within a few milliseconds.</param>
/// <param name="onEnded">Gets the effect that has ended the round.</param>
internal sealed class RoundRunner(
    RequestContext context, ClientCall call, Round round, Func<Electorate> electorate, Action<RoundRunner> onPaused,
    Action<RoundRunner, RoundEffect> onEnded) : IVoteHandler
{
    private readonly List<RoundEffect> _effects = [];
    private bool _isListedAsPaused;

    /// <summary>The request may go to a primary whose store is faster than this node's.</summary>
    public bool MayDetour { get; init; }

    /// <summary>Those primaries, as of the round's last event.</summary>
    public ImmutableArray<NodeId> FasterPeers { get; private set; } = [];

    public TimeSpan Deadline => call.Deadline;

    /// <inheritdoc cref="Round.DueAt"/>
    public TimeSpan DueAt => round.DueAt;

    public void Begin()
    {
        round.Begin(Moment(), _effects);
        RunEffects();
    }

    public void TimePassed()
    {
        _isListedAsPaused = false;
        round.TimePassed(Moment(), _effects);
        RunEffects();
    }

    public void OnApplied(RoundEffect.Ask ask, Vote expected)
    {
        if (round.IsOver) return;
        round.Applied(ask.Serial, expected, Moment(), _effects);
        RunEffects();
    }

    public void OnVote(RoundEffect.Ask ask, Vote vote)
    {
        if (round.IsOver) return;
        round.Voted(ask.Serial, ask.Node, vote, Moment(), _effects);
        RunEffects();
    }

    private RoundMoment Moment()
    {
        var voters = electorate();
        var ownWait = round.OwnWait(context.View.Self, context.Now);
        if (MayDetour) FasterPeers = context.Stores.FasterCoordinators(voters, context.View, ownWait);
        return new(context.View, voters, context.Now, context.Clock.NowMs, ThreadLocalRandom.Current.NextDouble())
        {
            HasFasterPeer = !FasterPeers.IsEmpty,
        };
    }

    // Effects that are appended meanwhile run too.
    private void RunEffects()
    {
        for (var i = 0; i < _effects.Count; i++) Run(_effects[i]);
        _effects.Clear();
        if (!round.IsPaused || _isListedAsPaused) return;
        _isListedAsPaused = true;
        onPaused(this);
    }

    private void Run(RoundEffect effect)
    {
        var key = call.Request.Key;
        switch (effect)
        {
            case RoundEffect.Ask ask:
                if (!context.Replicas.Steps.TryAsk(ask, this))
                    round.Voted(ask.Serial, ask.Node, Vote.Abstention, Moment(), _effects);
                break;
            case RoundEffect.Repair repair:
                context.Replicas.TryWrite(
                    repair.Node, new WriteItem(key, repair.Set, null, ConflictMode.Siblings, WriteCause.ReadRepair));
                break;
            case RoundEffect.AskToClose: AskToClose(); break;
            case RoundEffect.PassOn or RoundEffect.Decided or RoundEffect.Failed: onEnded(this, effect); break;
            default: throw new NotSupportedException($"{effect} is not an effect of a round");
        }
    }

    private void AskToClose()
    {
        var close = call with { Request = new AdoptRequest(0, call.Request.Key, VersionSet.Empty, TimeoutMs: 0) };
        var others = electorate().Route(context.View).Remove(context.View.Self);
        context.Asks.Await(close, Relay.StartAsync(context, close, others), (_, _) => { });
    }
}
