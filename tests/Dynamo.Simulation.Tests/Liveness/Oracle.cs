using Dynamo.Core.Buckets;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Simulation.Tests.World;
using Dynamo.Tests.Checker;

namespace Dynamo.Simulation.Tests.Liveness;

/// <summary>
/// Says what a cluster with lasting faults owes its users. It takes the ring from the product, and everything else from
/// the processes and disks of the simulation: it reads no gap, status or failure detector.
/// </summary>
internal sealed class Oracle(SimCluster cluster)
{
    private readonly HashRing _ring = cluster.State.Ring.Serving;
    private readonly int _maxN = cluster.Shape.Buckets.Values.Append(cluster.Shape.Default).Max(b => b.Quorum.N);

    // The row starts with the number of open moves.
    private readonly bool _isChangingN = cluster.Members.Any(node => node.Engine!.GetMeta("resizes") is [> 0, ..]);

    public IEnumerable<int> Partitions => Enumerable.Range(0, _ring.PartitionCount);

    /// <summary>Any W nodes may be the ones that hold a write. While N changes, nobody knows the W of earlier writes.</summary>
    public bool CanBackUp
    {
        get
        {
            var copies = _isChangingN ? 1 : cluster.Shape.MaxLosses + 1;
            var down = _ring.Nodes.Count(id => !Node(id).Process.IsAlive);
            return Partitions.Select(RangeOf).All(range =>
                down + Primaries(range).Count(node => node.Process.IsAlive && !Holds(node, range)) < copies);
        }
    }

    public static bool TakesWrites(SimNode node) => node.Process.IsAlive && node.Disk.TakesWrites;

    public KeyRange RangeOf(int partition) => new(_ring.Tokens(partition).First, _ring.Tokens(partition).Last);

    public static KeyRange RangeOf(Key key) => new(key.Stored.Token, key.Stored.Token);

    public static KeyRange RangeOfCollection(Key item) =>
        new(item.Stored.CollectionTokens.First, item.Stored.CollectionTokens.Last);

    /// <param name="n">Null: the owners under the largest N.</param>
    public SimNode[] Primaries(KeyRange range, int? n = null) =>
        [.. _ring.Primaries(_ring.PartitionOf(range.First), n ?? _maxN).ToArray().Select(Node)];

    /// <summary>A lost write may be on any other owner, full or not. A founder that never ran holds nothing.</summary>
    public bool CanRefill(SimNode node, KeyRange range) =>
        TakesWrites(node) && Primaries(range).All(owner => owner.Process.IsAlive || owner.Engine is null);

    /// <summary>While N changes, a write may be on any majority of the primaries under the former N.</summary>
    public bool CanRead(KeyRange range, QuorumRules quorum)
    {
        var former = _isChangingN ? Primaries(range, cluster.Shape.Default.Quorum.N) : [];
        var needed = _isChangingN ? (former.Length / 2) + 1 : 0;
        return Primaries(range, quorum.N).Count(node => Holds(node, range)) >= quorum.R
            && former.Count(node => Holds(node, range)) >= needed;
    }

    /// <summary>A feed needs a majority of each partition, which must also take the write-back of an event.</summary>
    public bool CanFollow(int n) => (
        from range in Partitions.Select(RangeOf)
        from size in new[] { n, _isChangingN ? cluster.Shape.Default.Quorum.N : n }
        let primaries = Primaries(range, size)
        select 2 * primaries.Count(node => Holds(node, range) && TakesWrites(node)) > primaries.Length).All(isMet => isMet);

    /// <summary>The write needs a coordinator that is a primary, or else a fallback for a dead primary.</summary>
    public bool CanWrite(KeyRange range, QuorumRules quorum)
    {
        var primaries = Primaries(range, quorum.N);
        var fallbacks = _ring.Nodes.Select(Node).Except(primaries).Where(node => node.Process.IsAlive).ToArray();
        var hasCoordinator = primaries.Any(TakesWrites)
            || (primaries.Any(node => !node.Process.IsAlive) && fallbacks.Length > 0 && fallbacks.All(TakesWrites));
        return hasCoordinator && primaries.Concat(fallbacks).Count(TakesWrites) >= quorum.W;
    }

    /// <summary>A linearizable key needs a majority. A disk that is down to its reserve votes in gets and deletes.</summary>
    public bool CanVote(KeyRange range, int n, bool storesValue)
    {
        var primaries = Primaries(range, n);
        var voters = primaries.Count(node =>
            Holds(node, range) && (storesValue ? node.Disk.TakesWrites : node.Disk is { IsFull: false, IsHung: false }));
        return 2 * voters > primaries.Length;
    }

    public bool Holds(SimNode node, KeyRange range) => node.Process.IsAlive && (CanRefill(node, range)
        || !node.Disk.Losses.Exists(lost => lost.First.Value <= range.Last.Value && range.First.Value <= lost.Last.Value));

    private SimNode Node(NodeId id) => cluster.Nodes.Single(node => node.Id == id);
}
