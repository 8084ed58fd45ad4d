using System.Collections.Immutable;
using Dynamo.Core.AntiEntropy;
using Dynamo.Core.Buckets;
using Dynamo.Core.Feeds;
using Dynamo.Core.Membership;
using Dynamo.Core.Replicas;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;

namespace Dynamo.Core.Transfers;

/// <summary>
/// Fills the partitions that a plan gives this node and those in which its store has a gap, one after the other: decides
/// which is next, from which owner, and when it is complete. Each event appends its effects to a list that the caller
/// owns. Late responses have no effect. The cases are in tests/Dynamo.Core.Tests/Transfers/Cases/receive.txt.
/// </summary>
/// <param name="view">The view until another is known.</param>
/// <param name="savedCursor">The position of an earlier life of this node, if it was receiving a partition.</param>
/// <remarks>All times are from one monotonic clock.</remarks>
internal sealed class Receiving(ClusterView view, Func<TransferCursor?> savedCursor)
{
    private readonly Dictionary<(int Partition, FillCause Cause), string> _waiting = [];

    // What an earlier life of this node received is received again: its store may be lost.
    private readonly HashSet<int> _received = [];
    private readonly SortedDictionary<int, NodeId> _lagging = [];
    private ClusterView _view = view;
    private IncomingPartition? _current;
    private (int Partition, FillCause Cause) _lastTried = (-1, default);

    /// <summary>The partitions of this stream. A node runs several streams, each with one chunk in flight.</summary>
    public Func<int, bool> Handles { get; init; } = _ => true;

    /// <summary>The options of a bucket that has none of its own.</summary>
    public BucketOptions Defaults { get; init; } = BucketOptions.Default;

    /// <summary>Reads the store's gaps.</summary>
    public Func<StoreGaps> Gaps { get; init; } = () => StoreGaps.None;

    private RingVersion Ring => _view.State.Ring;

    /// <summary>Queues a stream of a partition that has missed most writes. If the stream fails, anti-entropy asks again.</summary>
    public void Lags(int partition, NodeId behind)
    {
        if (partition < _view.Ring.PartitionCount) _lagging.TryAdd(partition, behind);
    }

    /// <summary>Takes over a new view; with a new plan, everything starts over.</summary>
    public void ViewChanged(ClusterView view, List<ReceiveEffect> effects)
    {
        var isNewPlan = !view.State.Ring.IsSamePlan(Ring);
        _view = view;
        if (!isNewPlan) return;
        _waiting.Clear();
        _received.Clear();
        _lagging.Clear();
        _current = null;
        effects.Add(ReceiveEffect.GoOn.Instance);
    }

    /// <summary>The pause is over.</summary>
    public void Stepped(TimeSpan now, List<ReceiveEffect> effects)
    {
        _current ??= Begin(now, effects);
        if (_current is not { } incoming) effects.Add(ReceiveEffect.Rest.Instance);
        else Next(incoming, effects);
    }

    /// <summary>The chunk is stored. Asking for the next one acknowledges it.</summary>
    public void Stored(IncomingPartition of, StoredChunk chunk, List<ReceiveEffect> effects)
    {
        if (of != _current) return;
        of.Stored(chunk);
        if (of is { Cause: FillCause.Move, Cursor: { } cursor })
            effects.Add(new ReceiveEffect.SaveCursor(new TransferCursor(Ring.PlanId, of.Partition, cursor)));
        // Pauses are for data: a ring may have thousands of partitions with hardly any.
        if (chunk is { Keys: 0, IsLast: true }) Next(of, effects);
        else effects.Add(ReceiveEffect.GoOn.Instance);
    }

    /// <summary>No chunk came, or a record of it was not stored.</summary>
    public void NotStored(IncomingPartition of, List<ReceiveEffect> effects)
    {
        if (of == _current) GiveUp(of, $"node {of.Source} sent nothing, or it could not be stored here", effects);
    }

    public void Compared(IncomingPartition of, ComparedSource source, List<ReceiveEffect> effects)
    {
        if (of != _current) return;
        switch (source.Result, of.Cause)
        {
            // A move does not wait for a damaged record, which its other sources have. A gap may be that very record.
            case (Comparison.Equal, _) or (Comparison.Skipped, FillCause.Move): of.Compared(source.Gaps); break;
            case (Comparison.NeedsStream, _): of.BeginStream(); break;
            default:
                GiveUp(of, source.Reason, effects);
                return;
        }
        Next(of, effects);
    }

    /// <param name="isDone">False: the store failed, or has opened another gap since the refill began.</param>
    public void Committed(IncomingPartition of, bool isDone, List<ReceiveEffect> effects)
    {
        if (of != _current) return;
        if (isDone) Finish(of, effects);
        else GiveUp(of, "the store did not record the partition as complete", effects);
    }

    /// <summary>The progress of each partition that is still to be filled.</summary>
    public IEnumerable<PartitionProgress> Progress(TimeSpan now)
    {
        var unaware = NodeNames.Some([.. _view.State.UnawareOfChange]);
        return Fills(CompletenessOf(Gaps())).DistinctBy(fill => fill.Partition).Select(fill =>
            fill.Partition == _current?.Partition ? _current.Progress(now) : PartitionProgress.Waits(
                fill.Partition, unaware.Length > 0 ? $"not heard of the plan yet: {unaware}" : ReasonOf(fill)));
    }

    private Completeness CompletenessOf(StoreGaps gaps) => new(_view, Defaults, gaps);

    private string ReasonOf((int Partition, FillCause Cause) fill) =>
        fill.Cause != FillCause.Move ? _waiting.GetValueOrDefault(fill, "its turn to be refilled")
        : _received.Contains(fill.Partition) ? "received, but not by all of its new owners"
        : _waiting.GetValueOrDefault(fill, "its turn");

    private IEnumerable<(int Partition, FillCause Cause)> Fills(Completeness copies) =>
        Placement.IncomingPartitions(_view).Select(p => (Partition: p, Cause: FillCause.Move))
            .Concat(copies.Refilling.Select(p => (Partition: p, Cause: FillCause.Gap)))
            .Concat(_lagging.Keys.Select(p => (Partition: p, Cause: FillCause.Lag)))
            .Where(fill => Handles(fill.Partition));

    // In turn, so that a fill which has to wait does not hold up the others.
    private IncomingPartition? Begin(TimeSpan now, List<ReceiveEffect> effects)
    {
        var (gaps, mayMove) = (Gaps(), !_view.State.UnawareOfChange.Any());
        var copies = CompletenessOf(gaps);
        foreach (var fill in Fills(copies).OrderBy(fill => (fill.CompareTo(_lastTried) <= 0, fill)).ToArray())
        {
            var (partition, cause) = fill;
            var incoming = cause switch
            {
                FillCause.Move => mayMove && !_received.Contains(partition) ? BeginMove(partition, copies, now, effects) : null,
                FillCause.Gap => BeginRefill(partition, copies, gaps, now),
                _ => new IncomingPartition(partition, _view.Ring, [_lagging[partition]], null, now, cause),
            };
            if (incoming is null) continue;
            _lastTried = fill;
            return incoming;
        }
        return null;
    }

    private IncomingPartition? BeginRefill(int partition, Completeness copies, StoreGaps gaps, TimeSpan now)
    {
        if (copies.RefillSources(partition) is { } sources)
            return new(partition, _view.Ring, Rotated(sources, partition), null, now, FillCause.Gap) { OwnGaps = gaps };
        _waiting[(partition, FillCause.Gap)] = "another owner is down, and may hold writes that this node has lost";
        return null;
    }

    private IncomingPartition? BeginMove(int partition, Completeness copies, TimeSpan now, List<ReceiveEffect> effects)
    {
        var placement = new Placement(_view, Defaults);
        var (owners, gained) = (placement.SendersOf(partition), placement.SourcesOf(partition));
        if (WhyMoveWaits(partition, placement, [owners, .. gained]) is { } why)
        {
            _waiting[(partition, FillCause.Move)] = why;
            return null;
        }
        _waiting.Remove((partition, FillCause.Move));
        var isHolder = owners.Contains(_view.Self) && gained.All(group => group.Length == 0);
        if (owners.Length == 0 || (isHolder && (owners.Length == 1 || !Ring.Consolidates(partition))))
        {
            // No other node has keys for this one: they are lost, or this owner only moves forward in the list.
            var empty = new IncomingPartition(partition, _view.Ring, [], null, now);
            if (CommitOf(empty, copies).HasLoss) return empty;
            TellReceived(empty, effects);
            return null;
        }
        ImmutableArray<NodeId> healthy = [.. owners.Where(owner => owner != _view.Self && _view.IsHealthy(owner))];
        if (healthy.IsEmpty) return null;
        var saved = savedCursor() is { } cursor && cursor.PlanId == Ring.PlanId && cursor.Partition == partition ? cursor.After : (StorageKey?)null;
        var sources = Rotated(healthy, partition + placement.ReceiversOf(partition).IndexOf(_view.Self));
        var move = new IncomingPartition(partition, _view.Ring, sources, saved, now);
        if (isHolder) move.SkipStream();
        return move;
    }

    // An acknowledged write might be on none of a minority of its key's primaries.
    private string? WhyMoveWaits(int partition, Placement placement, NodeId[][] groups) =>
        Array.Find(groups, group => group.Count(_view.IsHealthy) * 2 < group.Length) is { } few
            ? $"{few.Count(_view.IsHealthy)} of its {few.Length} owners answer ({string.Join(", ", few)})"
        : placement.AwaitedSourceOf(partition) is { } awaited ? $"node {awaited} is down, and may hold writes that no other owner has"
        : null;

    // The first source differs by partition and by receiver, so that no owner has to send everything.
    private static ImmutableArray<NodeId> Rotated(ImmutableArray<NodeId> sources, int by) =>
        sources.IsEmpty ? sources : [.. sources[(by % sources.Length)..], .. sources[..(by % sources.Length)]];

    private void Next(IncomingPartition incoming, List<ReceiveEffect> effects)
    {
        if (!incoming.IsCopied) AskChunk(incoming, effects);
        else if (incoming.NextToCompare is { } owner) effects.Add(new ReceiveEffect.Compare(incoming, owner));
        else Conclude(incoming, effects);
    }

    private void AskChunk(IncomingPartition incoming, List<ReceiveEffect> effects)
    {
        var isLost = incoming.Cause == FillCause.Move ? _view.AddressOf(incoming.Source) is null : !_view.IsHealthy(incoming.Source);
        if (isLost) GiveUp(incoming, $"node {incoming.Source} is not known", effects);
        else effects.Add(new ReceiveEffect.AskChunk(incoming, incoming.Source, incoming.Cursor));
    }

    // Every source is compared.
    private void Conclude(IncomingPartition incoming, List<ReceiveEffect> effects)
    {
        var (copies, partition, cause) = (CompletenessOf(incoming.OwnGaps), incoming.Partition, incoming.Cause);
        var commit = CommitOf(incoming, copies);
        if (cause == FillCause.Move && copies.IncompleteSourceOfMove(partition, incoming.SourceGaps) is { } source)
            GiveUp(incoming, $"node {source} is refilling, and another owner is down", effects);
        else if (commit.HasLoss && incoming.UndecidedSource is { } undecided)
            GiveUp(incoming, $"node {undecided} has yet to learn whether its store replaces a lost one", effects);
        else if (cause == FillCause.Gap || commit.HasLoss) effects.Add(commit);
        else Finish(incoming, effects);
    }

    private ReceiveEffect.Commit CommitOf(IncomingPartition fill, Completeness copies) =>
        new(fill, copies.LostUpToN(fill.Partition, fill.Cause, fill.SourceGaps))
        {
            MajorityLost = _view.State.Feeds().Any() ? copies.MajorityLost(fill.Partition, fill.SourceGaps) : [],
            ShowsPossibleLoss = copies.ShowsPossibleLoss(fill.Partition, fill.SourceGaps),
        };

    private void Finish(IncomingPartition incoming, List<ReceiveEffect> effects)
    {
        if (incoming.Cause == FillCause.Move) TellReceived(incoming, effects);
        _waiting.Remove((incoming.Partition, incoming.Cause));
        End(incoming, ReceiveEffect.GoOn.Instance, effects);
    }

    private void TellReceived(IncomingPartition incoming, List<ReceiveEffect> effects)
    {
        _received.Add(incoming.Partition);
        effects.Add(new ReceiveEffect.TellReceived(Ring.Epoch, Ring.PlanId, incoming.Partition, incoming.Keys, incoming.Bytes));
    }

    private void GiveUp(IncomingPartition incoming, string why, List<ReceiveEffect> effects)
    {
        _waiting[(incoming.Partition, incoming.Cause)] = why;
        End(incoming, ReceiveEffect.Rest.Instance, effects);
    }

    private void End(IncomingPartition incoming, ReceiveEffect then, List<ReceiveEffect> effects)
    {
        _lagging.Remove(incoming.Partition);
        _current = null;
        effects.Add(then);
    }
}
