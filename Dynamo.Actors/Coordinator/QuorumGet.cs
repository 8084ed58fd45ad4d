using Dynamo.Core.Gossip;
using Dynamo.Core.Membership;
using Dynamo.Core.Requests;
using Dynamo.Core.Versioning;
using Dynamo.Protocol;

namespace Dynamo.Actors.Coordinator;

/// <summary>A get: ask R replicas (more if need be), reply at R responses, then repair stale primaries.</summary>
internal sealed class QuorumGet(RequestContext context, ClientCall call, GetCoordination coordination)
    : QuorumRequest(context, call)
{
    public override GetCoordination Coordination { get; } = coordination;

    private bool IsContextOnly => Call.Request is GetRequest { IsContextOnly: true };

    private bool AllowsStale => Call.Request.Stale.Allow(Context.View.State, Key.Bucket);

    /// <param name="call">A get, or a put that has to read first.</param>
    /// <param name="read">Null: read with the request's own quorum.</param>
    public static void Start(RequestContext context, ClientCall call, GetCoordination? read = null)
    {
        var (request, bucket) = (call.Request, context.OptionsOf(call.Request.Key.Bucket));
        read ??= new(
            request.Key, request.Quorum.Over(bucket.Quorum), bucket.Conflicts, call.Deadline, context.View,
            request is GetRequest { IsQueried: true });
        if (request is PutRequest { Terms.Condition: PutCondition.IfContext, IsDelete: false, Context.IsEmpty: false })
            read.ProveAbsence(bucket.Quorum.W, context.View);
        var get = new QuorumGet(context, call, read);
        if (!context.Spares.TakeFullRead(context.Now)) read.ChooseSpares(context.Spares, context.View);
        if (read.HasSpares) context.GetsWithSpares.Enqueue(get);
        if (get.AllowsStale) read.AllowStale(context.View);
        read.Begun(get.Effects);
        get.Begin();
    }

    /// <summary>Asks the spares of the gets that are late.</summary>
    public static void AskOverdueSpares(RequestContext context)
    {
        while (context.GetsWithSpares.TryPeek(out var get))
        {
            if (get.Coordination.HasSpares)
            {
                if (!context.Spares.IsLate(context.Now - get.StartedAt)) return;
                get.Coordination.Overdue(context.Spares, context.Now, get.Effects);
                get.RunEffects();
            }
            context.GetsWithSpares.Dequeue();
        }
    }

    protected override void Run(Effect effect)
    {
        switch (effect)
        {
            case Effect.AskWhole ask: Read(ask.Place); break;
            case Effect.AskDigest ask: Read(ask.Place, digestOnly: true); break;
            case Effect.AskSlices ask: Read(ask.Place, inSlices: true); break;
            // Sets without their values must never be stored. The write that follows reaches the stale replicas.
            case Effect.Repair when IsContextOnly: break;
            case Effect.Repair repair:
                var merged = new WriteItem(Key, Coordination.Merged, null, Bucket.Conflicts, WriteCause.ReadRepair);
                Context.Replicas.TryWrite(Coordination.Participants[repair.Place].Node, merged);
                break;
            default: throw new NotSupportedException($"{effect} is not an effect of a get");
        }
    }

    private void Read(int place, bool digestOnly = false, bool inSlices = false)
    {
        var (from, (span, trace)) = (Coordination.Participants[place], TraceAsk("read", place));
        var item = new ReadItem(Key, from.FallbackFor, digestOnly) { Trace = trace, OmitsValues = IsContextOnly };
        if (inSlices) Context.Replicas.ReadInSlices(from.Node, item, OnRead);
        else if (!Context.Replicas.TryRead(from.Node, item, OnRead, Coordination.IsAwaited(place)))
            Coordination.NoRoom(place, Context.Now, Context.View, Effects);

        void OnRead(ReadAnswer? response, bool isLate, bool refusesWrites)
        {
            var (answer, asked) = (response ?? ReadAnswer.Failed, Coordination.Participants[place]);
            if (answer.IsFailed || refusesWrites) Context.Spares.Avoid(asked.Node, Context.Now);
            if (!Resume(span, answer.IsFailed)) return;
            if (refusesWrites && asked.IsPrimary) Coordination.HeardRefuser(place, Context.View, Effects);
            // Without a response, the primary may be down.
            var hasAbstained = response is { IsFailed: true } && asked.IsPrimary;
            if (Coordination.IsReplied && Context.LastWrites.MayBeSince(Key, StartedAt)) Coordination.Overtaken(Effects);
            else if (hasAbstained) Coordination.Abstained(place, Effects);
            else if (answer.IsFailed) Coordination.Failed(place, isLate, Context.Now, Context.View, Effects);
            else if (answer.Set is { } set) Coordination.AnsweredWhole(place, set, Effects);
            else Coordination.AnsweredDigest(place, answer.Digest, Context.Now, Context.View, Effects);
            RunEffects();
        }
    }

    protected override void Decided(Outcome outcome)
    {
        Context.Spares.Answered(Context.Now - StartedAt);
        switch (Call.Request, outcome)
        {
            case (_, Outcome.NotMet) when !Coordination.Abstainers.IsEmpty && TryDefer(): break;
            case (PutRequest, Outcome.Found found):
                if (QuorumPut.StartAfterRead(Context, Call, found, Coordination.First) is { } failed) Reply(failed);
                break;
            case (PutRequest put, Outcome.NotMet notMet):
                var cause = put.Terms?.Operation is null ? UnwrittenTexts.NotChecked : UnwrittenTexts.NotRead;
                Reply(notMet, Context.Replies.FailureOf(put.Id, notMet) with { Reason = $"{cause}: {notMet.Reason}", IsBeforeWrite = true });
                break;
            case (GetRequest { Quorum.Settles: true, IsContextOnly: false }, Outcome.Found found):
                WriteBackAndReply(found);
                break;
            case (_, Outcome.Found found): Reply(found, ReplyOf(found, Context.Clock.NowMs)); break;
            case (_, Outcome.NotMet notMet) when AllowsStale: ReadStale(notMet); break;
            case (GetRequest { Stale: StaleReads.AsBucket }, Outcome.NotMet notMet):
                Reply(notMet with { Reason = $"{notMet.Reason}; {StaleReadRules.Hint}" });
                break;
            default: Reply(outcome); break;
        }
    }

    // A stopping node is about to end, and a fallback then takes its place.
    private bool TryDefer() => Coordination.Abstainers.Any(node => StopNotices.IsGiven(Context.View.State, node))
        ? Context.Admission.TryDeferToNextSweep(Call)
        : Context.Admission.TryDefer(Call);

    private void WriteBackAndReply(Outcome.Found found)
    {
        var reply = ReplyOf(found, Context.Clock.NowMs);
        Context.Admission.BeginDelegation(Call);
        new WriteBack(Context, Key, Coordination.Merged, Coordination.HoldersOfMerged()).Start(isSettled =>
        {
            Context.Admission.EndDelegation(Call);
            Reply(found, reply with { IsSettled = isSettled });
        });
    }

    private void ReadStale(Outcome.NotMet notMet)
    {
        Context.Admission.BeginDelegation(Call);
        Context.Asks.Await(Call, StaleGet.ReadAsync(Context, Key, Coordination.Replicas, Coordination.Merged), (found, _) =>
        {
            Context.Admission.EndDelegation(Call);
            if (found is null) Reply(notMet);
            else Reply(found, ReplyOf(found, Context.Clock.NowMs) with { MayBeStale = true });
        });
    }

    private byte[] ContextOf(Outcome.Found found) =>
        found.Merged.Committed().IsEmpty ? [] : Context.Tokens.Seal(found.Merged.Clock, Key, Coordination.Unsettled);

    private GetReply ReplyOf(Outcome.Found found, long nowMs) => IsContextOnly
        ? new(Call.Request.Id, [], ContextOf(found), found.Answered)
        : new(Call.Request.Id, found.Values(nowMs), ContextOf(found), found.Answered)
        {
            Data = found.Data(nowMs),
            Metadata = Call.Request is GetRequest { WantsMetadata: true } ? ReadMetadata.Of(found.Merged, nowMs) : null,
        };
}
