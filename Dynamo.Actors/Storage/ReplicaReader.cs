using Akka.Actor;
using Akka.Event;
using Dynamo.Actors.Background;
using Dynamo.Actors.Membership;
using Dynamo.Core.Replicas;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Core.Tombstones;
using Dynamo.Core.Versioning;
using Dynamo.Protocol;

namespace Dynamo.Actors.Storage;

/// <summary>A question about a key, and when and how it was last repaired (<see cref="RepairLog.LastOf"/>).</summary>
internal sealed record ExplainHere(StorageKey Key, (long AgoMs, WriteCause Cause) Repair);

/// <summary>A read, listing or query whose response must say that the store refuses writes.</summary>
internal sealed record WhileRefusing(object Request);

/// <summary>A reason to keep a tombstone.</summary>
/// <param name="Applies">Takes the digest of this node's record: 0 without one, and null if it is unreadable.</param>
internal sealed record ReapVeto(string Reason, Func<StorageKey, ulong?, bool> Applies);

/// <summary>Answers for the storage replica whatever may have to wait for the disk: reads of records that are not in memory, and all that looks at many.</summary>
internal sealed class ReplicaReader : UntypedActor
{
    private const int MaxScanned = 2000;
    private readonly NodeId _self;
    private readonly IStorageEngine _engine;
    private readonly HintsUnderWay _hintsUnderWay;
    private readonly ReapingHolds? _holds;
    private readonly DamagedRecords _damaged = new(Context.Parent);
    private readonly BackgroundFailures _failures = new(Context.GetLogger());
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly RecordReads _reads;
    private readonly PageReader _pages;
    private readonly FeedRetention _retention;
    private readonly ExpiryClock _clock = new(Context.System.Scheduler);
    private readonly StoreFence _fence = StoreFence.Of(Context.System);
    private long _reapableUpTo;
    private VouchBasis _basis;

    public ReplicaReader(
        NodeId self, IStorageEngine engine, HintsUnderWay hintsUnderWay, int answerBytes, bool isWitness, ReapingHolds? holds)
    {
        _reapableUpTo = _fence.Stamp is null ? long.MaxValue : 0;
        _self = self;
        _engine = engine;
        _hintsUnderWay = hintsUnderWay;
        _holds = holds;
        _retention = new FeedRetention(engine);
        _reads = new RecordReads(self, engine, answerBytes, isWitness);
        _pages = new PageReader(engine, _clock, mayWait: true);
    }

    /// <param name="answerBytes">See <see cref="StorageReplica.Props"/>.</param>
    /// <param name="isWitness">False for the scanner: anti-entropy reads even an incomplete store through it.</param>
    /// <param name="holds">For the scanner, which answers the reaper.</param>
    public static Props Props(
        NodeId self, IStorageEngine engine, HintsUnderWay hintsUnderWay, int answerBytes = RecordReads.UsualBytes,
        bool isWitness = true, ReapingHolds? holds = null) =>
        Akka.Actor.Props.Create(() => new ReplicaReader(self, engine, hintsUnderWay, answerBytes, isWitness, holds));

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case StoreRequest request when _fence.Blocks(request, Sender): break;
            case BegunReads reads when _fence.Blocks(reads.Batch, Sender): break;
            case BegunPages pages when _fence.Blocks(pages.Request, Sender): break;
            case BegunPages pages: Sender.Tell(_pages.Continue(pages)); break;
            case ReadBatch reads: Sender.Tell(_reads.Finish(_reads.Begin(reads), _damaged)); break;
            case BegunReads reads: Sender.Tell(_reads.Finish(reads, _damaged)); break;
            case SliceRequest asked: Sender.Tell(SliceOf(asked)); break;
            case KeyStatesRequest asked: Sender.Tell(StatesOf(asked)); break;
            case FindForeignRecords asked: Sender.Tell(ForeignRecords.Find(_engine, _hintsUnderWay, asked.Owners)); break;
            case FindLeftovers asked: Sender.Tell(ForeignRecords.FindLeftovers(_engine, asked.Owners)); break;
            case ExplainHere asked: Sender.Tell(Explain(asked)); break;
            case KeysRequest asked: List(asked, refusesWrites: false); break;
            case WhileRefusing(KeysRequest asked): List(asked, refusesWrites: true); break;
            case ItemsRequest asked: Query(asked, refusesWrites: false); break;
            case WhileRefusing(ItemsRequest asked): Query(asked, refusesWrites: true); break;
            case WhileRefusing(BegunReads reads):
                Sender.Tell(_reads.Finish(reads, _damaged) with { RefusesWrites = true });
                break;
            // A failed commit may come back when the store reopens, so a failed store cannot prove that a bucket is empty.
            case HeldKeysRequest { Purpose: HeldKeysPurpose.ProveEmpty } when _engine.Failure is { } failure:
                Sender.Tell(new AdminRefused($"the store of node {_self} has failed: {failure}"));
                break;
            case HeldKeysRequest asked:
                SendPage("a check of a bucket", (default, default), allowsStale: true,
                    () => KeyScan.Held(asked, _engine, _clock.NowMs));
                break;
            case ScanRequest scan: Sender.Tell(Scan(scan)); break;
            case FeedsAged aged: _retention.Use(aged); break;
            case ViewChanged changed:
                _clock.Use(changed);
                (_reapableUpTo, _basis) = (changed.ReapableUpTo, changed.Basis);
                _retention.Use(changed.View.State);
                break;
            default: Unhandled(message); break;
        }
    }

    private void List(KeysRequest asked, bool refusesWrites) => SendPage(
        "a listing", (asked.First, asked.Last), asked.AllowsStale,
        () => KeyScan.Answer(asked, _engine, _clock.NowMs) with { RefusesWrites = refusesWrites });

    private void Query(ItemsRequest asked, bool refusesWrites) => SendPage(
        "a query", asked.Item.CollectionTokens, asked.AllowsStale,
        () => new ItemsPage(new ItemScan(asked, _engine, _damaged, _clock.NowMs).Run(), refusesWrites));

    // After a refusal, the coordinator asks another replica.
    private void SendPage(string work, (Token First, Token Last) range, bool allowsStale, Func<IWireMessage> read)
    {
        try
        {
            var page = HasGap() ? null : read();
            Sender.Tell(page is null || HasGap() ? new AdminRefused($"node {_self} is refilling the partition") : page);
        }
        catch (StoreException e)
        {
            _failures.Note(work, e);
            Sender.Tell(new AdminRefused($"node {_self} cannot read its store"));
        }

        bool HasGap() => !allowsStale && !Completeness.Counts(_engine.Gaps, range.First, range.Last);
    }

    private SetSlice SliceOf(SliceRequest asked)
    {
        if (TryRead(new RecordKey(asked.Key, asked.HintFor)) is not { } record) return new SetSlice(null, null);
        var (slice, last) = SetSlices.After(record.Versions, asked.After, RecordSizes.SliceBytes);
        return new SetSlice(slice, last);
    }

    private Record? TryRead(RecordKey key) => _damaged.TryRead(_engine, key);

    private KeyStates StatesOf(KeyStatesRequest asked)
    {
        // Before the store is asked: a hint that reaches it meanwhile is found there.
        var inFlight = asked.Keys.Where(_hintsUnderWay.Has).ToHashSet();
        var hasFailed = _engine.Failure is not null;
        var owners = _engine.HintCounts().Select(h => h.Owner).ToArray();
        ReapVeto[] vetoes =
        [
            new("the record is unreadable", (_, digest) => digest is null),
            new("a failed commit may hold a hint", (_, _) => hasFailed),
            new("the reaper relies on outdated vouches", (_, _) => asked.Basis is { } basis && !_basis.Supports(basis)),
            new("a backup awaits its snapshot", (_, _) => _holds?.IsAny == true),
            new("a hint is pending", (key, _) => inFlight.Contains(key) || owners.Any(owner => HasHint(key, owner))),
            new("a feed retains the tombstone", (key, digest) => digest != 0 && _retention.Retains(key)),
            new("the tombstone awaits roll calls", (key, digest) => digest != 0 && AwaitsRollCalls(key)),
        ];
        var states = (
            from key in _engine.Preloading(asked.Keys, key => new(new RecordKey(key), IsDigestOnly: true))
            let digest = _damaged.TryDigest(_engine, new RecordKey(key))
            select (Digest: digest ?? KeyReport.Unreadable, Veto: Array.Find(vetoes, veto => veto.Applies(key, digest)))).ToArray();
        foreach (var (reason, keys) in states.Select(state => state.Veto?.Reason).OfType<string>().CountBy(reason => reason))
            _log.Debug("{0} keys may not be reaped: {1}", keys, reason);
        return new KeyStates([.. states.Select(state => new KeyState(state.Digest, state.Veto is not null))]);
    }

    private bool AwaitsRollCalls(StorageKey key) =>
        _reapableUpTo != long.MaxValue && !(_damaged.TrySummary(_engine, key)?.DeletedAt <= _reapableUpTo);

    private KeyReport Explain(ExplainHere asked)
    {
        var key = asked.Key;
        var hints = _engine.HintCounts().Select(h => h.Owner).Where(owner => HasHint(key, owner));
        var (ago, cause) = asked.Repair;
        if (TryRead(new RecordKey(key)) is not { Versions: var set } record) return new KeyReport(_self, "cannot be read", KeyReport.Unreadable, [], [.. hints], ago, cause);
        return new KeyReport(
            _self, set.IsEmpty ? "" : ClockOf(set), record.Digest(key),
            [.. set.Committed().WithoutExpired(_clock.NowMs).Siblings.Take(KeyReport.MaxSiblings)
                .Select(s => new SiblingReport(s.Dot.ToString(), s.IsTombstone, s.Value.Length))], [.. hints], ago, cause);
    }

    // One that cannot be read counts too.
    private bool HasHint(StorageKey key, NodeId owner) => _damaged.TryDigest(_engine, new RecordKey(key, owner)) is not 0;

    private static string ClockOf(VersionSet set)
    {
        var round = set.Promised() == 0 ? "" : $" ballot {set.Promised()}{(set.IsOpen() ? ", open" : "")}";
        var text = set.Clock.WithoutBallots() + round;
        return text.Length > KeyReport.MaxClockLength ? text[..KeyReport.MaxClockLength] + "…" : text;
    }

    private ScanPage Scan(ScanRequest asked)
    {
        var max = Math.Clamp(asked.Max & ~(ScanRequest.WithLiveness | ScanRequest.WithItems), 1, MaxScanned);
        var records = _damaged.Scan(_engine, asked.First, asked.Last, asked.After, max);
        return new ScanPage([.. records.Select(r => KeyScan.DigestOf(r, asked, _clock.NowMs))], records.Count == 0);
    }
}
