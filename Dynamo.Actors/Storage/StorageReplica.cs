using System.Collections.Immutable;
using Akka.Actor;
using Dynamo.Actors.Membership;
using Dynamo.Actors.Telemetry;
using Dynamo.Core.Buckets;
using Dynamo.Core.Listing;
using Dynamo.Core.Membership;
using Dynamo.Core.Replicas;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Protocol;
using Dynamo.Remoting;

namespace Dynamo.Actors.Storage;

/// <summary>
/// The node's copy of its partitions. Answers batches of reads at once if the records are in memory, and batches of writes when the engine has made them as
/// durable as configured. All that may wait for the disk is left to a <see cref="ReplicaReader"/>, so that this actor can share a thread with those that ask it.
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
    private readonly Acceptor _acceptor;
    private readonly IActorRef _scanner;
    private readonly IActorRef[] _readers;
    private readonly FencedPeers _fenced = new();
    private readonly StoreFence _fence = StoreFence.Of(Context.System);
    private readonly CurrentMode _mode = CurrentMode.Of(Context.System);
    private readonly TimeSpan? _requestTimeout;
    private readonly bool _sharesCachedReads;
    private int _lastReader;
    private FeatureLevel _level;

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
    }

    private ClusterState State => _acceptor.View.State;

    private bool RefusesWrites => _mode.Value.RefusesWrites;

    private bool TellsRefusal => _level >= FeatureLevel.V070 && (_engine.Failure ?? _engine.Space.Refusal) is not null;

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
        switch (message)
        {
            case StoreRequest request when _fence.Blocks(request, Sender): break;
            // Fallbacks acknowledge the writes that this node refuses, so it abstains from reads like a refilling replica.
            case ReadBatch reads when RefusesWrites:
                Sender.Tell(new ReadAnswers(ImmutableArray.CreateRange(reads.Items, _ => ReadAnswer.Failed)));
                break;
            case KeysRequest { AllowsStale: false } or ItemsRequest { AllowsStale: false } when RefusesWrites:
                Sender.Tell(new AdminRefused($"node {_self} is stopping"));
                break;
            case ReadBatch reads: Read(reads); break;
            case StepBatch steps when RefusesWrites || _fenced.Has(Sender): Sender.Tell(Votes.Abstaining(steps)); break;
            case StepBatch { Notify: not null } own when IsHungBeyond(own.Deadline): Sender.Tell(Votes.Abstaining(own)); break;
            case StepBatch steps: _acceptor.Begin(steps, Sender, _reads, NextReader); break;
            case Acceptor.Performed steps: OnDone(_acceptor.Finish(steps)); break;
            // The sync follows all writes that this actor has taken.
            case HeldKeysRequest:
                _engine.SyncAsync().PipeTo(_scanner, Sender, () => message, _ => message);
                break;
            case SliceRequest: NextReader().Forward(message); break;
            case ItemsRequest items:
                _engine.NoteReads(Math.Min(items.Max, PageMerge.MaxKeys));
                NextReader().Forward(TellsRefusal ? new WhileRefusing(items) : items);
                break;
            case KeysRequest keys when TellsRefusal: _scanner.Forward(new WhileRefusing(keys)); break;
            case KeyStatesRequest or KeysRequest or ScanRequest: _scanner.Forward(message); break;
            case ExplainRequest asked: _scanner.Forward(new ExplainHere(asked.Key, _repairs.LastOf(asked.Key, Context.System.Scheduler.MonotonicClock))); break;
            case ViewChanged changed:
                _fenced.Use(changed.View.State);
                _level = changed.View.Level;
                _acceptor.View = changed.View;
                _engine.UseFeatureLevel(_level);
                break;
            // The mode has changed already, so the store has every write that this actor will ever take.
            case BeginHandoff:
                _engine.WriteAsync([]).PipeTo(Sender, Self, _ => message, e => new AdminRefused(e.GetBaseException().Message));
                break;
            // Anti-entropy brings only records that a peer keeps.
            case WriteBatch writes when RefusesWrites && writes.Items.Any(item => item.Cause != WriteCause.AntiEntropy):
                Sender.Tell(StoreBatches.All(writes.Count, WriteOutcome.Refused));
                break;
            case MintBatch when RefusesWrites:
                Sender.Tell(new Status.Failure(new StoreException("the node is stopping")));
                break;
            case WriteBatch writes when _fenced.Has(Sender): Sender.Tell(StoreBatches.All(writes.Count, WriteOutcome.Refused)); break;
            case WriteBatch writes when _engine.Space.Room >= DiskRoom.Full || State.HasBypass(writes, Sender):
                WriteSome(writes);
                break;
            case WriteBatch writes:
                Note(writes);
                Write(StoreBatches.Merges(writes), OutcomesOf(writes), _ => StoreBatches.All(writes.Count, WriteOutcome.Refused), BatchSpans.Begin(writes, _self));
                break;
            // The write would time out in doubt. A refusal lets another node coordinate it.
            case MintBatch when _engine.CommitDelay >= _requestTimeout:
                Sender.Tell(new Status.Failure(new StoreException("a commit takes longer than dynamo.request.timeout")));
                break;
            case MintBatch mints: Mint(mints); break;
            case ReapBatch reap:
                Write([.. reap.Items.Select(i => new DropIf(new RecordKey(i.Key), i.Set))], applied => StoreBatches.Outcomes(_engine, applied.Length), _ => StoreBatches.All(reap.Items.Length, WriteOutcome.Refused));
                break;
            case MismatchedPeers peers: _fenced.Use(peers); break;
            case ReportNextStored: _reports.Ask(); break;
            case StoreDone done: OnDone(done); break;
            default: Unhandled(message); break;
        }
    }

    // A round would wait for this store until its deadline, although another primary could coordinate it.
    private bool IsHungBeyond(TimeSpan? deadline) =>
        _engine.CommitDelay is var delay && delay >= _requestTimeout
        && delay >= deadline - Context.System.Scheduler.MonotonicClock;

    private void OnDone(StoreDone done)
    {
        if (!done.Mutations.IsEmpty) _reports.Note(done);
        done.ReplyTo.Tell(done.Reply);
    }

    private void Read(ReadBatch reads)
    {
        _engine.NoteReads(reads.Items.Length);
        // On a slow disk, cached reads would wait behind the preloads of others.
        var isBehind = _sharesCachedReads && !_engine.HasSlowReads && Context.MessagesWaiting() >= MaxBacklog;
        if (!isBehind && _reads.AnswerFromMemory(reads) is { } answers)
        {
            Sender.Tell(TellsRefusal ? answers with { RefusesWrites = true } : answers);
            return;
        }
        var (reader, sender, request) = (NextReader(), Sender, TellsRefusal ? new WhileRefusing(reads) : (object)reads);
        if (_engine.HasSlowReads) _engine.StartPreload(RecordReads.KeysOf(reads), () => reader.Tell(request, sender));
        else reader.Tell(request, sender);
    }

    private IActorRef NextReader() => _readers[_lastReader = (_lastReader + 1) % _readers.Length];

    private void Mint(MintBatch mints) => Write(
        State.GuardedMints(mints), applied => new Minted(applied, _engine.IsSynced), e => new Status.Failure(e),
        BatchSpans.Begin(mints, _self),
        mints.Notify is { } actor ? applied => actor.Tell(new DotsAssigned(mints, applied), ActorRefs.NoSender) : null);

    // A gap may close or open during the commit. Only a sender that stamps its requests can read the flag.
    private Func<ImmutableArray<Applied>, WriteAnswers> OutcomesOf(WriteBatch writes)
    {
        var before = _engine.Gaps;
        return applied => StoreBatches.Outcomes(_engine, writes, applied) is var answers
            && writes.Stamp is not null && (MayLackStamps(writes, before) || MayLackStamps(writes, _engine.Gaps))
                ? answers with { IsIncomplete = true } : answers;
    }

    private static bool MayLackStamps(WriteBatch writes, StoreGaps gaps)
    {
        foreach (ref readonly var item in gaps.IsEmpty ? [] : writes.Items.AsSpan())
            if (item.Conflicts == ConflictMode.LastWriteWins && !Completeness.Counts(gaps, item.Key.Token)) return true;
        return false;
    }

    // Item by item, so that refused values do not fail the other writes in their batch.
    private void WriteSome(WriteBatch writes)
    {
        var room = _engine.Space.Room;
        var places = Enumerable.Range(0, writes.Count).Where(i => IsTaken(writes.Items[i])).ToArray();
        var taken = writes with { Items = [.. places.Select(i => writes.Items[i])] };
        var outcomesOf = OutcomesOf(taken);
        var refused = StoreBatches.All(writes.Count, WriteOutcome.Refused);
        Note(taken);
        if (places.Length == 0) Sender.Tell(refused);
        else Write(StoreBatches.Merges(taken), applied => Spread(outcomesOf(applied)), _ => refused);

        bool IsTaken(WriteItem item) =>
            !State.IsBypass(item, writes, Sender) && (room < DiskRoom.Full || item.Set.IsDeleted
                || (room == DiskRoom.Full && item.Cause is not (WriteCause.Put or WriteCause.Link)));

        WriteAnswers Spread(WriteAnswers stored)
        {
            var outcomes = refused.Outcomes.ToArray();
            for (var i = 0; i < places.Length; i++) outcomes[places[i]] = stored.Outcomes[i];
            return stored with { Outcomes = [.. outcomes], Kept = [.. stored.Kept.Select(kept => kept with { Item = places[kept.Item] })] };
        }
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
            if (item.Cause != WriteCause.Link) _repairs.Note(item.Key, item.Cause, Context.System.Scheduler.MonotonicClock);
        }
        NodeMetrics.Writes.Add(WriteCause.Put, puts);
    }

    private void Write(
        ImmutableArray<Mutation> mutations, Func<ImmutableArray<Applied>, object> reply, Func<Exception, object> refusal, BatchSpans? spans = null,
        Action<ImmutableArray<Applied>>? named = null) =>
        StoreBatches.Run(_engine, mutations, reply, refusal, Self, Sender, spans, named);
}
