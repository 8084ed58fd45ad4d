using Dynamo.Core.Membership;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Simulation.Tests.World;
using Dynamo.Tests.Checker;

namespace Dynamo.Simulation.Tests.Harness;

/// <summary>
/// A write is promised to survive the loss of W - 1 copies. So that many nodes may lose data, and as many again whenever
/// the disks show that the earlier losses are repaired.
/// </summary>
internal sealed class LossBudget(SimCluster cluster, History history)
{
    private readonly HashSet<NodeId> _unrepaired = [];
    private readonly List<NodeId[]> _lostAtOnce = [];
    private readonly HashSet<(RingVersion Ring, BucketTable Buckets)> _placements = [];
    private double _lastLossAt;

    /// <summary>The number of times that a repair made room for another node's loss.</summary>
    public int Renewals { get; private set; }

    public bool TryLose(NodeId node)
    {
        if (!_unrepaired.Contains(node) && _unrepaired.Count >= cluster.Shape.MaxLosses)
        {
            if (_unrepaired.Count == 0 || !IsRepaired()) return false;
            _unrepaired.Clear();
            Renewals++;
        }
        _unrepaired.Add(node);
        _lastLossAt = history.Now;
        _lostAtOnce.Add([.. _unrepaired]);
        NotePlacement();
        history.Losses.Add(history.Now);
        return true;
    }

    /// <summary>Whether the nodes that lost data at once were a majority of a partition's primaries, then or since.</summary>
    /// <param name="key">Null: of any of the bucket's partitions.</param>
    public bool MayHaveLostMajority(string bucket, StorageKey? key)
    {
        // No N is below two, so one loss is never that of a majority.
        if (_lostAtOnce.TrueForAll(nodes => nodes.Length < 2)) return false;
        NotePlacement();
        return (
            from placement in _placements
            let n = placement.Buckets[bucket].Entry?.Options.Quorum.N ?? cluster.Shape.Default.Quorum.N
            from ring in new[] { placement.Ring.Serving, placement.Ring.To }
            from partition in key is { } one ? [ring.PartitionOf(one.Token)] : Enumerable.Range(0, ring.PartitionCount)
            let primaries = ring.Primaries(partition, n).ToArray()
            from lost in _lostAtOnce
            select 2 * primaries.Count(lost.Contains) > primaries.Length).Contains(true);
    }

    private void NotePlacement()
    {
        if (cluster.State is { Ring.To.IsNone: false } state) _placements.Add((state.Ring, state.BucketTable));
    }

    // A memory store or a removed node loses its data some time after the decision.
    private bool IsRepaired()
    {
        if (cluster.IsVolatile || history.Now == _lastLossAt || !cluster.State.Ring.IsSettled) return false;
        var removals = history.Periods.Where(period => period.Name == History.Removal).Select(period => period.End);
        var lostBy = removals.Append(_lastLossAt).Max();
        Operation[] exposed = [.. history.Operations.Where(o => o.IsWrite && o.Start <= lostBy)];
        return lostBy < history.Now && cluster.Members.All(IsWhole) && exposed.All(write => write.End >= write.Start)
            && exposed.Select(write => write.Key).Where(key => key.Name != "").Distinct().All(key => IsOnAllPrimaries(key.Stored));
    }

    private static bool IsWhole(SimNode node) =>
        node is { Process.IsAlive: true, Disk.HasDamagedRecord: false, Engine: { Gaps.IsEmpty: true, Figures.Hints: 0 } };

    private bool IsOnAllPrimaries(StorageKey key)
    {
        var clocks = cluster.Members.ToDictionary(node => node, node => node.Engine!.Read(new RecordKey(key)).Versions.Clock);
        return cluster.PrimariesOf(key).All(node => clocks.TryGetValue(node, out var own) && clocks.Values.All(own.Covers));
    }
}
