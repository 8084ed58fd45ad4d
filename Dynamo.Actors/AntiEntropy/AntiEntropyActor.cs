using System.Collections.Immutable;
using Akka.Actor;
using Akka.Event;
using Dynamo.Actors.Background;
using Dynamo.Actors.Membership;
using Dynamo.Actors.Settings;
using Dynamo.Actors.Storage;
using Dynamo.Actors.Telemetry;
using Dynamo.Core.AntiEntropy;
using Dynamo.Core.Membership;
using Dynamo.Core.Replicas;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Protocol;

namespace Dynamo.Actors.AntiEntropy;

/// <summary>
/// Replica synchronisation (section 4.7 of the paper): maintains the hash trees of the node's store and continually compares them with those of
/// the other owners, one peer at a time. Only keys that differ are sent, both ways. Dynamo.Core/AntiEntropy decides each step of an exchange.
/// </summary>
internal sealed class AntiEntropyActor : UntypedActor, IWithTimers
{
    private const int KeysPerPull = 500;

    // How long commits accumulate. Before handling any other message, the actor applies those that wait.
    private static readonly TimeSpan CommitsGather = TimeSpan.FromMilliseconds(100);
    private readonly DynamoSettings _settings;
    private readonly IStorageEngine _engine;
    private readonly IActorRef _replica;
    private readonly BackgroundPace _pace;
    private readonly TreeKeeper _trees;
    private readonly PullLimits _limits;
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly BackgroundFailures _failures = new(Context.GetLogger());
    private readonly ExchangeTurns _turns = new();
    private readonly Queue<Asker> _askers = [];
    private readonly CurrentMode _mode = CurrentMode.Of(Context.System);

    // The exchanges of a stopping node, one with each peer, and the actors that wait for them.
    private readonly Dictionary<OpenExchange, IActorRef> _pushes = [];
    private Placement _owners;
    private OpenExchange? _open;
    private Rested? _rest;
    private long _keysDiffering;

    public AntiEntropyActor(DynamoSettings settings, IStorageEngine engine, IActorRef replica, BackgroundPace pace)
    {
        _settings = settings;
        _engine = engine;
        _replica = replica;
        _pace = pace;
        _trees = new TreeKeeper(settings, engine, new DamagedRecords(Context.Parent), pace, Self, _log);
        _limits = new PullLimits(KeysPerPull, settings.Limits.BatchBytes, RecordSizes.Of);
        _owners = new Placement(new ClusterView(settings.Node.Id, ClusterState.Empty, []), settings.Bucket);
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private ClusterView View => _owners.View;

    /// <summary>Null: the ring has the configured number of partitions.</summary>
    private int? SplitCount => _trees.Forest.PartitionCount != _settings.Partitions
        ? _trees.Forest.PartitionCount : null;

    private TimeSpan Now => Context.System.Scheduler.MonotonicClock;

    public static Props Props(DynamoSettings settings, IStorageEngine engine, IActorRef replica, BackgroundPace pace) =>
        Akka.Actor.Props.Create(() => new AntiEntropyActor(settings, engine, replica, pace));

    protected override void PreStart()
    {
        _trees.Start();
        Wait();
    }

    // The new instance loads the trees again. Waiting askers get a failure, and ask again.
    protected override void PreRestart(Exception reason, object message)
    {
        IEnumerable<Asker> waiting = _open?.Asker is { } asker ? [asker, .. _askers] : _askers;
        foreach (var (question, by, _) in message is Reconcile inHand ? waiting.Append(new Asker(inHand, Sender)) : waiting)
            by.Tell(new Reconciled(question, Comparison.Failed, "this node's anti-entropy begins anew"));
    }

    protected override void PostStop() => _trees.Stop();

    protected override void OnReceive(object message)
    {
        if (message is CommitsCame)
        {
            Timers.StartSingleTimer("commits", Due.Commits, CommitsGather);
            return;
        }
        _trees.TakeCommits();
        switch (message)
        {
            case Due.Commits: break;
            case ScanCame came: OnScan(came); break;
            case Due.Scan: _trees.ScanOn(); break;
            case ViewChanged changed: OnView(changed.View); break;
            case Due.Round: OnRound(); break;
            case Reconcile question: OnReconcile(question); break;
            case PushRecords push: OnPush(push); break;
            case TreeRoots or TreeNodes or LeafKeys: OnTreeRequest(new(message, Partitions: null)); break;
            case SplitTreeRequest split: OnTreeRequest(new(split.Request, split.Partitions)); break;
            case HeldRequest held: Release(held); break;
            case LinkTree(var peer, var (partition, level, indexes)):
                Sender.Tell(new TreeHashes(TreeAnswers.Hashes(partition, level, indexes, _trees.SentTo(peer))));
                break;
            case ExchangeQuery: Sender.Tell(new ExchangeReport(_open?.Exchange.Peer, !_trees.Forest.IsBuilt, _keysDiffering)); break;
            case Answered pushed when _pushes.ContainsKey(pushed.Of): OnAnswer(pushed); break;
            case Answered { Message: Moved, To: ExchangeEffect.Move move } moved when moved.Of == _open: OnMoved(moved, move); break;
            case Answered answered when answered.Of == _open: OnAnswer(answered); break;
            case Rested rested when rested.After.Of == _open: OnAnswer(rested.After); break;
            case MoveRateRaised when _rest is not null && Timers.IsTimerActive("rest"):
                Timers.StartSingleTimer("rest", _rest, TimeSpan.Zero);
                break;
            case Answered or Rested or MoveRateRaised: break;
            default: Unhandled(message); break;
        }
    }

    private void OnScan(ScanCame came)
    {
        if (_trees.Scanned(came) is { } pause) Timers.StartSingleTimer("scan", Due.Scan, pause);
    }

    private void OnView(ClusterView view)
    {
        var isSplit = !View.Ring.IsNone && view.Ring.PartitionCount != View.Ring.PartitionCount;
        _owners = new Placement(view, _settings.Bucket);
        _trees.Reshape(view.State);
        if (!isSplit) return;
        FailAskers("the ring was split");
        foreach (var open in _pushes.Keys.Append(_open).OfType<OpenExchange>().ToArray())
            Close(open, "was interrupted by a split of the ring");
    }

    private void FailAskers(string reason)
    {
        while (_askers.TryDequeue(out var asker)) asker.By.Tell(new Reconciled(asker.Question, Comparison.Failed, reason));
    }

    // A peer may have acknowledged a write or step that this store still syncs, and lost its disk since. Its refill must
    // find that here, so a comparison begins once that commit has ended, or once no acknowledgement counts any more.
    private void OnTreeRequest(TreeRequest request)
    {
        if (request.Request is TreeRoots roots && _engine.AnnouncedSteps is { IsCompleted: false } commit
            && _engine.AnnouncedUntil(TokensOf(roots)) - Now is { Ticks: > 0 } limit)
        {
            var (self, held) = (Self, new HeldRequest(request, Sender));
            Timers.StartSingleTimer(held, held, limit);
            commit.ContinueWith(
                _ => self.Tell(held, ActorRefs.NoSender),
                CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);
            return;
        }
        // That commit may have ended since the turn began.
        _trees.TakeCommits();
        Sender.Tell(Answer(request.Request, request.Partitions));
    }

    private Func<Token, bool> TokensOf(TreeRoots roots)
    {
        var partitions = roots.Roots.Select(root => root.Partition).ToHashSet();
        return token => View.Ring.IsNone || partitions.Contains(View.Ring.PartitionOf(token));
    }

    private void Release(HeldRequest held)
    {
        if (held.IsAnswered) return;
        held.IsAnswered = true;
        Timers.Cancel(held);
        held.Asker.Tell(Answer(held.Request.Request, held.Request.Partitions));
    }

    private IWireMessage Answer(object request, int? partitions) => request switch
    {
        _ when partitions != SplitCount => new AdminRefused("the rings have different partition counts"),
        TreeRoots roots => _trees.Compare(roots, _owners),
        TreeNodes nodes => HashesOf(nodes),
        _ => _trees.Answer((LeafKeys)request),
    };

    // The request does not name its node, so the sender's address does.
    private TreeHashes HashesOf(TreeNodes nodes)
    {
        var address = new NodeAddress(Sender.Path.Address.Host, Sender.Path.Address.Port ?? 0);
        var shared = _trees.SharedWith(View.State.Present.FirstOrDefault(m => m.Address == address)?.Id, View);
        return new TreeHashes(TreeAnswers.Hashes(nodes.Partition, nodes.Level, nodes.Indexes, shared));
    }

    // ---- opening and closing exchanges

    private void Wait(Exchange? last = null) => Timers.StartSingleTimer(
        "round", Due.Round,
        _pace.PauseAfterExchange(last?.Walked ?? 0, _settings.AntiEntropy.Interval) + (last?.Rest ?? default));

    private void OnRound()
    {
        if (_open is not null || _mode.Value.IsHandingOff) return;
        // A running refill compares its partitions itself.
        var copies = new Completeness(View, _settings.Bucket, _engine.Gaps);
        var refilling = copies.Refilling.Where(p => copies.RefillSources(p) is not null);
        if (_turns.Next(_owners, _trees.Forest) is { } turn) Open(turn.Peer, turn.Roots.Select(r => r.Partition).Except(refilling), null);
        else Wait();
    }

    // A transfer is waiting for the result, so its comparison does not queue behind the regular rounds.
    private void OnReconcile(Reconcile question)
    {
        var isUrgent = question.Partition < View.Ring.PartitionCount && _owners.IsIncoming(question.Partition);
        _askers.Enqueue(new Asker(question, Sender, isUrgent));
        if (_open is null) OpenAsked();
    }

    private void OpenAsked()
    {
        if (_mode.Value.IsHandingOff) FailAskers("this node is stopping");
        while (_open is null && _askers.TryDequeue(out var asker))
        {
            var (peer, partition) = asker.Question;
            if (ExchangeTurns.WhyNot(peer, partition, View, _trees.Forest) is { } why)
                asker.By.Tell(new Reconciled(asker.Question, Comparison.Failed, why));
            else Open(peer, [partition], asker);
        }
    }

    // A stop has little time, so its pushes wait neither for the open exchange, nor for each other, nor for the throttle.
    private void OnPush(PushRecords push)
    {
        if (_open?.Asker is { } asker) _askers.Enqueue(asker);
        _open = null;
        FailAskers("this node is stopping");
        var reasons = push.Partitions.Select(partition => ExchangeTurns.WhyNot(push.Peer, partition, View, _trees.Forest));
        if (reasons.FirstOrDefault(reason => reason is not null) is { } why)
        {
            Sender.Tell(new RecordsPushed(why));
            return;
        }
        var open = ExchangeWith(push.Peer, push.Partitions, asker: null, ExchangeDirection.Push);
        _pushes[open] = Sender;
        Begin(open);
    }

    private void Open(NodeId peer, IEnumerable<int> partitions, Asker? asker)
    {
        var direction = asker is { Question.IsTwoWay: false } ? ExchangeDirection.Pull : ExchangeDirection.Both;
        _open = ExchangeWith(peer, partitions, asker, direction);
        Begin(_open);
    }

    private OpenExchange ExchangeWith(NodeId peer, IEnumerable<int> partitions, Asker? asker, ExchangeDirection direction)
    {
        var address = View.AddressOf(peer)!.Value;
        var shared = _trees.SharedWith(peer, View);
        var isPush = direction == ExchangeDirection.Push;
        var exchange = new Exchange(
            peer, [.. partitions.Select(shared.Root)], isPush || asker is not null, shared, _trees.TryRead, _limits,
            // During a ring change, a stream would store only the keys that this node is going to own.
            mayStream: !isPush && asker is null or { Question.MayStream: true } && View.State.Ring.IsSettled, direction)
        {
            WillRead = _trees.Preload,
        };
        return new OpenExchange(
            exchange, NodePaths.Of(Context.System, peer, address, NodePaths.AntiEntropy), NodePaths.Of(Context.System, peer, address, NodePaths.Replica),
            NodePaths.Of(Context.System, peer, address, NodePaths.Scanner), asker);
    }

    private void Begin(OpenExchange open)
    {
        var effects = new List<ExchangeEffect>();
        open.Exchange.Begun(effects);
        CarryOut(open, effects);
    }

    private void Close(OpenExchange open, string? failure)
    {
        if (_pushes.Remove(open, out var stopper))
        {
            var isWhole = failure is null && open.Exchange.Result == Comparison.Equal;
            stopper.Tell(new RecordsPushed(isWhole ? null : $"node {open.Exchange.Peer} {failure ?? "may lack a damaged record"}"));
            return;
        }
        _open = null;
        var peer = open.Exchange.Peer;
        var result = failure is null ? open.Exchange.Result : Comparison.Failed;
        var reason = result == Comparison.Equal ? "" : $"node {peer} {failure ?? "has more keys"}";
        open.Asker?.By.Tell(new Reconciled(open.Asker.Question, result, reason));
        if (open.Asker is null or { Question.IsTwoWay: true })
            foreach (var partition in open.Exchange.ToStream) Context.Parent.Tell(new PartitionLags(partition, peer));
        OpenAsked();
        // A refill that retries must not keep postponing the regular rounds.
        if (_open is null && !(open.Asker is { IsUrgent: false } && Timers.IsTimerActive("round"))) Wait(open.Exchange);
        var figures = open.Exchange.Figures;
        NodeMetrics.Exchanges.Add(1);
        if (failure is null) NodeMetrics.KeysDiffering.Add(figures.KeysDiffering);
        else NodeMetrics.FailedExchanges.Add(1);
        _keysDiffering += figures.KeysDiffering;
        if (failure is null && open.Exchange.IsWhole) _failures.Note(Copying(peer), cause: null);
        if (_failures.Note($"anti-entropy with node {peer}", failure is null ? null : $"it {failure}") && figures.KeysDiffering > 0)
            _log.Info(
                "anti-entropy with node {0}: {1} of {2} compared keys differed in {3} partitions; {4} hashes compared, {5} bytes of values moved",
                peer, figures.KeysDiffering, figures.KeysCompared, figures.Partitions, figures.HashesCompared, open.Exchange.BytesMoved);
    }

    private static string Copying(NodeId peer) => $"copying what differs from node {peer}";

    // ---- exchange steps

    // A transfer that waits for its own comparison is not kept waiting by the throttle.
    private void OnMoved(Answered moved, ExchangeEffect.Move move)
    {
        var sets = move.Here.AddRange(move.There);
        var rest = _pace.Charge(sets.Length, sets.Sum(held => (long)RecordSizes.Of(held.Key, held.Set)), Now);
        if (rest > TimeSpan.Zero && !_askers.Append(moved.Of.Asker).Any(asker => asker is { IsUrgent: true }))
            Timers.StartSingleTimer("rest", _rest = new Rested(moved), rest);
        else OnAnswer(moved);
    }

    private void OnAnswer(Answered came)
    {
        var (exchange, effects) = (came.Of.Exchange, new List<ExchangeEffect>());
        switch (came.To, came.Message)
        {
            case (ExchangeEffect.AskRoots, TreeDifferences theirs): exchange.AnsweredRoots(theirs.Partitions, theirs.NotCompared, effects); break;
            case (ExchangeEffect.AskHashes, TreeHashes theirs): exchange.AnsweredHashes(theirs.Hashes, effects); break;
            case (ExchangeEffect.AskKeys asked, KeyDigests theirs):
                var (aligned, ours) = _trees.Align(LeavesOf(asked), theirs);
                exchange.AnsweredKeys(aligned, ours.Digests, ours.Leaves, _owners, effects, ours.CutAt);
                break;
            case (ExchangeEffect.Pull, ReadAnswers theirs): exchange.AnsweredSets([.. theirs.Answers.Select(a => new PulledSet(a.Set, a.IsFailed))], effects); break;
            case (ExchangeEffect.Move, Moved): exchange.Moved(effects); break;
            default: exchange.Failed(effects); break;
        }
        CarryOut(came.Of, effects);
    }

    private void CarryOut(OpenExchange open, List<ExchangeEffect> effects)
    {
        foreach (var effect in effects)
        {
            switch (effect)
            {
                case ExchangeEffect.AskRoots asks:
                    Ask(open, open.AntiEntropy, effect, new TreeRoots(View.Self, View.Ring.Epoch, [.. asks.Roots.Select(r => new PartitionRoot(r.Partition, r.Hash))]));
                    break;
                case ExchangeEffect.AskHashes asks: Ask(open, open.AntiEntropy, effect, new TreeNodes(asks.Partition, asks.Level, asks.Nodes)); break;
                case ExchangeEffect.AskKeys asks: Ask(open, open.AntiEntropy, effect, LeavesOf(asks)); break;
                case ExchangeEffect.Pull pull:
                    ReplicaReads.ReadAsync(open.Scanner, pull.Keys, _settings.Request.Timeout)
                        .PipeTo(Self, success: answers => new Answered(open, pull, answers), failure: _ => new Answered(open, pull, null));
                    break;
                case ExchangeEffect.Move move: Move(open, move); break;
                case ExchangeEffect.PassOver passed: _failures.Note(Copying(open.Exchange.Peer), "keys were passed over", $", first {passed.Key}"); break;
                case ExchangeEffect.Close close: Close(open, close.Failure); break;
                default: throw new NotSupportedException(effect.ToString());
            }
        }
    }

    private static LeafKeys LeavesOf(ExchangeEffect.AskKeys ask) => new(ask.Partition, ask.Leaves) { After = ask.After };

    private void Ask(OpenExchange open, IActorRef peer, ExchangeEffect to, IWireMessage question) =>
        peer.Ask<object>(SplitCount is { } count ? new SplitTreeRequest(count, question) : question, _settings.Request.Timeout)
            .PipeTo(Self, success: answer => new Answered(open, to, answer), failure: _ => new Answered(open, to, null));

    private void Move(OpenExchange open, ExchangeEffect.Move move)
    {
        Task.WhenAll(WriteAsync(_replica, move.Here), WriteAsync(open.Replica, move.There)).PipeTo(
            Self,
            success: outcomes => new Answered(open, move, outcomes.Any(o => o.Contains(WriteOutcome.Refused)) ? null : Moved.Instance),
            failure: _ => new Answered(open, move, null));
    }

    private Task<WriteOutcome[]> WriteAsync(IActorRef replica, ImmutableArray<HeldSet> sets)
    {
        var items = sets.Select(s => new WriteItem(s.Key, s.Set, null, View.State.ModeOf(s.Key, _settings.Bucket), WriteCause.AntiEntropy)).ToArray();
        return LargeSets.WriteAsync(replica, items, _settings.Limits.BatchBytes, _settings.Request.Timeout);
    }

    /// <summary>A local actor that waits for the outcome of an exchange.</summary>
    /// <param name="IsUrgent">A ring change waits for the outcome.</param>
    private sealed record Asker(Reconcile Question, IActorRef By, bool IsUrgent = false);

    /// <param name="AntiEntropy">The peer's anti-entropy actor; Replica and Scanner are the peer's too.</param>
    /// <param name="Asker">Null: the exchange is a regular round.</param>
    private sealed record OpenExchange(Exchange Exchange, IActorRef AntiEntropy, IActorRef Replica, IActorRef Scanner, Asker? Asker);

    /// <param name="Message">Null: no answer came, or a write was refused.</param>
    private sealed record Answered(OpenExchange Of, ExchangeEffect To, object? Message);

    /// <summary>A peer's question about the trees.</summary>
    /// <param name="Partitions">The peer's <see cref="SplitCount"/>.</param>
    private sealed record TreeRequest(object Request, int? Partitions);

    /// <summary>Arrives when the commit ends, and at the limit.</summary>
    private sealed class HeldRequest(TreeRequest request, IActorRef asker)
    {
        public TreeRequest Request => request;

        public IActorRef Asker => asker;

        public bool IsAnswered { get; set; }
    }

    /// <summary>The exchange has rested after a move, and goes on.</summary>
    private sealed record Rested(Answered After);

    private sealed record Moved
    {
        public static readonly Moved Instance = new();
    }

    /// <summary>Timer messages.</summary>
    private enum Due
    {
        Commits,
        Scan,
        Round,
    }
}
