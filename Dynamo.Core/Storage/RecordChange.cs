using System.Collections.Immutable;
using Dynamo.Core.Ring;

namespace Dynamo.Core.Storage;

/// <summary>All that the hash trees need of a write. It holds no key: thousands of them wait at a time, and would make each collection of garbage slow.</summary>
/// <param name="Token">That of the key.</param>
/// <param name="Digests">Those of the store's own record before and after the write, combined by XOR; 0: the write changed nothing, or only a hint.</param>
public readonly record struct RecordChange(Token Token, ulong Digests)
{
    public static RecordChange Of(Applied applied) => new(applied.Key.Key.Token, applied.Key.HintFor is null ? applied.DigestBefore ^ applied.DigestAfter : 0);

    public static ImmutableArray<RecordChange> Of(ImmutableArray<Applied> all) => ImmutableArray.CreateRange(all, Of);
}
