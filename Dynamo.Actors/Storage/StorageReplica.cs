using System.Collections.Immutable;
using Akka.Actor;
using Dynamo.Actors.Membership;
using Dynamo.Actors.Telemetry;
using Dynamo.Core.Buckets;
using Dynamo.Core.Gossip;
using Dynamo.Core.Listing;
using Dynamo.Core.Membership;
using Dynamo.Core.Replicas;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Protocol;
using Dynamo.Remoting;

namespace Dynamo.Actors.Storage;

/// <summary>
/// The node's copy of its partitions. Answers batches of reads at once if the records are in memory, and batches of
/// writes when the engine has made them as durable as configured. All that may wait for the disk is left to a
/// <see cref="ReplicaReader"/>, so that this actor can share a thread with those that ask it.
/// <see cref="StoreAdmission"/> decides which requests it refuses. Before that, the <see cref="StoreFence"/> drops those
/// from a store of another history, and afterwards the commit may still fail.
/// </summary>
internal sealed class StorageReplica : UntypedActor
{
    // Waiting messages from which the replica is behind. Below that, waking a reader costs more than the reads.
    private const int MaxBacklog = 8;

    private readonly IStorageEngine _engine;
    private readonly NodeId _self;
    private readonly RepairLog _repairs = new();
    private readonly StoreReports _reports = new(Context.Parent);
    private readonly RecordReads _reads;
    private readonly ExpiryClock _clock = new(Context.System.Scheduler);
    private readonly PageReader _pages;
    private readonly Acceptor _acceptor;
    private readonly IActorRef _scanner;
    private readonly IActorRef[] _readers;
    private readonly FencedPeers _refusedPeers = new();
    private readonly StoreFence _fence = StoreFence.Of(Context.System);
    private readonly CurrentMode _mode = CurrentMode.Of(Context.System);
    private readonly TimeSpan? _requestTimeout;
    private readonly bool _sharesCachedReads;
    private int _lastReader;

    public StorageReplica(
        NodeId self, IStorageEngine engine, IActorRef[] readers, IActorRef scanner, int answerBytes, TimeSpan? requestTimeout,
        bool sharesCachedReads)
    {
        _acceptor = new Acceptor(self, engine, Self, answerBytes, requestTimeout ?? Timeout.InfiniteTimeSpan);
        _sharesCachedReads = sharesCachedReads;
        _requestTimeout = requestTimeout;
        _self = self;
        _engine = engine;
        (_readers, _scanner) = (readers, scanner);
        _reads = new RecordReads(self, engine, answerBytes);
        _pages = new PageReader(engine, _clock, mayWait: false);
    }

    private ClusterState State => _acceptor.View.State;

    private StoreAdmission Admission => new(
        _mode.Value.IsHandingOff, IsSenderFenced: _refusedPeers.Has(Sender), _engine.Space.Room, _requestTimeout);

    private static TimeSpan Now => Context.System.Scheduler.MonotonicClock;

    // Responses to reads say that the store has failed or is full.
    private bool TellsRefusal => (_engine.Failure ?? _engine.Space.Refusal) is not null;

    /// <param name="readers"><see cref="ReplicaReader"/>s that take turns with the reads of gets.</param>
    /// <param name="scanner">A <see cref="ReplicaReader"/> for all other reads, so that no scan delays a get.</param>
    /// <param name="answerBytes">Limit on one answer, in which at least one set is whole if any is asked for; the rest are answered by digest and must be requested again.</param>
    /// <param name="sharesCachedReads">While the replica is behind, the readers serve cached records too.</param>
    public static Props Props(
        NodeId self, IStorageEngine engine, IActorRef[] readers, IActorRef scanner, int answerBytes = RecordReads.UsualBytes,
        TimeSpan? requestTimeout = null, bool sharesCachedReads = false) =>
        Akka.Actor.Props.Create(() =>
            new StorageReplica(self, engine, readers, scanner, answerBytes, requestTimeout, sharesCachedReads));

    protected override void OnReceive(object message)
    {
        // Records must not cross between an old store and another. The sender gets no response, not even a refusal.
        if (message is StoreRequest request && _fence.Blocks(request, Sender)) return;
        switch (message)
        {
            case ReadBatch reads: OnReads(reads); break;
            case PageBatch or ProofBatch: OnPages((StoreRequest)message); break;
            case ItemsRequest items: OnItems(items); break;
            case KeysRequest keys: OnKeys(keys); break;
            case HeldKeysRequest held: OnHeldKeys(held); break;
            case ExplainRequest explain: OnExplain(explain); break;
            case SliceRequest: NextReader().Forward(message); break;
            case KeyStatesRequest or ScanRequest: _scanner.Forward(message); break;

            case WriteBatch writes: OnWrites(writes); break;
            case MintBatch mints: OnMints(mints); break;
            case ReapBatch reaps: OnReaps(reaps); break;
            case StepBatch steps: OnSteps(steps); break;
            case Acceptor.Performed steps: OnDone(_acceptor.Finish(steps)); break;
            case StoreDone done: OnDone(done); break;

            case ViewChanged changed: OnViewChanged(changed); break;
            case BeginHandoff begin: OnBeginHandoff(begin); break;
            case MismatchedPeers peers: _refusedPeers.Use(peers); break;
            case ReportNextStored: _reports.Ask(); break;
            default: Unhandled(message); break;
        }
    }

    // ---- reads

    private void OnReads(ReadBatch reads)
    {
        if (Admission.WhyNotRead(allowsStale: false) is not null)
        {
            Sender.Tell(new ReadAnswers(ImmutableArray.CreateRange(reads.Items, _ => ReadAnswer.Failed)));
            return;
        }
        _engine.NoteReads(reads.Items.Length);
        // On a slow disk, cached reads would wait behind the preloads of others.
        var isBehind = _sharesCachedReads && !_engine.HasSlowReads && Context.MessagesWaiting() >= MaxBacklog;
        var begun = isBehind ? _reads.Begin(reads) : _reads.BeginInMemory(reads);
        if (begun.IsComplete)
        {
            var answers = _reads.ResponseTo(begun);
            Sender.Tell(TellsRefusal ? answers with { RefusesWrites = true } : answers);
            return;
        }
        var (reader, sender, request) = (NextReader(), Sender, TellsRefusal ? new WhileRefusing(begun) : (object)begun);
        if (_engine.HasSlowReads) _engine.StartPreload(begun.KeysLeft(), () => reader.Tell(request, sender));
        else reader.Tell(request, sender);
    }

    // The comparison that follows a refusal has the rules for a store that refuses writes.
    private void OnPages(StoreRequest batch)
    {
        var begun = PageReader.Begin(batch);
        if (Admission.WhyNotRead(allowsStale: false) is not null || TellsRefusal) Sender.Tell(PageReader.Refusal(batch));
        else if (_pages.Continue(begun) is { } response) Sender.Tell(response);
        else (begun.IsOfListings ? _scanner : NextReader()).Forward(begun);
    }

    private void OnItems(ItemsRequest items)
    {
        if (Admission.WhyNotRead(items.AllowsStale) is { } refusal)
        {
            RefuseListing(refusal);
            return;
        }
        _engine.NoteReads(Math.Min(items.Max, PageMerge.MaxKeys));
        NextReader().Forward(TellsRefusal ? new WhileRefusing(items) : items);
    }

    private void OnKeys(KeysRequest keys)
    {
        if (Admission.WhyNotRead(keys.AllowsStale) is { } refusal) RefuseListing(refusal);
        else _scanner.Forward(TellsRefusal ? new WhileRefusing(keys) : keys);
    }

    private void RefuseListing(StoreRefusal refusal) => Sender.Tell(new AdminRefused(InWords(refusal, $"node {_self}")));

    // The sync follows all writes that this actor has taken.
    private void OnHeldKeys(HeldKeysRequest request) =>
        _engine.SyncAsync().PipeTo(_scanner, Sender, () => request, _ => request);

    private void OnExplain(ExplainRequest request) =>
        _scanner.Forward(new ExplainHere(request.Key, _repairs.LastOf(request.Key, Now)));

    private IActorRef NextReader() => _readers[_lastReader = (_lastReader + 1) % _readers.Length];

    // ---- writes

    private void OnWrites(WriteBatch writes)
    {
        var admission = Admission;
        var isAntiEntropy = writes.Items.All(item => item.Cause == WriteCause.AntiEntropy);
        if (admission.WhyNotBatch(isAntiEntropy) is not null) Sender.Tell(AllRefused(writes.Count));
        else if (admission.IsDiskFull || State.HasBypass(writes, Sender)) WriteAdmitted(writes, admission);
        else WriteAll(writes);
    }

    private void WriteAll(WriteBatch writes)
    {
        Note(writes);
        Write(
            StoreBatches.Merges(writes), OutcomesOf(writes), _ => AllRefused(writes.Count), BatchSpans.Begin(writes, _self));
    }

    // Judges item by item, so that refused values do not fail the other writes in their batch.
    private void WriteAdmitted(WriteBatch writes, StoreAdmission admission)
    {
        var places = Enumerable.Range(0, writes.Count).Where(i => IsAdmitted(writes.Items[i])).ToArray();
        var taken = writes with { Items = [.. places.Select(i => writes.Items[i])] };
        var outcomesOf = OutcomesOf(taken);
        var refused = AllRefused(writes.Count);
        Note(taken);
        if (places.Length == 0) Sender.Tell(refused);
        else Write(StoreBatches.Merges(taken), applied => Spread(outcomesOf(applied)), _ => refused);

        bool IsAdmitted(WriteItem item) =>
            admission.WhyNotWrite(ContentOf(item), State.IsBypass(item, writes, Sender)) is null;

        // Moves each outcome to its item's place in the whole batch.
        WriteAnswers Spread(WriteAnswers stored)
        {
            var outcomes = refused.Outcomes.ToArray();
            for (var i = 0; i < places.Length; i++) outcomes[places[i]] = stored.Outcomes[i];
            var kept = stored.Kept.Select(write => write with { Item = places[write.Item] });
            return stored with { Outcomes = [.. outcomes], Kept = [.. kept] };
        }
    }

    private static WriteContent ContentOf(WriteItem item)
    {
        if (item.Set.IsDeleted) return WriteContent.Tombstones;
        return item.Cause is WriteCause.Put or WriteCause.Link ? WriteContent.NewValue : WriteContent.CopiedValue;
    }

    // A gap may close or open during the commit. Only a sender that stamps its requests can read the flag.
    private Func<ImmutableArray<Applied>, WriteAnswers> OutcomesOf(WriteBatch writes)
    {
        var before = _engine.Gaps;
        return applied =>
        {
            var answers = StoreBatches.Outcomes(_engine, writes, applied);
            if (writes.Stamp is null) return answers;
            var isIncomplete = MayLackStamps(writes, before) || MayLackStamps(writes, _engine.Gaps);
            return isIncomplete ? answers with { IsIncomplete = true } : answers;
        };
    }

    private static bool MayLackStamps(WriteBatch writes, StoreGaps gaps)
    {
        foreach (ref readonly var item in gaps.IsEmpty ? [] : writes.Items.AsSpan())
            if (item.Conflicts == ConflictMode.LastWriteWins && !Completeness.Counts(gaps, item.Key.Token)) return true;
        return false;
    }

    // Almost all are puts, which are counted together.
    private void Note(WriteBatch writes)
    {
        var puts = writes.Items.Length;
        foreach (ref readonly var item in writes.Items.AsSpan())
        {
            if (item.Cause == WriteCause.Put) continue;
            puts--;
            NodeMetrics.Writes.Add(item.Cause);
            if (item.Cause != WriteCause.Link) _repairs.Note(item.Key, item.Cause, Now);
        }
        NodeMetrics.Writes.Add(WriteCause.Put, puts);
    }

    private void OnMints(MintBatch mints)
    {
        if (Admission.WhyNotMint(_engine.CommitDelay) is { } refusal)
        {
            Sender.Tell(new Status.Failure(new StoreException(InWords(refusal, "the node"))));
            return;
        }
        Write(
            State.GuardedMints(mints), applied => new Minted(applied, _engine.IsSynced), e => new Status.Failure(e),
            BatchSpans.Begin(mints, _self),
            mints.Notify is { } actor ? applied => actor.Tell(new DotsAssigned(mints, applied), ActorRefs.NoSender) : null);
    }

    private void OnReaps(ReapBatch reaps)
    {
        ImmutableArray<Mutation> drops = [.. reaps.Items.Select(item => new DropIf(new RecordKey(item.Key), item.Set))];
        Write(drops, applied => StoreBatches.Outcomes(_engine, applied.Length), _ => AllRefused(drops.Length));
    }

    private void OnSteps(StepBatch steps)
    {
        var isCoordinatedHere = steps.Notify is not null;
        var timeLeft = isCoordinatedHere ? steps.Deadline - Now : null;
        if (Admission.WhyNotSteps(_engine.CommitDelay, timeLeft) is not null) Sender.Tell(Votes.Abstaining(steps));
        else _acceptor.Begin(steps, Sender, _reads, NextReader);
    }

    private void Write(
        ImmutableArray<Mutation> mutations, Func<ImmutableArray<Applied>, object> reply, Func<Exception, object> refusal,
        BatchSpans? spans = null, Action<ImmutableArray<Applied>>? named = null) =>
        StoreBatches.Run(_engine, mutations, reply, refusal, Self, Sender, spans, named);

    private void OnDone(StoreDone done)
    {
        if (!done.Mutations.IsEmpty) _reports.Note(done);
        done.ReplyTo.Tell(done.Reply);
    }

    // ---- the node's state

    private void OnViewChanged(ViewChanged changed)
    {
        _refusedPeers.Use(changed.View.State);
        _acceptor.View = changed.View;
        _clock.Use(changed);
    }

    // The mode has changed already, so the store has every write that this actor will take, except anti-entropy's.
    private void OnBeginHandoff(BeginHandoff begin) =>
        _engine.WriteAsync([]).PipeTo(Sender, Self, _ => begin, e => new AdminRefused(e.GetBaseException().Message));

    // ---- refusals

    private static WriteAnswers AllRefused(int count) => StoreBatches.All(count, WriteOutcome.Refused);

    // Only the responses to listings and mints carry a reason.
    private static string InWords(StoreRefusal refusal, string node) => refusal switch
    {
        StoreRefusal.HandingOff => $"{node} is stopping",
        StoreRefusal.HungDisk => "a commit takes longer than dynamo.request.timeout",
        _ => $"{node} refuses the request: {refusal}",
    };
}
