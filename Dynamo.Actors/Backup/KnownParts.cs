using Dynamo.Core.Backup;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;

namespace Dynamo.Actors.Backup;

internal sealed record HashedPart(PartDigest Digest, bool HasItems);

/// <summary>
/// The digests from earlier snapshots, so that a backup hashes only the partitions that were written since.
/// </summary>
internal sealed class KnownParts
{
    private readonly Dictionary<(Token First, Token Last), (long Commit, HashedPart Part)> _parts = [];

    // A later snapshot may have hashed the range first.
    public HashedPart? Find((Token First, Token Last) range, IStoreSnapshot records) =>
        _parts.TryGetValue(range, out var known) && known.Commit <= records.Commit && !records.Gaps.Overlaps(range.First, range.Last)
        && !records.MayDifferFrom(known.Commit, range.First, range.Last) ? known.Part : null;

    public void Add((Token, Token) range, IStoreSnapshot records, HashedPart part) =>
        _parts[range] = (records.Commit, part);

    public void Forget((Token, Token) range) => _parts.Remove(range);
}
