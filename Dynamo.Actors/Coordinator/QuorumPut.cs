using Akka.Actor;
using Akka.Event;
using Dynamo.Actors.Storage;
using Dynamo.Actors.Telemetry;
using Dynamo.Core.Buckets;
using Dynamo.Core.Calls;
using Dynamo.Core.DataTypes;
using Dynamo.Core.Replicas;
using Dynamo.Core.Requests;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Core.Versioning;
using Dynamo.Protocol;

namespace Dynamo.Actors.Coordinator;

/// <summary>
/// A put or delete: the local store assigns the dot, the rest of the preference list merges the result, and the client
/// gets its reply at W acknowledgements. A fallback replaces each replica that fails, and keeps a hint.
/// </summary>
internal sealed class QuorumPut : QuorumWrite
{
    private readonly PutRequest _put;
    private readonly Write _write;
    private readonly ConflictMode _conflicts;
    private readonly Steering? _steering;
    private Withdrawal? _withdrawal;
    private VersionSet _observed = VersionSet.Empty;
    private ConditionCheck? _check;

    private QuorumPut(RequestContext context, ClientCall call, BucketOptions bucket, Write write)
        : base(context, call, bucket, write.Context)
    {
        (_put, _write, _steering) = ((PutRequest)call.Request, write, call.Request.SteeringIn(bucket));
        // The bucket may have become last-write-wins since admission, and an update must never be restamped.
        _conflicts = _put.Terms?.Operation is null ? bucket.Conflicts : ConflictMode.Siblings;
    }

    /// <summary>The local store has not applied the write yet, and another replica could take it.</summary>
    public bool IsQueued => _withdrawal is { IsOpen: true } && !Coordination.IsReplied;

    private bool IsConditional => _put.Terms is { Condition: not PutCondition.None };

    /// <summary>Starts the put, or the read that a conditional put or a data type update needs first.</summary>
    public static void Start(RequestContext context, ClientCall call)
    {
        var (request, view) = ((PutRequest)call.Request, context.View);
        var bucket = context.OptionsOf(request.Key.Bucket);
        var put = new QuorumPut(context, call, bucket, WriteOf(context, request, bucket));
        var read = request.Terms?.Operation is null || put.Coordination.Participants[0].Node != view.Self ? null
            : GetCoordination.BeforeUpdate(
                request.Key, request.Quorum.Over(bucket.Quorum), call.Deadline, view,
                isComplete: Completeness.Counts(context.Node.Gaps(), request.Key.Token));
        var checksHere = put.IsConditional && (request.IsForwarded || put.Coordination.First == view.Self);
        if (checksHere || read is not null) QuorumGet.Start(context, call, read);
        else if (context.Admission.HeavyKeys.IsBusy(request.Key)) context.Admission.WaitForKey(call);
        else put.Begin(mayRelay: !request.IsForwarded);
    }

    /// <param name="first">The first node of the read's preference list.</param>
    /// <returns>Null, unless the put's condition does not hold.</returns>
    public static Outcome? StartAfterRead(RequestContext context, ClientCall call, Outcome.Found found, NodeId first)
    {
        var (request, self) = ((PutRequest)call.Request, context.View.Self);
        var (condition, bucket) = (request.Terms!.Condition, context.OptionsOf(request.Key.Bucket));
        var write = WriteOf(context, request, bucket);
        var nowMs = context.Clock.NowMs;
        var reason = found.IsSurelyAbsent
            ? condition.WhyNotOnAbsentKey(found.Merged, write) : condition.WhyNot(found.Merged, write, nowMs);
        if (reason is not null) return new Outcome.ConditionFailed(reason, found.Merged);
        try
        {
            if (condition != PutCondition.None)
            {
                var replacing = condition.Extend(write, found.Merged).Replacing(found.Merged, nowMs);
                var put = new QuorumPut(context, call, bucket, replacing) { _observed = found.Merged };
                put._check = new ConditionCheck(self, first == self, found.Answered);
                put.Begin(mayRelay: false);
            }
            // A duplicate of an update may have been admitted during the read.
            else if (!context.Admission.IsDuplicate(request))
            {
                new QuorumPut(context, call, bucket, write) { _observed = found.Merged }.Begin(!request.IsForwarded);
            }
        }
        catch (BadQuorumException e)
        {
            // The bucket or the ring changed during the read.
            context.Admission.Reject(call, e);
        }
        return null;
    }

    /// <summary>Takes the write out of the local store's queue and relays it, if that store lags.</summary>
    public bool TryWithdraw()
    {
        if (Detour() is not { } node || !_withdrawal!.TryWithdraw()) return false;
        Context.Admission.RecentWrites.NotStored(_put.WriteId, _put.Id);
        Take(node);
        RunEffects();
        return true;
    }

    private NodeId? Detour() =>
        _steering is { } steering ? Coordination.Detour(steering, Context.Stores.Lags, Context.Now, Context.View) : null;

    private void Take(NodeId detour)
    {
        NodeMetrics.Detours.Add(1);
        Coordination.PassOn(detour, Effects);
        Context.Stores.Probe(Key);
    }

    public static Write WriteOf(RequestContext context, PutRequest put, BucketOptions bucket)
    {
        var plain = new PageItem(put.Key, put.Context, put.Value, put.IsDelete) { TtlMs = put.Terms?.TtlMs, Content = put.Content };
        var write = WriteOf(context, plain, put.WriteId, bucket);
        return put.Terms is { ExpiryInForce: not ExpiryRule.Set and var expiry } ? write with { Expiry = expiry } : write;
    }

    private void Begin(bool mayRelay)
    {
        if (Detour() is { } node) Take(node);
        else Coordination.Begun(isForwarded: !mayRelay, IsConditional, Context.View, Effects);
        Begin();
    }

    protected override void Run(Effect effect)
    {
        switch (effect)
        {
            case Effect.Mint: Mint(again: null); break;
            case Effect.Store store: Replicate(store.Place); break;
            case Effect.Restamp restamp: Mint(restamp.Again); break;
            case Effect.KeepHint keep: Context.Replicas.TryWrite(Context.View.Self, Item(keep.Node)); break;
            case Effect.PassOn pass:
                Context.Admission.RecentWrites.PassedOn(_put.WriteId, _put.Id);
                var relayed = Relay.StartAsync(Context, Call, pass.Node, Coordination.Replicas);
                Context.Stores.Time(pass.Node, relayed);
                Context.Delegate(Call, relayed, reply => reply!, mayDefer: false);
                break;
            case Effect.WarnOfSiblings warning: Warn(warning.Siblings, warning.Limit); break;
            default: throw new NotSupportedException($"{effect} is not an effect of a put");
        }
    }

    private void Mint(StampAgain? again)
    {
        var (limits, (span, trace)) = (Context.Settings.Limits, TraceAsk("mint", 0));
        var terms = _put.Terms is not { } asked ? null : new MintTerms(
            Context.Clock.NowMs, asked.Condition, asked.Operation, limits.Requests.MaxValueBytes, asked.IsAgain)
        { Observed = _observed, RemovesData = asked.RemovesData, MaxMergedBytes = Context.MaxSiblingBytes };
        var key = new RecordKey(Key, Coordination.Participants[0].FallbackFor);
        _withdrawal = _steering is not null && again is null ? new Withdrawal() : null;
        var mint = new Mint(key, _write, _conflicts, limits.RecordBytes, again, terms)
        {
            Withdrawal = _withdrawal,
            Deadline = Call.Deadline,
        };
        var item = new MintItem(mint) { Trace = trace };
        if (_withdrawal is not null) Context.QueuedPuts.Add(this);
        Hold(_write.Value.Length);
        CheckOwnGaps();
        Context.LastWrites.Wrote(Key, Context.Now);
        if (Context.Replicas.TryMint(item, OnAssigned, OnCommitted)) Context.Admission.RecentWrites.Begun(_put.WriteId);
        else Coordination.NoRoomToMint(Effects);

        // Replication starts here, so that all replicas fsync at the same time.
        void OnAssigned(Applied applied)
        {
            if (!Resume(span: null, isFailed: false)) return;
            NoteEarlierAttempt(applied);
            Hold(applied.Versions.ValueBytes);
            Coordination.Named(applied, item.MaySpreadEarly, Bucket, Effects);
            RunEffects();
        }

        void OnCommitted(Applied? applied, bool isSynced, Exception? failure)
        {
            if (!Resume(span, applied is null)) return;
            if (applied is not null) FailIfOverdue();
            CheckOwnGaps();
            NoteEarlierAttempt(applied);
            var mayHaveCommitted = failure?.GetBaseException() is StoreException { MayHaveCommitted: true };
            if (applied is not null) Coordination.Minted(applied, isSynced, Bucket, Effects);
            else Coordination.NotMinted(failure!.Message, failure is AskTimeoutException, Effects, mayHaveCommitted);
            RunEffects();
        }
    }

    // A resent put that finds its earlier attempt skips the check.
    private void NoteEarlierAttempt(Applied? applied)
    {
        if (_check is not null && applied is { WasMintedElsewhere: true }) _check = new(_check.By, IsFirst: false, Answered: 0);
    }

    // Before and after the commit: a gap may close or open meanwhile.
    private void CheckOwnGaps()
    {
        if (_conflicts == ConflictMode.LastWriteWins && !Completeness.Counts(Context.Node.Gaps(), Key.Token))
            Coordination.MetIncompleteReplica(Context.View);
    }

    // Conditional puts and updates never wait for a key, so they must not keep it busy either.
    private void Hold(long bytes)
    {
        if (!IsConditional && _put.Terms?.Operation is null) Context.Admission.HeavyKeys.Hold(Key, Coordination, bytes);
    }

    private void Replicate(int place)
    {
        var (to, (span, trace)) = (Coordination.Participants[place], TraceAsk("write", place));
        if (!Context.Replicas.TryWrite(to.Node, Item(to.FallbackFor, trace), OnWritten, Coordination.IsAwaited(place)))
            Coordination.NoRoom(place, Context.Now, Context.View, Effects);

        void OnWritten(WriteOutcome outcome, KeptWrite? kept, bool isLate, bool isIncomplete)
        {
            if (!Resume(span, outcome == WriteOutcome.Refused)) return;
            FailIfOverdue();
            if (isIncomplete && _conflicts == ConflictMode.LastWriteWins) Coordination.MetIncompleteReplica(Context.View);
            if (outcome == WriteOutcome.Refused) Coordination.Failed(place, isLate, Context.Now, Context.View, Effects);
            else Coordination.StoredAt(place, outcome == WriteOutcome.Synced, Effects, kept?.StampMs, kept is { IsCovered: true });
            RunEffects();
        }
    }

    protected override void Decided(Outcome outcome)
    {
        NoteOutcome(outcome);
        Reply(outcome, outcome is Outcome.Stored stored ? ReplyOf(stored) : null);
    }

    private PutReply ReplyOf(Outcome.Stored stored) =>
        new(_put.Id, Context.Tokens.Seal(Coordination.Seen, Key, Coordination.Unsettled), stored.Needed, stored.Receipt())
        {
            Check = _check,
            Counter = _put.Terms?.Operation is not DataOperation.Add ? null
                : TypedSiblings.Of(Coordination.Stored!, Context.Clock.NowMs).Values
                    .Select(value => value.View).OfType<DataView.Counter>().FirstOrDefault()?.Value ?? 0,
        };

    private WriteItem Item(NodeId? hintFor, TraceParent? trace = null) =>
        new(Key, Coordination.Stored!, hintFor, _conflicts, WriteCause.Put) { Trace = trace };
}
