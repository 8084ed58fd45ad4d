using Dynamo.Core.Quorum;
using Dynamo.Core.Replicas;
using Dynamo.Core.Versioning;

namespace Dynamo.Core.Requests;

/// <summary>
/// The conditions under which a get that finds nothing proves that the key is absent. The default value is for gets
/// that need no proof: it waits for nobody and proves nothing.
/// </summary>
/// <param name="writeQuorum">The W of the puts that the get must overlap.</param>
/// <param name="possibleHolders">The healthy primaries.</param>
internal readonly struct AbsenceProof(int writeQuorum, PlaceSet possibleHolders)
{
    private readonly int? _writeQuorum = writeQuorum;

    /// <summary>
    /// Nothing is found yet, and a healthy primary has not responded. A put that fallbacks helped to acknowledge may be
    /// on that primary alone.
    /// </summary>
    public bool AwaitsHolder(in RequestQuorum quorum, VersionSet merged) =>
        quorum.IsAnyPending(possibleHolders) && merged.Siblings.IsEmpty;

    /// <summary>Nothing is found, and so many primaries have responded that they overlap every write quorum.</summary>
    public bool IsMet(in RequestQuorum quorum, VersionSet merged, ReplicaSet replicas)
    {
        if (_writeQuorum is not { } w || !merged.Siblings.IsEmpty) return false;
        // While N changes, all current primaries may have missed a write.
        if (replicas.Move is not null) return false;
        var needed = Math.Max(1, replicas.Primaries.Length - w + 1);
        return quorum.ShortfallOf(replicas.Groups(needed)) is null;
    }
}
