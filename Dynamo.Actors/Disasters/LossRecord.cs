using System.Collections.Immutable;
using Akka.Event;
using Dynamo.Actors.Storage;
using Dynamo.Core.Losses;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;

namespace Dynamo.Actors.Disasters;

/// <summary>
/// The <see cref="LostPartitions"/> that this node reports: those in its store, and those that gossip has kept for it.
/// They stay until an operator accepts the loss, so that no later backup passes as complete. Thread-safe.
/// </summary>
internal sealed class LossRecord(NodeId self, IStorageEngine engine, ILoggingAdapter log)
{
    private const string Name = "losses";
    private readonly Lock _lock = new();
    private LostPartitions _stored = LostPartitions.Read(engine.TryGet(Name, log));
    private LostPartitions _gossiped = LostPartitions.None;

    /// <summary>By partition, the largest N whose buckets may lack writes.</summary>
    public ImmutableSortedDictionary<int, int> UpToN => All.UpToN;

    private LostPartitions All => _stored.With(_gossiped);

    /// <summary>The partitions with losses in a ring of so many.</summary>
    public PartitionSet PartitionsOf(int count) =>
        All.Rescaled(count).UpToN.Keys.Aggregate(PartitionSet.Empty, (all, partition) => all.Add(partition));

    /// <inheritdoc cref="LostPartitions.Into"/>
    public ClusterState Into(ClusterState state) => engine.IsVolatile ? state : _stored.Into(state, self);

    /// <summary>
    /// Follows gossip and splits of the ring. If a save fails, the former record still names the same tokens.
    /// </summary>
    public void Use(ClusterState state)
    {
        var count = state.Ring.To.PartitionCount;
        lock (_lock)
        {
            _gossiped = LostPartitions.In(state, LostPartitions.HeldBy(self, state));
            if (count == 0 || count == _stored.Count) return;
            _stored = _stored.Rescaled(count);
            if (!_stored.UpToN.IsEmpty) _ = SaveAsync(_stored);
        }
    }

    /// <param name="count">The partition count of the ring that has this partition.</param>
    public Task AddAsync(int partition, int count, int n)
    {
        lock (_lock) return SaveAsync(_stored.With(new(count, LostPartitions.None.UpToN.Add(partition, n))));
    }

    /// <summary>Clears the store's share. <see cref="LostPartitions.Accept"/> clears the gossiped one.</summary>
    public Task ClearAsync()
    {
        lock (_lock) return SaveAsync(LostPartitions.None with { Count = _stored.Count });
    }

    private Task SaveAsync(LostPartitions losses)
    {
        _stored = losses;
        return engine.SetMetaAsync(Name, losses.ToBytes());
    }
}
