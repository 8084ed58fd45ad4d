namespace Dynamo.Core.Listing;

/// <summary>
/// Stands for all records in a range. Like a node of a Merkle tree, equal proofs mean equal digests. A digest stays the
/// same when a value expires, so the dead records have a sum of their own.
/// </summary>
/// <param name="Digests">The sum of all digests.</param>
/// <param name="Dead">The sum of the digests of the deleted and expired records.</param>
internal readonly record struct PageProof(ulong Digests, ulong Dead)
{
    /// <summary>
    /// False: a witness need not judge liveness. As in a get, a live value wins over a buried copy with its digest.
    /// </summary>
    public bool HasDead => Dead != 0;

    public PageProof With(ulong digest, bool isLive) => new(Digests + digest, isLive ? Dead : Dead + digest);
}
