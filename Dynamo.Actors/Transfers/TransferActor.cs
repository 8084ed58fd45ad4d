using System.Collections.Immutable;
using Akka.Actor;
using Akka.Event;
using Dynamo.Actors.AntiEntropy;
using Dynamo.Actors.Background;
using Dynamo.Actors.Disasters;
using Dynamo.Actors.Membership;
using Dynamo.Actors.Settings;
using Dynamo.Actors.Storage;
using Dynamo.Actors.Telemetry;
using Dynamo.Core.Background;
using Dynamo.Core.Feeds;
using Dynamo.Core.Membership;
using Dynamo.Core.Replicas;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Core.Transfers;
using Dynamo.Core.Versioning;
using Dynamo.Core.Wire;
using Dynamo.Protocol;

namespace Dynamo.Actors.Transfers;

/// <summary>
/// Fills the partitions that a plan assigns to this node, and those in which it has lost writes: several at a time, in chunks, at the rate
/// that the foreground allows. A partition is complete when its sources have proved, by hash tree, that they hold nothing that this node
/// lacks. Dynamo.Core/Transfers decides each step. Also serves chunks to others.
/// </summary>
internal sealed class TransferActor : UntypedActor, IWithTimers
{
    private const int RecordsPerRead = 128;

    // A node measures its requests once in this time.
    private static readonly TimeSpan SourceInterval = TimeSpan.FromSeconds(1);

    // Saving a cursor is a commit of its own, which would double the fsyncs if each chunk had one.
    private static readonly TimeSpan CursorInterval = TimeSpan.FromSeconds(1);
    private readonly Dictionary<int, TimeSpan> _cursorDueAt = [];
    private readonly DynamoSettings _settings;
    private readonly IStorageEngine _engine;
    private readonly IActorRef _replica;
    private readonly SourceComparer _comparer;
    private readonly LossRecord _losses;
    private readonly BackgroundPace _pace;
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly DamagedRecords _damaged = new(Context.Parent);
    private readonly PeerFailures _chunks = new(Context.GetLogger(), "receiving a partition from");
    private readonly BackgroundFailures _failures = new(Context.GetLogger());
    private readonly Receiving[] _streams;
    private readonly List<ReceiveEffect> _effects = [];
    private Placement _owners;
    private TimeSpan _sourceAskedAgainAt;
    private Pace? _sourcePace;

    public TransferActor(
        DynamoSettings settings, IStorageEngine engine, IActorRef replica, IActorRef antiEntropy, BackgroundPace pace, LossRecord? losses)
    {
        _settings = settings;
        _engine = engine;
        _replica = replica;
        _comparer = new SourceComparer(settings, antiEntropy, Context.System);
        _losses = losses ?? new LossRecord(settings.Node.Id, engine, _log);
        _pace = pace;
        var view = new ClusterView(settings.Node.Id, ClusterState.Empty, []);
        _owners = new Placement(view, settings.Bucket);
        _streams = [.. Enumerable.Range(0, settings.Transfers.Streams).Select(stream =>
            new Receiving(view, () => TransferCursor.Load(engine.TryGet(CursorName(stream), _log)))
            {
                Handles = partition => StreamOf(partition) == stream,
                Defaults = settings.Bucket,
                Gaps = () => engine.Gaps,
            })];
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private TimeSpan Now => Context.System.Scheduler.MonotonicClock;

    private ClusterView View => _owners.View;

    public static Props Props(
        DynamoSettings settings, IStorageEngine engine, IActorRef replica, IActorRef antiEntropy, BackgroundPace pace,
        LossRecord? losses = null) =>
        Akka.Actor.Props.Create(() => new TransferActor(settings, engine, replica, antiEntropy, pace, losses));

    protected override void PreStart()
    {
        for (var stream = 0; stream < _streams.Length; stream++) StepAfter(stream, _settings.Transfers.RetryInterval);
    }

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case StoreRequest request when StoreFence.Of(Context.System).Blocks(request, Sender): break;
            case ChunkRequest asked: Sender.Tell(ChunkOf(asked)); break;
            case TransfersRequest asked:
                var reports = _streams.SelectMany(s => s.Progress(Now)).Select(p => Reports.Of(p, p.Source, View.Self));
                Sender.Tell(Reports.Answer(asked, reports, _settings.Limits.BatchBytes));
                break;
            case ViewChanged changed: OnView(changed.View); break;
            case PartitionLags lags: _streams[StreamOf(lags.Partition)].Lags(lags.Partition, lags.Behind); break;
            case Step step: Run(step.Stream, s => s.Stepped(Now, _effects)); break;
            case MoveRateRaised:
                for (var stream = 0; stream < _streams.Length; stream++)
                    if (Timers.IsTimerActive(stream)) StepAfter(stream, TimeSpan.Zero);
                break;
            case ChunkStored stored:
                _chunks.Succeeded(stored.From, Now);
                NodeMetrics.BytesReceived.Add(stored.Chunk.Bytes);
                var pause = _pace.Charge(stored.Chunk.Keys, stored.Chunk.Bytes, Now, _sourcePace);
                Run(StreamOf(stored.Of.Partition), s => s.Stored(stored.Of, stored.Chunk, _effects), pause);
                break;
            case ChunkFailed failed:
                _chunks.Failed(failed.From, failed.Cause, Now);
                Run(StreamOf(failed.Of.Partition), s => s.NotStored(failed.Of, _effects));
                break;
            case Compared done: Run(StreamOf(done.Of.Partition), s => s.Compared(done.Of, done.Source, _effects)); break;
            case Recorded done: Run(StreamOf(done.Of.Partition), s => s.Committed(done.Of, done.IsDone, _effects)); break;
            case NodeStatus source: _sourcePace = new Pace(source.BackgroundShare, source.ForegroundP99Ms); break;
            case CursorNotSaved failed: _failures.Note("saving how far a transfer has come", failed.Cause.ReplaceLineEndings(" ")); break;
            default: Unhandled(message); break;
        }
    }

    private void OnView(ClusterView view)
    {
        _owners = new Placement(view, _settings.Bucket);
        for (var stream = 0; stream < _streams.Length; stream++) Run(stream, s => s.ViewChanged(view, _effects));
    }

    private void Run(int stream, Action<Receiving> handle, TimeSpan pause = default)
    {
        handle(_streams[stream]);
        for (var i = 0; i < _effects.Count; i++) CarryOut(_effects[i], stream, pause);
        _effects.Clear();
    }

    // By a hash: a plan gives a node partitions at regular intervals, which could all fall to one stream.
    private int StreamOf(int partition) => (int)(((uint)partition * 2654435761) >> 16) % _streams.Length;

    private static string CursorName(int stream) => stream == 0 ? TransferCursor.Name : $"{TransferCursor.Name}{stream}";

    private void StepAfter(int stream, TimeSpan pause) => Timers.StartSingleTimer(stream, new Step(stream), pause);

    // ---- serving

    private TransferChunk ChunkOf(ChunkRequest asked)
    {
        if (asked.Partition >= View.Ring.PartitionCount) return new TransferChunk([], IsLast: true);
        var (first, last) = View.Ring.Tokens(asked.Partition);
        var records = ImmutableArray.CreateBuilder<KeySet>();
        var maxBytes = Math.Min(asked.MaxBytes, _settings.Transfers.ChunkBytes);
        var (after, room) = (asked.After, new ByteBudget(maxBytes));
        var (wanted, bytes) = (RecordsPerRead, 0L);
        while (true)
        {
            var page = _damaged.Scan(_engine, first, last, after, wanted);
            foreach (var (key, record) in page)
            {
                if (!room.TryTake(RecordSizes.Of(key, record.Versions))) return new TransferChunk(records.ToImmutable(), IsLast: false);
                // A set too large for a message begins here; the comparison with its owners, which completes every partition, brings the rest.
                records.Add(new KeySet(key, SetSlices.After(record.Versions, null, RecordSizes.SliceBytes).Slice));
                (after, bytes) = (key, bytes + RecordSizes.Of(key, record.Versions));
            }
            if (page.Count == 0) return new TransferChunk(records.ToImmutable(), IsLast: true);
            // Records beyond the chunk would be read again for the next one.
            wanted = (int)Math.Clamp(((maxBytes - bytes) * records.Count / bytes) + 1, 1, 8 * RecordsPerRead);
        }
    }

    // ---- receiving

    private void CarryOut(ReceiveEffect effect, int stream, TimeSpan pause)
    {
        switch (effect)
        {
            case ReceiveEffect.AskChunk ask: AskChunk(ask); break;
            case ReceiveEffect.SaveCursor when Now + pause < _cursorDueAt.GetValueOrDefault(stream): break;
            case ReceiveEffect.SaveCursor save:
                _cursorDueAt[stream] = Now + CursorInterval;
                _engine.SetMetaAsync(CursorName(stream), save.Cursor.Save())
                    .PipeTo(Self, failure: e => new CursorNotSaved(e.GetBaseException().Message));
                break;
            case ReceiveEffect.Compare compare: Compare(compare.Of, compare.With); break;
            case ReceiveEffect.TellReceived received:
                _log.Debug("received partition {0}: {1} keys, {2} bytes", received.Partition, received.Keys, received.Bytes);
                NodeMetrics.PartitionsReceived.Add(1);
                Context.Parent.Tell(new PartitionReceived(received.Epoch, received.PlanId, received.Partition));
                break;
            case ReceiveEffect.Commit commit:
                CommitAsync(commit, View, Context.Parent).PipeTo(
                    Self, success: isDone => new Recorded(commit.Of, isDone), failure: _ => new Recorded(commit.Of, IsDone: false));
                break;
            // A timer would wait for the scheduler's next tick.
            case ReceiveEffect.GoOn when pause == TimeSpan.Zero:
                Timers.Cancel(stream);
                _streams[stream].Stepped(Now, _effects);
                break;
            case ReceiveEffect.GoOn: StepAfter(stream, pause); break;
            case ReceiveEffect.Rest: StepAfter(stream, _settings.Transfers.RetryInterval); break;
            default: throw new NotSupportedException(effect.ToString());
        }
    }

    // A new node has no requests until it serves its first partitions, but it delays those of its source all the same.
    private void AskForRequests(NodeAddress source)
    {
        if (Now < _sourceAskedAgainAt) return;
        _sourceAskedAgainAt = Now + SourceInterval;
        NodePaths.Of(Context.System, source).Tell(StatusRequest.Instance, Self);
    }

    private void AskChunk(ReceiveEffect.AskChunk ask)
    {
        var address = View.AddressOf(ask.From)!.Value;
        AskForRequests(address);
        var source = NodePaths.Of(Context.System, ask.From, address, NodePaths.Transfers);
        FetchAsync(source, new ChunkRequest(ask.Of.Partition, ask.After, _settings.Transfers.ChunkBytes))
            .PipeTo(
                Self,
                success: came => came is { } chunk ? new ChunkStored(ask.Of, ask.From, chunk) : (object)new ChunkFailed(ask.Of, ask.From, "some of its records could not be stored here"),
                failure: e => new ChunkFailed(ask.Of, ask.From, e.GetBaseException().Message));
    }

    // A chunk is stored here before the next is requested; that request is the acknowledgement.
    private async Task<StoredChunk?> FetchAsync(IActorRef source, ChunkRequest request)
    {
        var (owners, replica, settings) = (_owners, _replica, _settings);
        var chunk = await source.Ask<TransferChunk>(request, settings.Request.Timeout);
        var stored = new StoredChunk(
            chunk.Records.Length, chunk.Records.Sum(r => (long)RecordSizes.Of(r.Key, r.Set)), chunk.Records is [.., var last] ? last.Key : null, chunk.IsLast);
        var items = chunk.Records.Where(r => owners.IsToOwn(r.Key))
            .Select(r => new WriteItem(r.Key, r.Set, null, owners.View.State.ModeOf(r.Key, settings.Bucket), WriteCause.Transfer)).ToImmutableArray();
        if (items.IsEmpty) return stored;
        var answers = await replica.Ask<WriteAnswers>(new WriteBatch(items), settings.Request.Timeout);
        return answers.Outcomes.Contains(WriteOutcome.Refused) ? null : stored;
    }

    private void Compare(IncomingPartition incoming, NodeId owner) => _comparer.CompareAsync(incoming, owner, View).PipeTo(
        Self, success: source => new Compared(incoming, source),
        failure: _ => new Compared(incoming, ComparedSource.Failed($"the comparison with node {owner} took too long")));

    // The loss comes first, so that no crash leaves the partition looking complete.
    private async Task<bool> CommitAsync(ReceiveEffect.Commit commit, ClusterView view, IActorRef node)
    {
        var (fill, n) = commit;
        var ring = view.Ring;
        // A sole founder's gap may have opened for a ring with other replicas, which this actor has yet to hear of.
        if (n > 0 && fill.Cause == FillCause.Gap && !await IsCurrentAsync(view.State.Ring, node)) return false;
        if (!commit.MajorityLost.IsEmpty)
        {
            await node.Ask<ChangeState>(
                new ChangeState(state => FeedRules.Renew(state, commit.MajorityLost, _settings.Bucket)), _settings.Request.Timeout);
            _log.Warning("partition {0}: a majority of its replicas had lost data, so feed cursors expire", fill.Partition);
        }
        if (commit.ShowsPossibleLoss && !_engine.IsVolatile)
        {
            var cause = $"filled {_engine.Store} {fill.OwnGaps.Generation} {ring.Epoch}";
            await node.Ask<ChangeState>(
                new ChangeState(state => PossibleLoss.Record(state, cause)), _settings.Request.Timeout);
        }
        if (n > 0)
        {
            await _losses.AddAsync(fill.Partition, ring.PartitionCount, n);
            _log.Error("partition {0}: no complete replica was left, so buckets with N <= {1} may lack writes", fill.Partition, n);
        }
        var (first, last) = ring.Tokens(fill.Partition);
        return fill.Cause != FillCause.Gap || await _engine.CloseGapAsync(first, last, fill.OwnGaps.Generation);
    }

    private async Task<bool> IsCurrentAsync(RingVersion ring, IActorRef node)
    {
        var isCurrent = false;
        var look = new ChangeState(state =>
        {
            isCurrent = state.Ring.IsSamePlan(ring);
            return state;
        });
        await node.Ask<ChangeState>(look, _settings.Request.Timeout);
        return isCurrent;
    }

    private sealed record Step(int Stream);

    private sealed record ChunkStored(IncomingPartition Of, NodeId From, StoredChunk Chunk);

    /// <summary>The chunk did not arrive, or was not stored.</summary>
    private sealed record ChunkFailed(IncomingPartition Of, NodeId From, string Cause);

    private sealed record CursorNotSaved(string Cause);

    private sealed record Compared(IncomingPartition Of, ComparedSource Source);

    private sealed record Recorded(IncomingPartition Of, bool IsDone);
}
