using System.Collections.Immutable;
using Akka.Event;
using Dynamo.Actors.Storage;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Core.Wire;

namespace Dynamo.Actors.Transfers;

/// <summary>
/// The partitions that this node serves again although no complete replica was left. They stay in the store until an
/// operator accepts the loss, so that no later backup passes as complete. Thread-safe.
/// </summary>
internal sealed class LossRecord
{
    private const string Name = "losses";

    // No partition has this number. From feature level 0.8.0 on, its entry is the partition count of the others.
    private const int CountEntry = HashRing.MaxPartitions;
    private readonly Lock _lock = new();
    private readonly IStorageEngine _engine;
    private int _count;
    private bool _savesCount;

    public LossRecord(IStorageEngine engine, ILoggingAdapter log)
    {
        var saved = Read(engine.TryGet(Name, log) ?? []);
        (_engine, _count, UpToN) = (engine, saved.GetValueOrDefault(CountEntry), saved.Remove(CountEntry));
    }

    /// <summary>By partition, the largest N whose buckets may lack writes.</summary>
    public ImmutableSortedDictionary<int, int> UpToN { get; private set; }

    /// <summary>The partitions with losses in a ring of so many.</summary>
    public PartitionSet PartitionsOf(int count)
    {
        lock (_lock) return Rescaled(UpToN, _count, count).Keys.Aggregate(PartitionSet.Empty, (all, partition) => all.Add(partition));
    }

    /// <summary>Follows a split of the ring. If a save fails, the former record still names the same tokens.</summary>
    public void Use(ClusterState state)
    {
        var (count, savesCount) = (state.Ring.To.PartitionCount, state.Level >= FeatureLevel.V080);
        lock (_lock)
        {
            if (count == 0 || (count, savesCount) == (_count, _savesCount)) return;
            (UpToN, _count, _savesCount) = (Rescaled(UpToN, _count, count), count, savesCount);
            if (savesCount && !UpToN.IsEmpty) _ = SaveAsync(UpToN);
        }
    }

    /// <param name="count">The partition count of the ring that has this partition.</param>
    public Task AddAsync(int partition, int count, int n)
    {
        lock (_lock) return SaveAsync(Rescaled([KeyValuePair.Create(partition, n)], count, _count, into: UpToN));
    }

    public Task ClearAsync()
    {
        lock (_lock) return SaveAsync(UpToN.Clear());
    }

    // A count of 0 is unknown, and taken for the other.
    private static ImmutableSortedDictionary<int, int> Rescaled(
        IEnumerable<KeyValuePair<int, int>> losses, int from, int to, ImmutableSortedDictionary<int, int>? into = null)
    {
        (from, to) = from == 0 || to == 0 ? (1, 1) : (from, to);
        var rescaled = into ?? ImmutableSortedDictionary<int, int>.Empty;
        foreach (var (partition, n) in losses)
        {
            foreach (var part in Enumerable.Range(partition * to / from, Math.Max(1, to / from)))
                rescaled = rescaled.SetItem(part, Math.Max(n, rescaled.GetValueOrDefault(part)));
        }
        return rescaled;
    }

    private static ImmutableSortedDictionary<int, int> Read(byte[] saved)
    {
        var losses = ImmutableSortedDictionary<int, int>.Empty;
        for (var from = new ByteReader(saved); !from.AtEnd;) losses = losses.SetItem(from.Int(), from.Int());
        return losses;
    }

    private Task SaveAsync(ImmutableSortedDictionary<int, int> losses)
    {
        var to = new ByteWriter(256);
        UpToN = losses;
        foreach (var (partition, n) in _savesCount && !losses.IsEmpty ? losses.Add(CountEntry, _count) : losses)
        {
            to.Count(partition);
            to.Count(n);
        }
        return _engine.SetMetaAsync(Name, to.ToArray());
    }
}
