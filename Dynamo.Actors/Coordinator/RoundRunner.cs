using Akka.Actor;
using Akka.Util;
using Dynamo.Core.Buckets;
using Dynamo.Core.Linearizable;
using Dynamo.Core.Requests;
using Dynamo.Core.Versioning;
using Dynamo.Protocol;

namespace Dynamo.Actors.Coordinator;

/// <summary>Executes the effects of one <see cref="Round"/>, feeds the votes back, and replies to the client.</summary>
/// <param name="electorate">The key's electorate in the current view.</param>
/// <param name="onPaused">Must call <see cref="TimePassed"/> within a few milliseconds.</param>
/// <param name="onEnded">Gets true if the request has no reply yet, and must go to another coordinator.</param>
internal sealed class RoundRunner(
    RequestContext context, ClientCall call, Round round, Func<Electorate> electorate, Action<RoundRunner> onPaused,
    Action<RoundRunner, bool> onEnded)
{
    private readonly List<RoundEffect> _effects = [];
    private bool _isListedAsPaused;

    public ClientCall Call => call;

    private RoundMoment Moment =>
        new(context.View, electorate(), context.Now, context.Clock.NowMs, ThreadLocalRandom.Current.NextDouble());

    public void Begin()
    {
        round.Begin(Moment, _effects);
        RunEffects();
    }

    public void TimePassed()
    {
        _isListedAsPaused = false;
        round.TimePassed(Moment, _effects);
        RunEffects();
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
                if (!context.Replicas.TryAskVote(ask.Node, ask.Request, vote => OnVote(ask, vote)))
                    round.Voted(ask.Serial, ask.Node, Vote.Abstention, Moment, _effects);
                break;
            case RoundEffect.Repair repair:
                context.Replicas.TryWrite(
                    repair.Node, new WriteItem(key, repair.Set, null, ConflictMode.Siblings, WriteCause.ReadRepair));
                break;
            case RoundEffect.AskToClose: AskToClose(); break;
            case RoundEffect.PassOn: onEnded(this, true); break;
            case RoundEffect.Decided decided: Reply(decided); break;
            case RoundEffect.Failed failed: Reply(failed); break;
            default: throw new NotSupportedException($"{effect} is not an effect of a round");
        }
    }

    private void OnVote(RoundEffect.Ask ask, Vote vote)
    {
        if (round.IsOver) return;
        round.Voted(ask.Serial, ask.Node, vote, Moment, _effects);
        RunEffects();
    }

    private void AskToClose()
    {
        var close = call with { Request = new AdoptRequest(0, call.Request.Key, VersionSet.Empty, TimeoutMs: 0) };
        var others = electorate().Route(context.View).Remove(context.View.Self);
        context.Asks.Await(close, Relay.StartAsync(context, close, others), (_, _) => { });
    }

    private void Reply(RoundEffect.Decided decided)
    {
        var (request, state) = (call.Request, decided.State);
        var sealedContext = state.IsEmpty ? [] : context.Tokens.Seal(state.Clock, request.Key);
        context.AddToTop(
            request.Key, (request as PutRequest)?.Value.Length ?? state.ValueBytes, state.ValueBytes, state.Siblings.Length);
        if (decided.Refusal is { } refusal)
        {
            var failed = new Outcome.ConditionFailed(refusal, state);
            End(failed, context.Replies.FailureOf(request.Id, failed, sealedContext));
            return;
        }
        var found = new Outcome.Found(state, decided.Voters.Length);
        End(found, request switch
        {
            PutRequest put => ReceiptOf(put, decided, sealedContext),
            GetRequest { IsContextOnly: false } get => ValueOf(get, found, sealedContext),
            _ => new GetReply(request.Id, [], sealedContext, found.Answered),
        });
    }

    // The round has judged the expiry. A later reading of the clock must not hide a value that has no tombstone yet.
    private GetReply ValueOf(GetRequest get, Outcome.Found found, byte[] sealedContext)
    {
        var expiries = found.Merged.Siblings.Where(sibling => sibling.ExpiresMs != 0)
            .Select(sibling => sibling.ExpiresMs - 1);
        var nowMs = expiries.Append(context.Clock.NowMs).Min();
        return new GetReply(get.Id, found.Values(nowMs), sealedContext, found.Answered)
        {
            Data = found.Data(nowMs),
            Metadata = get.WantsMetadata ? ReadMetadata.Of(found.Merged, nowMs) : null,
            IsSettled = get.Quorum.Settles,
        };
    }

    private PutReply ReceiptOf(PutRequest put, RoundEffect.Decided decided, byte[] sealedContext)
    {
        var took = decided.Voters.Select(node => new ReceiptLine(node, FallbackFor: null, Synced: true));
        var isConditional = put.Terms is { Condition: not PutCondition.None };
        return new PutReply(put.Id, sealedContext, electorate().Majority, [.. took])
        {
            Check = isConditional ? new ConditionCheck(context.View.Self, IsFirst: true, decided.Voters.Length) : null,
        };
    }

    private void Reply(RoundEffect.Failed failed)
    {
        var isWrite = call.Request is PutRequest;
        var reason = !isWrite ? failed.Reason
            : failed.MayBeWritten ? failed.Reason + Replies.MayTakeEffect
            : $"{LegacyTexts.NotChecked}: {failed.Reason}";
        var notMet = new Outcome.NotMet(reason, failed.Needed, failed.Had);
        var reply = context.Replies.FailureOf(call.Request.Id, notMet);
        End(notMet, reply with { IsBeforeWrite = isWrite && !failed.MayBeWritten });
    }

    private void End(Outcome outcome, ClientReply reply)
    {
        if (call.Request is not AdoptRequest)
            context.Node.Meter.Answered(call.Request, outcome, context.Now - call.ArrivedAt);
        onEnded(this, false);
        context.Replies.Add(call, reply);
    }
}
