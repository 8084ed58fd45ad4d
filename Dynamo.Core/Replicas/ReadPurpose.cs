namespace Dynamo.Core.Replicas;

/// <summary>The kinds of read, by the replicas that they need: see <see cref="ReadQuorums"/>.</summary>
internal enum ReadPurpose
{
    /// <summary>A get. Fallbacks count towards its R, so the get counts R and PR itself, and only former Ns add groups.</summary>
    Get,

    /// <summary>The get of an item that a query without PR has listed. The get's own PR only keeps fallbacks out.</summary>
    QueriedGet,

    /// <summary>A page of a listing or query.</summary>
    Page,

    /// <summary>A page that needs what one with PR needs, whatever its own PR.</summary>
    Export,

    /// <summary>A restore's comparison with the cluster, which must meet every write quorum.</summary>
    Restore,

    /// <summary>The state of a feed's event, which a majority must hold.</summary>
    Feed,
}
