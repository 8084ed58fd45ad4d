using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Simulation.Tests.World;
using Dynamo.Tests.Checker;

namespace Dynamo.Simulation.Tests;

/// <summary>
/// A write is promised to survive the loss of W - 1 copies. So that many nodes may lose data, and as many again whenever
/// the disks show that the earlier losses are repaired.
/// </summary>
internal sealed class LossBudget(SimCluster cluster, History history)
{
    private readonly HashSet<NodeId> _unrepaired = [];
    private double _lastLossAt;

    /// <summary>The most nodes whose losses were unrepaired at one time.</summary>
    public int MaxAtOnce { get; private set; }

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
        (MaxAtOnce, _lastLossAt) = (Math.Max(MaxAtOnce, _unrepaired.Count), history.Now);
        history.Losses.Add(history.Now);
        return true;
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
