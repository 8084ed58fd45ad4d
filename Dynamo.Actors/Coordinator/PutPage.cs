using Akka.Actor;
using Dynamo.Actors.Storage;
using Dynamo.Core.Buckets;
using Dynamo.Core.Requests;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Core.Versioning;
using Dynamo.Protocol;

namespace Dynamo.Actors.Coordinator;

/// <summary>
/// The puts and deletes of a page. Each gets its own dot, but they share one <see cref="PutCoordination"/>, because a
/// partition's keys have the same participants. A participant acknowledges the page once it has stored every item.
/// </summary>
internal sealed class PutPage : QuorumWrite
{
    private readonly PutPageRequest _page;

    // By item. Null: it is left to a single write, which names its fault.
    private readonly Write?[] _writes;

    // By item: its set in the own store. Null: that store has not taken it.
    private readonly VersionSet?[] _stored;
    private Outcome.Stored? _quorum;
    private int _healthyWrites;
    private bool _hasFailure;
    private bool _isAnswered;

    private PutPage(RequestContext context, ClientCall call, BucketOptions bucket)
        : base(context, call, bucket, CausalContext.Empty)
    {
        _page = (PutPageRequest)call.Request;
        _writes = [.. _page.Items.Select((_, index) => TryWriteOf(index, bucket))];
        _stored = new VersionSet?[_page.Items.Length];
    }

    public static void Start(RequestContext context, ClientCall call)
    {
        var (request, view) = ((PutPageRequest)call.Request, context.View);
        var bucket = context.OptionsOf(request.Key.Bucket);
        var page = new PutPage(context, call, bucket);
        var isPlain = PageRules.AllowsWrites(view.State, request.Key.Bucket, bucket) && page.IsInOnePartition();
        if (!isPlain || page.Coordination.Participants[0].Node != view.Self || page._writes.All(write => write is null))
        {
            // Single writes are relayed, or refused with their reason.
            context.Admission.RecentWrites.Refused(request.WriteId, request.Id);
            context.Replies.Add(call, new PutPageReply(request.Id, []));
            return;
        }
        page.Coordination.Begun(isForwarded: true, isConditional: false, view, page.Effects);
        page.Begin();
    }

    public override void PlanChanged()
    {
        // After a split, the first key no longer stands for the others.
        if (!IsInOnePartition()) Coordination.TimePassed(Call.Deadline, Effects);
        base.PlanChanged();
    }

    protected override void Run(Effect effect)
    {
        switch (effect)
        {
            case Effect.Mint: Mint(); break;
            case Effect.Store store: Replicate(store.Place); break;
            case Effect.KeepHint keep: Send(Context.View.Self, keep.Node, handle: null); break;
            case Effect.WarnOfSiblings warning: Warn(warning.Siblings, warning.Limit); break;
            default: throw new NotSupportedException($"{effect} is not an effect of a page");
        }
    }

    protected override void Decided(Outcome outcome)
    {
        NoteOutcome(outcome);
        _quorum = outcome as Outcome.Stored;
        if (outcome is Outcome.TooLarge) Reply(outcome, new PutPageReply(_page.Id, []));
        else if (_quorum is null) Reply(outcome);
        else ReplyIfReplicated();
    }

    protected override void AddToTop(Outcome outcome)
    {
        foreach (var (item, set) in _page.Items.Zip(_stored))
            if (set is not null) Context.AddToTop(item.Key, item.Value.Length, set.ValueBytes, set.Siblings.Length);
    }

    private bool IsInOnePartition()
    {
        var ring = Context.View.Ring;
        var partition = ring.PartitionOf(Key.Token);
        return _page.Items.All(item => ring.PartitionOf(item.Key.Token) == partition);
    }

    // The items may be spread over several commits, so the others get them only once all have ended.
    private void Mint()
    {
        var (bucket, hintFor) = (Bucket, Coordination.Participants[0].FallbackFor);
        var commits = new PageCommits();
        Action<Applied> onAssigned = OnAssigned;
        for (var i = 0; i < _page.Items.Length; i++)
        {
            if (_writes[i] is not { } write) continue;
            var (index, key) = (i, _page.Items[i].Key);
            var mint = new Mint(new RecordKey(key, hintFor), write, ConflictMode.Siblings, Context.Settings.Limits.RecordBytes)
            {
                Deadline = Call.Deadline,
            };
            if (!Context.Replicas.TryMint(new(mint), onAssigned, (applied, isSynced, e) => OnCommitted(index, applied, isSynced, e)))
                break;
            commits.Begun();
            Context.LastWrites.Wrote(key, Context.Now);
        }
        if (commits.IsOpen) Context.Admission.RecentWrites.Begun(_page.WriteId);
        else Coordination.NoRoomToMint(Effects);

        void OnAssigned(Applied applied) => Coordination.Named(applied, maySpread: false, bucket, Effects);

        void OnCommitted(int index, Applied? applied, bool isSynced, Exception? failure)
        {
            if (applied is { Minted: not null }) _stored[index] = applied.Versions;
            var mayHaveCommitted = failure?.GetBaseException() is StoreException { MayHaveCommitted: true };
            if (applied is not null) commits.Ended(applied, isSynced);
            else commits.Failed(failure!.Message, failure is AskTimeoutException, mayHaveCommitted);
            if (commits.IsOpen || !Resume(span: null, isFailed: false)) return;
            FailIfOverdue();
            commits.Report(Coordination, Bucket, Effects);
            RunEffects();
        }
    }

    private Write? TryWriteOf(int index, BucketOptions bucket)
    {
        var item = _page.Items[index];
        if (item.Bytes > PutPageRequest.MaxItemBytes) return null;
        if (item.TtlMs is { } ttl && BucketOptions.ValidateTtl(ttl) is not null) return null;
        try
        {
            return WriteOf(Context, item, _page.WriteId + (ulong)index, bucket);
        }
        catch (BadContextException)
        {
            return null;
        }
    }

    private void Replicate(int place)
    {
        var to = Coordination.Participants[place];
        var isHealthy = Context.View.IsHealthy(to.Node);
        var (open, isRefused, isSynced, wasLate) = (0, false, true, false);
        (open, isRefused) = Send(to.Node, to.FallbackFor, OnWritten);
        if (open == 0)
        {
            _hasFailure = true;
            Coordination.NoRoom(place, Context.Now, Context.View, Effects);
            return;
        }
        if (isHealthy) _healthyWrites++;

        void OnWritten(WriteOutcome outcome, KeptWrite? kept, bool isLate, bool isIncomplete)
        {
            isRefused |= outcome == WriteOutcome.Refused;
            isSynced &= outcome == WriteOutcome.Synced;
            wasLate |= isLate;
            if (--open == 0) OnReplicated(place, isRefused, isSynced, wasLate, isHealthy);
        }
    }

    private void OnReplicated(int place, bool isRefused, bool isSynced, bool isLate, bool isHealthy)
    {
        if (isHealthy) _healthyWrites--;
        _hasFailure |= isRefused;
        if (Resume(span: null, isRefused))
        {
            FailIfOverdue();
            if (isRefused) Coordination.Failed(place, isLate, Context.Now, Context.View, Effects);
            else Coordination.StoredAt(place, isSynced, Effects);
            RunEffects();
        }
        ReplyIfReplicated();
    }

    /// <returns>The number of items that were queued, and whether the queue had no room for some.</returns>
    private (int Queued, bool IsFull) Send(NodeId node, NodeId? hintFor, Replicas.WriteHandler? handle)
    {
        var queued = 0;
        for (var i = 0; i < _stored.Length; i++)
        {
            if (_stored[i] is not { } set) continue;
            var item = new WriteItem(_page.Items[i].Key, set, hintFor, ConflictMode.Siblings, WriteCause.Put);
            if (!Context.Replicas.TryWrite(node, item, handle, isAwaited: true)) return (queued, true);
            queued++;
        }
        return (queued, false);
    }

    // The slowest healthy replica sets the client's pace. Otherwise its queue would overflow, and leave the rest of a load
    // to anti-entropy.
    private void ReplyIfReplicated()
    {
        if (_isAnswered || _quorum is null || (_healthyWrites > 0 && !_hasFailure)) return;
        _isAnswered = true;
        Reply(_quorum, new PutPageReply(_page.Id, [.. _stored.Select(set => set is not null)]));
    }
}
