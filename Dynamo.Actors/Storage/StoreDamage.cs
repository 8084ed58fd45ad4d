using Akka.Event;
using Dynamo.Actors.Telemetry;
using Dynamo.Core.Ring;

namespace Dynamo.Actors.Storage;

/// <summary>A reader has met a record that cannot be read, for the node's <see cref="StoreDamage"/>.</summary>
internal sealed record DamagedRecord(StorageKey Key, string Reason);

/// <summary>The damaged records of the node's store. Several readers meet the same ones: each record is logged and counted once.</summary>
internal sealed class StoreDamage(NodeId self, ILoggingAdapter log)
{
    private readonly HashSet<StorageKey> _met = [];

    /// <summary>What the operator is told; null: no damaged record was met.</summary>
    public string? Warning => _met.Count == 0 ? null
        : $"damaged records in the store of node {self}: {_met.Count}{(_met.Count < DamagedRecords.MaxTold ? "" : " or more")}. "
            + "The count is since the node started; the store drops such records, and their other replicas refill them";

    public void Note(DamagedRecord damaged)
    {
        if (_met.Count >= DamagedRecords.MaxTold || !_met.Add(damaged.Key)) return;
        NodeMetrics.DamagedRecords.Add(1);
        log.Error("a record is skipped: {0}", damaged.Reason);
    }
}
