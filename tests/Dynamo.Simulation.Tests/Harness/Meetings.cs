using Dynamo.Core.Ring;
using Dynamo.Protocol;
using Dynamo.Simulation.Tests.World;

namespace Dynamo.Simulation.Tests.Harness;

/// <summary>What may go on at a node when a fault strikes it.</summary>
public enum Work
{
    /// <summary>A committed plan is not carried out yet.</summary>
    RingChange,

    /// <summary>The node sent or received a chunk of a partition.</summary>
    Transfer,

    /// <summary>The node keeps hints, or others keep hints for it.</summary>
    Hints,

    /// <summary>The node is told that a tombstone may go, or tells others.</summary>
    Reaping,

    /// <summary>The node's hash tree differs from another owner's, and they look for the difference.</summary>
    Exchange,

    /// <summary>Another fault is active somewhere.</summary>
    OtherFault,
}

/// <summary>Counts which faults struck nodes during which work, and lets chaos wait for a kind of work.</summary>
public sealed class Meetings(SimCluster cluster)
{
    private static readonly TimeSpan Recently = TimeSpan.FromMilliseconds(300);
    private readonly Dictionary<(string Node, Work Work), TimeSpan> _last = [];
    private readonly SortedDictionary<string, int> _counts = [];
    private (Work Work, Action<SimNode> Met)? _awaited;

    /// <summary>The number of strikes by "fault × work"; "fault" alone counts them all.</summary>
    public IReadOnlyDictionary<string, int> Counts => _counts;

    /// <summary>Calls back once, when a node next does this kind of work; replaces an earlier wish.</summary>
    public void Await(Work work, Action<SimNode> met) => _awaited = (work, met);

    public void Forget() => _awaited = null;

    /// <summary>A message arrived.</summary>
    public void Saw(SimProcess at, object message)
    {
        Work? work = message switch
        {
            ChunkRequest or TransferChunk => Work.Transfer,
            ReapBatch => Work.Reaping,
            TreeNodes or TreeHashes or LeafKeys or KeyDigests => Work.Exchange,
            WriteBatch writes when writes.Items.Any(i => i.Cause == WriteCause.Hint || i.HintFor is not null) => Work.Hints,
            _ => null,
        };
        if (work is not { } seen || cluster.Nodes.FirstOrDefault(n => n.Process == at) is not { } node) return;
        _last[(at.Name, seen)] = cluster.World.Now;
        if (_awaited is not { } awaited || awaited.Work != seen) return;
        _awaited = null;
        awaited.Met(node);
    }

    public void Count(Fault fault, SimNode node, bool isOther)
    {
        Add($"{fault}");
        foreach (var work in Enum.GetValues<Work>())
            if (Goes(work, node, isOther)) Add($"{fault} × {work}");
    }

    private bool Goes(Work work, SimNode node, bool isOther) => work switch
    {
        Work.OtherFault => isOther,
        Work.RingChange => !node.State.Ring.IsSettled,
        Work.Hints => cluster.Members.Any(n => n.Engine!.HintCounts().Any(hints => n == node || hints.Owner == node.Id)),
        _ => _last.TryGetValue((node.Id.Name, work), out var at) && cluster.World.Now - at < Recently,
    };

    private void Add(string what) => _counts[what] = _counts.GetValueOrDefault(what) + 1;
}
