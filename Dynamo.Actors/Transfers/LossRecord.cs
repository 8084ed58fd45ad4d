using System.Collections.Immutable;
using Akka.Event;
using Dynamo.Actors.Storage;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Core.Wire;

namespace Dynamo.Actors.Transfers;

/// <summary>
/// The partitions that this node serves again although no complete replica was left. They stay in the store until an
/// operator accepts the loss, so that no later backup passes as complete. Thread-safe.
/// </summary>
internal sealed class LossRecord(IStorageEngine engine, ILoggingAdapter log)
{
    private const string Name = "losses";
    private readonly Lock _lock = new();

    /// <summary>By partition, the largest N whose buckets may lack writes.</summary>
    public ImmutableSortedDictionary<int, int> UpToN { get; private set; } = Read(engine.TryGet(Name, log) ?? []);

    public PartitionSet Partitions => UpToN.Keys.Aggregate(PartitionSet.Empty, (all, partition) => all.Add(partition));

    public Task AddAsync(int partition, int n)
    {
        lock (_lock) return SaveAsync(UpToN.SetItem(partition, Math.Max(n, UpToN.GetValueOrDefault(partition))));
    }

    public Task ClearAsync()
    {
        lock (_lock) return SaveAsync(UpToN.Clear());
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
        foreach (var (partition, n) in UpToN = losses)
        {
            to.Count(partition);
            to.Count(n);
        }
        return engine.SetMetaAsync(Name, to.ToArray());
    }
}
