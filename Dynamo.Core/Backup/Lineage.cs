using System.Globalization;
using Dynamo.Core.Membership;

namespace Dynamo.Core.Backup;

/// <summary>The identity of a cluster. Its name is not enough, because a rebuilt cluster has the same name.</summary>
/// <param name="Founding">The current founding id.</param>
/// <param name="Former">The foundings that the cluster has merged with or restored.</param>
internal sealed record Lineage(string Cluster, long Founding, IReadOnlyList<long> Former)
{
    /// <summary>The founding of a backup whose manifest names none.</summary>
    public const long NoId = 0;

    public IEnumerable<long> Foundings => Former.Prepend(Founding);

    /// <summary>Whether a backup that was made under the given lineage belongs to this cluster.</summary>
    public bool Owns(Lineage backup) =>
        backup.Cluster == Cluster && (backup.Founding == Founding || Former.Contains(backup.Founding));

    public static Lineage Of(string cluster, ClusterState state) => new(
        cluster, state.Header.FoundingId,
        [.. state.Entries.All(EntryTag.FormerFounding).Select(entry => IdOf(entry.Name)).OfType<long>()]);

    /// <summary>Adds foundings to the cluster's set.</summary>
    public static ClusterState Adopt(ClusterState state, params IEnumerable<long> foundings) =>
        state.With(foundings.Aggregate(TaggedEntries.Empty, (entries, id) =>
            entries.With(EntryTag.FormerFounding, id.ToString(CultureInfo.InvariantCulture), new(1))));

    /// <summary>Keeps the backups of the former state the cluster's own, across a new founding id.</summary>
    public static ClusterState Track(ClusterState former, ClusterState state)
    {
        // No backup is made without a ring. A lone founder drops its header when it meets its cluster.
        if (former.Ring.To.IsNone || former.Header.FoundingId == NoId) return state;
        return former.Header.FoundingId == state.Header.FoundingId ? state : Adopt(state, former.Header.FoundingId);
    }

    private static long? IdOf(string name) =>
        long.TryParse(name, NumberStyles.None, CultureInfo.InvariantCulture, out var id) ? id : null;
}
