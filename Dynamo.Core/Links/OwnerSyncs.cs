using Dynamo.Core.Ring;
using Dynamo.Core.Versioning;

namespace Dynamo.Core.Links;

/// <summary>
/// The other owners with which a first owner has synced its partitions, and for which proof. Under one settled layout no
/// write moves, so the owners may take part one by one, as they come up.
/// </summary>
/// <param name="Layout">The <c>Placement.SettledId</c>.</param>
/// <param name="Store">Of the first owner.</param>
internal sealed record OwnerSyncs(uint Layout, StoreId Store)
{
    private readonly Dictionary<(int Partition, NodeId Owner), TimeSpan> _starts = [];

    /// <param name="start">Of a proof whose gathering had ended before the sync began.</param>
    public void Synced(int partition, NodeId owner, TimeSpan start) => _starts[(partition, owner)] = start;

    /// <summary>The first owner has all writes from before this time that these owners had; null: one has not synced.</summary>
    public TimeSpan? CompleteBefore(int partition, params IEnumerable<NodeId> owners) =>
        owners.All(owner => _starts.ContainsKey((partition, owner))) ? owners.Min(owner => _starts[(partition, owner)]) : null;
}
