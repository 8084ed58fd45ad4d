using Dynamo.Core.Feeds;
using Dynamo.Core.Indexes;
using Dynamo.Core.Replicas;
using Dynamo.Core.Ring;

namespace Dynamo.Actors.Indexes;

/// <summary>What one node does for an index, by its view.</summary>
/// <param name="Keepers">See <see cref="IndexGeneration.Followers"/>.</param>
/// <param name="Backed">The slices for which the node is the standby, by their owner.</param>
/// <param name="Peers">The nodes whose reports it needs.</param>
internal sealed record IndexDuties(
    NodeId Self, NodeId[] Keepers, SliceSet Owned, (NodeId Owner, SliceSet Slices)[] Backed, NodeId[] Peers)
{
    /// <summary>The node reports the index, and keeps its cursor or stands by for that.</summary>
    public bool IsKeeper => Keepers.Contains(Self);

    public bool IsFirstKeeper => Keepers is [var first, ..] && first == Self;

    public bool IsNone => !IsKeeper && Owned.IsEmpty && Backed.Length == 0;

    /// <param name="ownersOf">By bucket.</param>
    public static IndexDuties Of(ClusterView view, IndexGeneration index, Func<string, SliceOwners> ownersOf)
    {
        var (self, keepers) = (view.Self, index.Followers(view));
        var none = new IndexDuties(self, keepers, default, [], []);
        if (index.Declaration is null) return none;
        var owners = ownersOf(index.Bucket);
        var backed = owners.BackedBy(self);
        var peers = none.IsKeeper ? owners.Nodes.Union(keepers).Except([self]) : backed.Select(of => of.Owner);
        return new(self, keepers, owners.OwnedBy(self), backed, [.. peers]);
    }
}
