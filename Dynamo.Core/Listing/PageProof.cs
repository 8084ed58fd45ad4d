using Dynamo.Core.Ring;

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

    /// <summary>The proof of a replica's keys up to one, and their number.</summary>
    /// <param name="upTo">Null: up to the end of the partition.</param>
    /// <returns>Null: the replica's page ends earlier.</returns>
    public static (PageProof Proof, int Names)? Of(ReplicaPage page, StorageKey? upTo, bool judgesLiveness)
    {
        if (!page.IsEnd && (upTo is null || StorageKey.Compare(page.ScannedTo!.Value, upTo.Value) < 0)) return null;
        var (proof, names) = (default(PageProof), 0);
        foreach (var listed in page.Keys)
        {
            if (upTo is { } last && StorageKey.Compare(listed.Key, last) > 0) break;
            proof = proof.With(listed.Digest, listed.IsLive || !judgesLiveness);
            names++;
        }
        return (proof, names);
    }

    public PageProof With(ulong digest, bool isLive) => new(Digests + digest, isLive ? Dead : Dead + digest);
}
