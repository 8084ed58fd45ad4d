using Dynamo.Simulation.Tests.World;
using Dynamo.Tests.Checker;

namespace Dynamo.Simulation.Tests.Liveness;

/// <summary>
/// Never lets all members be up: each outage begins before the last has ended. Most strike one node, which crashes, stops,
/// is paused or is cut off. One may strike a whole zone.
/// </summary>
internal sealed class Outages(SimCluster cluster, History history, Random random)
{
    public static readonly TimeSpan Length = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan Overlap = TimeSpan.FromSeconds(1);
    private readonly HashSet<SimNode> _down = [];
    private readonly int _zoneLoss = cluster.Shape.Zones > 0 && random.Next(3) == 0 ? random.Next(6) : -1;
    private int _count;
    private bool _isOver;

    public IReadOnlyList<Fault> Faults { get; init; } = [Fault.Crash, Fault.Stop, Fault.Pause, Fault.CutOff];

    /// <summary>The nodes that the outages strike in turn; null: any.</summary>
    public IReadOnlyList<SimNode>? Victims { get; init; }

    public IEnumerable<SimNode> Up => cluster.Members.Except(_down);

    public void Begin()
    {
        if (_isOver) return;
        var zone = random.Next(Math.Max(1, cluster.Shape.Zones));
        var struck = _count++ == _zoneLoss ? [.. Up.Where(node => cluster.ZoneOf(node) == $"z{zone}")]
            : Victims is null ? random.GetItems([.. Up], 1) : [Victims[(_count - 1) % Victims.Count]];
        var fault = struck.Length > 1 ? Fault.CutOff : Faults[random.Next(Faults.Count)];
        history.Begin($"{fault}").End = history.Now + Length.TotalSeconds;
        foreach (var node in struck) Strike(node, fault, struck);
        cluster.World.At(Length - Overlap, Begin);
    }

    /// <summary>Returns when all nodes are back.</summary>
    public void End()
    {
        _isOver = true;
        cluster.World.RunUntil(() => _down.Count == 0, 4 * Length);
    }

    private void Strike(SimNode node, Fault fault, SimNode[] companions)
    {
        var (world, others) = (cluster.World, cluster.Nodes.Except(companions).Select(other => other.Id.Name).ToList());
        _down.Add(node);
        world.Note($"{fault} {node.Id}");
        switch (fault)
        {
            case Fault.Stop:
                cluster.Stop(node, () => BackAfter(() => cluster.Start(node)));
                break;
            case Fault.Pause:
                node.Process.Pause();
                BackAfter(node.Process.Resume);
                break;
            case Fault.CutOff:
                others.ForEach(other => world.Network.Cut(node.Id.Name, other));
                BackAfter(() => others.ForEach(other => world.Network.Heal(node.Id.Name, other)));
                break;
            default:
                cluster.Kill(node, losesTail: false);
                BackAfter(() => cluster.Start(node));
                break;
        }

        void BackAfter(Action back) => world.At(Length, () =>
        {
            if (!node.IsGone) back();
            _down.Remove(node);
        });
    }
}
