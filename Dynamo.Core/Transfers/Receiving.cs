using Dynamo.Core.Buckets;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;

namespace Dynamo.Core.Transfers;

/// <summary>
/// Receives the partitions that a plan gives this node, one after the other: decides which is next, from which owner, and when it counts as received. Each
/// event appends its effects to a list that the caller owns. Late answers have no effect.
/// </summary>
/// <param name="view">The view until another is known.</param>
/// <param name="savedCursor">The position of an earlier life of this node, if it was receiving a partition.</param>
/// <remarks>All times are from one monotonic clock.</remarks>
public sealed class Receiving(ClusterView view, Func<TransferCursor?> savedCursor)
{
    // Members that a report of progress names: there is one for each partition.
    private const int MaxNamed = 10;
    private readonly Dictionary<int, string> _waiting = [];

    // What an earlier life of this node received is received again: its store may be lost.
    private readonly HashSet<int> _received = [];
    private readonly SortedDictionary<int, NodeId> _refills = [];
    private ClusterView _view = view;
    private IncomingPartition? _current;
    private int _lastTried = -1;

    private RingVersion Ring => _view.State.Ring;

    /// <summary>The partitions of this stream. A node runs several streams, each with one chunk in flight.</summary>
    public Func<int, bool> Handles { get; init; } = _ => true;

    /// <summary>The options of a bucket that has none of its own.</summary>
    public BucketOptions Defaults { get; init; } = BucketOptions.Default;

    /// <summary>The partitions that wait for a refill, or are being refilled.</summary>
    public IReadOnlyCollection<int> Refills => _refills.Keys;

    /// <summary>Queues a copy of a whole partition from a peer. If the copy fails, anti-entropy asks again.</summary>
    public void Refill(int partition, NodeId from) => _refills.TryAdd(partition, from);

    /// <summary>Takes over a new view; with a new plan, everything starts over.</summary>
    public void ViewChanged(ClusterView view, List<ReceiveEffect> effects)
    {
        var isNewPlan = !view.State.Ring.IsSamePlan(Ring);
        _view = view;
        if (!isNewPlan) return;
        _waiting.Clear();
        _received.Clear();
        _refills.Clear();
        _current = null;
        effects.Add(ReceiveEffect.GoOn.Instance);
    }

    /// <summary>The pause is over.</summary>
    public void Stepped(TimeSpan now, List<ReceiveEffect> effects)
    {
        _current ??= Begin(now, effects) ?? BeginRefill(now);
        if (_current is not { } incoming) effects.Add(ReceiveEffect.Rest.Instance);
        else Next(incoming, effects);
    }

    /// <summary>The chunk is stored. Asking for the next one acknowledges it.</summary>
    public void Stored(IncomingPartition of, StoredChunk chunk, List<ReceiveEffect> effects)
    {
        if (of != _current) return;
        of.Stored(chunk);
        if (!of.IsRefill && of.Cursor is { } cursor) effects.Add(new ReceiveEffect.SaveCursor(new TransferCursor(Ring.PlanId, of.Partition, cursor)));
        // Pauses are for data: a ring may have thousands of partitions with hardly any.
        if (chunk is { Keys: 0, IsLast: true }) Next(of, effects);
        else effects.Add(ReceiveEffect.GoOn.Instance);
    }

    /// <summary>No chunk came, or a record of it was not stored.</summary>
    public void NotStored(IncomingPartition of, List<ReceiveEffect> effects)
    {
        if (of == _current) GiveUp(of, $"node {of.Source} sent nothing, or it could not be stored here", effects);
    }

    /// <param name="failure">Null: this node holds all that the owner holds of the partition.</param>
    public void Compared(IncomingPartition of, string? failure, List<ReceiveEffect> effects)
    {
        if (of != _current) return;
        if (failure is not null)
        {
            GiveUp(of, failure, effects);
            return;
        }
        of.Compared();
        Next(of, effects);
    }

    /// <summary>The progress of each partition that is still to be received.</summary>
    public IEnumerable<PartitionProgress> Progress(TimeSpan now)
    {
        NodeId[] all = [.. _view.State.UnawareOfChange];
        var unaware = string.Join(", ", all.Take(MaxNamed)) + (all.Length > MaxNamed ? $" and {all.Length - MaxNamed} more" : "");
        return Incoming().Union(Refills).Select(p => p == _current?.Partition
            ? _current.Progress(now)
            : PartitionProgress.Waits(p, unaware.Length > 0 ? $"not heard of the plan yet: {unaware}" : ReasonOf(p)));
    }

    private string ReasonOf(int partition) => _refills.ContainsKey(partition) ? "its turn to be refilled"
        : _received.Contains(partition) ? "received, but not by all of its new owners" : _waiting.GetValueOrDefault(partition, "its turn");

    private IEnumerable<int> Incoming() => Placement.IncomingPartitions(_view).Where(Handles);

    // In turn, so that a partition which has to wait does not hold up the others.
    private IncomingPartition? Begin(TimeSpan now, List<ReceiveEffect> effects)
    {
        var missing = Incoming().Where(p => !_received.Contains(p)).ToArray();
        if (missing.Length == 0 || _view.State.UnawareOfChange.Any()) return null;
        foreach (var partition in missing.OrderBy(p => p <= _lastTried).ToArray())
        {
            _lastTried = partition;
            if (TryBegin(partition, now, effects) is { } incoming) return incoming;
        }
        return null;
    }

    private IncomingPartition? TryBegin(int partition, TimeSpan now, List<ReceiveEffect> effects)
    {
        var placement = new Placement(_view, Defaults);
        var owners = placement.SendersOf(partition);
        if (owners.Length == 0)
        {
            effects.Add(new ReceiveEffect.TellLost(Ring.Epoch, Ring.PlanId, partition));
            return null;
        }
        // An acknowledged write might be on none of a minority of its key's primaries.
        var gained = placement.SourcesOf(partition);
        if (gained.Prepend(owners).FirstOrDefault(group => group.Count(_view.IsHealthy) * 2 < group.Length) is { } few)
        {
            _waiting[partition] = $"{few.Count(_view.IsHealthy)} of its {few.Length} owners answer ({string.Join(", ", few)})";
            return null;
        }
        if (placement.AwaitedSourceOf(partition) is { } awaited)
        {
            _waiting[partition] = $"node {awaited} is down, and may hold writes that no other owner has";
            return null;
        }
        _waiting.Remove(partition);
        var healthy = owners.Where(owner => owner != _view.Self && _view.IsHealthy(owner)).ToArray();
        if (owners.Contains(_view.Self) && gained.All(group => group.Length == 0))
        {
            // This owner only moves forward in the list, and no other node has keys for it.
            _received.Add(partition);
            effects.Add(new ReceiveEffect.TellReceived(Ring.Epoch, Ring.PlanId, partition, 0, 0));
            return null;
        }
        if (healthy.Length == 0) return null;
        // The source differs by partition and by receiver, so that no owner has to send everything.
        var first = (partition + placement.ReceiversOf(partition).IndexOf(_view.Self)) % healthy.Length;
        var saved = savedCursor() is { } cursor && cursor.PlanId == Ring.PlanId && cursor.Partition == partition ? cursor.After : (StorageKey?)null;
        return new IncomingPartition(partition, _view.Ring, [.. healthy.Skip(first), .. healthy.Take(first)], saved, now);
    }

    private void Next(IncomingPartition incoming, List<ReceiveEffect> effects)
    {
        if (!incoming.IsCopied) AskChunk(incoming, effects);
        else if (incoming.IsRefill) End(incoming, ReceiveEffect.GoOn.Instance, effects);
        else if (incoming.NextToCompare is { } owner) effects.Add(new ReceiveEffect.Compare(incoming, owner));
        else Finish(incoming, effects);
    }

    private void AskChunk(IncomingPartition incoming, List<ReceiveEffect> effects)
    {
        var isLost = incoming.IsRefill ? !_view.IsHealthy(incoming.Source) : _view.AddressOf(incoming.Source) is null;
        if (isLost) GiveUp(incoming, $"node {incoming.Source} is not known", effects);
        else effects.Add(new ReceiveEffect.AskChunk(incoming, incoming.Source, incoming.Cursor));
    }

    private void Finish(IncomingPartition incoming, List<ReceiveEffect> effects)
    {
        _current = null;
        _received.Add(incoming.Partition);
        effects.Add(new ReceiveEffect.TellReceived(Ring.Epoch, Ring.PlanId, incoming.Partition, incoming.Keys, incoming.Bytes));
        effects.Add(ReceiveEffect.GoOn.Instance);
    }

    private void GiveUp(IncomingPartition incoming, string why, List<ReceiveEffect> effects)
    {
        if (!incoming.IsRefill) _waiting[incoming.Partition] = why;
        End(incoming, ReceiveEffect.Rest.Instance, effects);
    }

    private void End(IncomingPartition incoming, ReceiveEffect then, List<ReceiveEffect> effects)
    {
        _refills.Remove(incoming.Partition);
        _current = null;
        effects.Add(then);
    }

    private IncomingPartition? BeginRefill(TimeSpan now) => _refills.Count > 0 && _refills.First() is var (partition, from)
        ? new IncomingPartition(partition, _view.Ring, [from], resumeAfter: null, now) { IsRefill = true }
        : null;
}
