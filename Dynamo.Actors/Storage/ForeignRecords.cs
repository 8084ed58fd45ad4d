using Dynamo.Core.Replicas;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;

namespace Dynamo.Actors.Storage;

/// <summary>Asks the scanner for the partitions in which the node holds hints or stray copies.</summary>
internal sealed record FindForeignRecords(Placement Owners);

/// <param name="Partitions">Null: the store cannot tell.</param>
internal sealed record ForeignRecordsFound(PartitionSet? Partitions);

/// <summary>Asks the scanner whether the store has records that a push to the other owners would leave out.</summary>
internal sealed record FindLeftovers(Placement Owners);

/// <param name="Reason">Null: it has none.</param>
internal sealed record Leftovers(string? Reason);

/// <summary>Finds the records that a store holds for other nodes, with one seek for each partition that has any.</summary>
internal static class ForeignRecords
{
    public static ForeignRecordsFound Find(IStorageEngine engine, HintsUnderWay underWay, Placement owners)
    {
        var ring = owners.View.Ring;
        try
        {
            // Before the store is asked: a hint that reaches it meanwhile is found there.
            var all = underWay.Keys().Select(key => ring.PartitionOf(key.Token))
                .Concat(Hinted(engine, ring)).Concat(Strays(engine, owners));
            return new(all.Aggregate(PartitionSet.Empty, (set, partition) => set.Add(partition)));
        }
        catch (StoreException)
        {
            return new(null);
        }
    }

    public static Leftovers FindLeftovers(IStorageEngine engine, Placement owners)
    {
        if (engine.Figures.Hints > 0) return new("this node holds hints");
        try
        {
            return new(Strays(engine, owners).Any() ? "this node still holds partitions that it no longer owns" : null);
        }
        catch (StoreException e)
        {
            return new(e.Message);
        }
    }

    /// <summary>The partitions of other nodes that have a record here.</summary>
    public static IEnumerable<int> Strays(IStorageEngine engine, Placement owners)
    {
        var (ring, self) = (owners.View.Ring, owners.View.Self);
        for (var partition = 0; partition < ring.PartitionCount; partition++)
        {
            if (owners.IsOwner(self, partition)) continue;
            var first = ring.Tokens(partition).First;
            while (partition + 1 < ring.PartitionCount && !owners.IsOwner(self, partition + 1)) partition++;
            if (engine.ScanSummaries(first, ring.Tokens(partition).Last, null, 1) is [var stray, ..])
                yield return partition = ring.PartitionOf(stray.Key.Token);
        }
    }

    private static IEnumerable<int> Hinted(IStorageEngine engine, HashRing ring)
    {
        foreach (var (owner, _) in engine.HintCounts())
        {
            for (StorageKey? after = null; engine.ScanHints(owner, after, 1) is [var (key, _), ..];)
            {
                var partition = ring.PartitionOf(key.Token);
                yield return partition;
                after = StorageKey.FromEncoded(key.Encoded, ring.Tokens(partition).Last);
            }
        }
    }
}
