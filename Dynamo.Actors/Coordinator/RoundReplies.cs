using Dynamo.Core.Linearizable;
using Dynamo.Core.Requests;
using Dynamo.Core.Versioning;
using Dynamo.Protocol;

namespace Dynamo.Actors.Coordinator;

/// <summary>Turns the results of rounds into replies, and counts them.</summary>
internal sealed class RoundReplies(RequestContext context)
{
    /// <param name="majority">The votes that a write has needed.</param>
    public void Reply(ClientCall call, RoundEffect.Decided decided, int majority)
    {
        var (request, state) = (call.Request, decided.State);
        var sealedContext = state.IsEmpty ? [] : context.Tokens.Seal(state.Clock, request.Key);
        var bytes = (request as PutRequest)?.Value.Length ?? state.ValueBytes;
        context.AddToTop(request.Key, bytes, state.ValueBytes, state.Siblings.Length);
        if (decided.Refusal is { } refusal)
        {
            var failed = new Outcome.ConditionFailed(refusal, state);
            Send(call, failed, context.Replies.FailureOf(request.Id, failed, sealedContext));
            return;
        }
        var found = new Outcome.Found(state, decided.Voters.Length);
        Send(call, found, request switch
        {
            PutRequest put => ReceiptOf(put, decided, majority, sealedContext),
            GetRequest { IsContextOnly: false } get => ValueOf(get, found, sealedContext),
            _ => new GetReply(request.Id, [], sealedContext, found.Answered),
        });
    }

    // The round has judged the expiry. A later reading of the clock must not hide a value without a tombstone.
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

    private PutReply ReceiptOf(PutRequest put, RoundEffect.Decided decided, int majority, byte[] sealedContext)
    {
        var took = decided.Voters.Select(node => new ReceiptLine(node, FallbackFor: null, Synced: true));
        var isConditional = put.Terms is { Condition: not PutCondition.None };
        return new PutReply(put.Id, sealedContext, majority, [.. took])
        {
            Check = isConditional ? new(context.View.Self, IsFirst: true, decided.Voters.Length) : null,
        };
    }

    public void Reply(ClientCall call, RoundEffect.Failed failed)
    {
        var isWrite = call.Request is PutRequest;
        var reason = !isWrite ? failed.Reason
            : failed.MayBeWritten ? failed.Reason + Replies.MayTakeEffect
            : $"{UnwrittenTexts.NotChecked}: {failed.Reason}";
        var notMet = new Outcome.NotMet(reason, failed.Needed, failed.Had);
        var reply = context.Replies.FailureOf(call.Request.Id, notMet);
        Send(call, notMet, reply with { IsBeforeWrite = isWrite && !failed.MayBeWritten });
    }

    private void Send(ClientCall call, Outcome outcome, ClientReply reply)
    {
        if (call.Request is not AdoptRequest)
            context.Node.Meter.Answered(call.Request, outcome, context.Now - call.ArrivedAt);
        context.Replies.Add(call, reply);
    }
}
