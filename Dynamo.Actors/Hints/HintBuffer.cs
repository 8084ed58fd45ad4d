using System.Collections.Immutable;
using Akka.Actor;
using Akka.Event;
using Dynamo.Actors.Background;
using Dynamo.Actors.Membership;
using Dynamo.Actors.Settings;
using Dynamo.Actors.Storage;
using Dynamo.Core.Buckets;
using Dynamo.Core.Membership;
using Dynamo.Core.Replicas;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Core.Versioning;
using Dynamo.Protocol;

namespace Dynamo.Actors.Hints;

/// <summary>
/// Hinted handoff (section 4.6 of the paper): keeps writes for nodes that are down in the store's hint space, and hands them over at a bounded
/// rate when their owner is back. A hint is dropped only after its owner has stored it.
/// </summary>
internal sealed class HintBuffer(DynamoSettings settings, IStorageEngine engine, HintsUnderWay underWay, BackgroundPace pace)
    : BackgroundJob("hinted handoff")
{
    private const int IdleRests = 10;
    private readonly StoreReports _reports = new(Context.Parent);
    private readonly PeerFailures _handOvers = new(Context.GetLogger(), "the hand-over of hints for");
    private readonly FencedPeers _fenced = new();
    private readonly CurrentMode _mode = CurrentMode.Of(Context.System);
    private ClusterView _view = new(settings.Node.Id, ClusterState.Empty, []);
    private readonly DamagedRecords _damaged = new(Context.Parent);
    private readonly Dictionary<NodeId, StorageKey> _handedTo = [];
    private NodeId _lastServed;

    // There are no hints, so the next one ends the rest.
    private bool _isIdle;

    protected override TimeSpan Interval => pace.Stretch(settings.Hints.Interval) * (_isIdle ? IdleRests : 1);

    public static Props Props(DynamoSettings settings, IStorageEngine engine, HintsUnderWay underWay, BackgroundPace pace) =>
        Akka.Actor.Props.Create(() => new HintBuffer(settings, engine, underWay, pace));

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case StoreRequest request when StoreFence.Of(Context.System).Blocks(request, Sender): break;
            case WriteBatch writes when _fenced.Has(Sender) || _view.State.HasBypass(writes, Sender):
                Sender.Tell(StoreBatches.All(writes.Count, WriteOutcome.Refused));
                break;
            case WriteBatch writes: OnWrites(writes); break;
            case MintBatch mints: OnMints(mints); break;
            case MismatchedPeers peers: _fenced.Use(peers); break;
            case ReportNextStored: _reports.Ask(); break;
            case StoreDone done: OnStored(done); break;
            case HintsRequest: Sender.Tell(new HintsHeld([.. engine.HintCounts().Select(c => new HintsFor(c.Owner, c.Hints))])); break;
            case HintKeysRequest asked: ListKeys(asked); break;
            case ViewChanged changed: OnView(changed.View); break;
            default: base.OnReceive(message); break;
        }
    }

    // Without a response, the administrator reports this node as not reached.
    private void ListKeys(HintKeysRequest asked)
    {
        var tokens = new ContextToken(settings.Cluster.Secret.AsSpan());
        try
        {
            var page = _damaged.ScanHints(engine, asked.Owner, asked.After, settings.Hints.Batch);
            var keys = page.Where(hint => hint.Key.Bucket == asked.Bucket && !hint.Record.Versions.IsDeleted)
                .Select(hint => new HintKey(hint.Key, tokens.Seal(hint.Record.Versions.Clock, hint.Key)));
            Sender.Tell(new HintKeys([.. keys], page is [.., var last] ? last.Key : null));
        }
        catch (StoreException e)
        {
            Failures.Note("listing hints", e);
        }
    }

    // Writes in flight count too: they may all be new hints.
    private string? WhyNot(ImmutableArray<Mutation> mutations)
    {
        if (_mode.Value.IsDrained) return $"node {settings.Node.Id} is being drained";
        var (figures, limits) = (engine.Figures, settings.Hints);
        if (figures.Hints + underWay.Count + mutations.Length > limits.Max)
            return $"node {settings.Node.Id} keeps {figures.Hints} hints: {limits.Max} is the limit (dynamo.hints.max)";
        if (figures.HintBytes + underWay.Bytes + StoreBatches.BytesOf(mutations) > limits.MaxBytes)
            return $"node {settings.Node.Id} keeps {figures.HintBytes} bytes of hints: {limits.MaxBytes} is the limit (dynamo.hints.max-bytes)";
        return null;
    }

    private void OnWrites(WriteBatch writes) =>
        Store(
            StoreBatches.Merges(writes), applied => StoreBatches.Outcomes(engine, writes, applied),
            _ => StoreBatches.All(writes.Count, WriteOutcome.Refused), BatchSpans.Begin(writes, settings.Node.Id));

    private void OnMints(MintBatch mints) =>
        Store(_view.State.GuardedMints(mints), applied => new Minted(applied, engine.IsSynced), e => new Status.Failure(e),
            BatchSpans.Begin(mints, settings.Node.Id));

    private void Store(ImmutableArray<Mutation> mutations, Func<ImmutableArray<Applied>, object> reply, Func<Exception, object> refusal, BatchSpans? spans)
    {
        if (WhyNot(mutations) is { } why)
        {
            var refused = new StoreException(why);
            spans?.End(refused);
            Sender.Tell(refusal(refused));
            return;
        }
        if (_isIdle)
        {
            _isIdle = false;
            Rest();
        }
        underWay.Add(mutations);
        var isOver = true;
        try
        {
            isOver = StoreBatches.Run(engine, mutations, reply, refusal, Self, Sender, spans);
        }
        finally
        {
            // Also when the engine threw: no StoreDone will come.
            if (isOver) underWay.Remove(mutations);
        }
    }

    private void OnStored(StoreDone done)
    {
        underWay.Remove(done.Mutations);
        _reports.Note(done);
        done.ReplyTo.Tell(done.Reply);
    }

    private void OnView(ClusterView view)
    {
        _view = view;
        _fenced.Use(view.State);
    }

    // One batch at a time, so that a returning node is not flooded with hints by its peers.
    protected override void OnStep()
    {
        _isIdle = underWay.Count == 0 && engine.Figures.Hints == 0;
        if (!_isIdle)
        {
            // Round robin: an owner that refuses its hints must not block the others.
            var owners = engine.HintCounts().Select(c => c.Owner).ToArray();
            foreach (var owner in owners.Where(o => o.CompareTo(_lastServed) > 0).Concat(owners))
            {
                if (!TryHandOver(owner)) continue;
                _lastServed = owner;
                return;
            }
        }
        Rest();
    }

    private bool TryHandOver(NodeId owner)
    {
        var isGone = _view.State.IsGone(owner);
        if (!isGone && !_view.IsHealthy(owner)) return false;
        var hints = NextOf(owner);
        if (hints.Count == 0) return false;

        // A hint for a node that is gone or no longer owns the key goes to the current primaries, as do all of a leaving node.
        var recipients = hints.Select(hint => Recipients(owner, isGone, hint.Key)).ToArray();
        var stay = Enumerable.Range(0, hints.Count).Where(place => recipients[place].Any(h => _view.AddressOf(h) is null || !_view.IsHealthy(h))).ToHashSet();
        _handedTo[owner] = hints[^1].Key;
        if (stay.Count == hints.Count) return false;
        var sending = ReplicaWrites.SendAsync(
            [.. hints.Select(hint => new WriteItem(hint.Key, hint.Record.Versions, null, ModeOf(hint.Key), WriteCause.Hint))],
            place => stay.Contains(place) ? [] : recipients[place],
            (node, items) => LargeSets.WriteAsync(
                NodePaths.Of(Context.System, node, _view.AddressOf(node)!.Value, NodePaths.Replica), items,
                settings.Limits.BatchBytes, settings.Request.Timeout));
        Await(sending, stored => OnHandedOver(owner, hints, stay, Unsafe(stored)), e =>
        {
            _handOvers.Failed(owner, e.GetBaseException().Message, Now);
            Rest();
        });
        return true;

        // A hint that went to all primaries need not wait for a full one.
        HashSet<int> Unsafe(ILookup<int, NodeId> stored) =>
        [
            .. from place in Enumerable.Range(0, hints.Count).Except(stay)
               let refusers = recipients[place].Except(stored[place])
               where refusers.Any()
               let key = hints[place].Key
               let replicas = ReplicasOf(key)
               where !replicas.Primaries.SequenceEqual(recipients[place])
                   || !replicas.IsSafeWithout([.. refusers], _view.State.OptionsOf(key.Bucket, settings.Bucket).Quorum.W)
               select place,
        ];
    }

    // Continues after the last hint offered, then wraps around: a hint that its owner always refuses must not block the others.
    private IReadOnlyList<StoredRecord> NextOf(NodeId owner)
    {
        if (_handedTo.TryGetValue(owner, out var last))
        {
            var next = Page(owner, last);
            if (next.Count > 0) return next;
            _handedTo.Remove(owner);
        }
        return Page(owner, null);
    }

    private IReadOnlyList<StoredRecord> Page(NodeId owner, StorageKey? after) =>
        RecordSizes.Bounded(_damaged.ScanHints(engine, owner, after, settings.Hints.Batch), settings.Limits.BatchBytes);

    private NodeId[] Recipients(NodeId owner, bool isGone, StorageKey key)
    {
        var replicas = ReplicasOf(key);
        var isOwner = replicas.Primaries.Contains(owner) || replicas.Incoming.Contains(owner);
        var isLeaving = _view.State.Ring.IsSettled && _view.State.Ring.Standings.GetValueOrDefault(_view.Self) == MemberStatus.Leaving;
        return isGone || !isOwner || isLeaving ? replicas.Primaries.ToArray() : [owner];
    }

    private ReplicaSet ReplicasOf(StorageKey key) => Placement.For(_view.State, key, _view.State.ReplicasOf(key, settings.Bucket));

    // A hint stays if too many recipients refused it, or if it was written to meanwhile.
    private void OnHandedOver(NodeId owner, IReadOnlyList<StoredRecord> hints, HashSet<int> unsent, HashSet<int> refused)
    {
        if (refused.Count > 0) _handOvers.Failed(owner, $"{refused.Count} of {hints.Count - unsent.Count} hints were refused", Now);
        else _handOvers.Succeeded(owner, Now);
        ImmutableArray<Mutation> drops = [.. hints.Where((_, place) => !unsent.Contains(place) && !refused.Contains(place))
            .Select(hint => new DropIf(new RecordKey(hint.Key, owner), hint.Record.Versions))];
        if (drops.Length == 0)
        {
            Rest();
            return;
        }
        Log.Debug("handed over {0} hints for node {1}", drops.Length, owner);
        var nextAt = Now + pace.Charge(drops.Length, hints.Sum(hint => hint.Record.EncodedBytes), Now);
        Await(engine.WriteAsync(drops), _ =>
        {
            Succeeded();
            Continue(nextAt - Now);
        });
    }

    private ConflictMode ModeOf(StorageKey key) => _view.State.ModeOf(key, settings.Bucket);
}
