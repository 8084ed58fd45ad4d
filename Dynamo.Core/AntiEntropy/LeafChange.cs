using Dynamo.Core.Ring;
using Dynamo.Core.Storage;

namespace Dynamo.Core.AntiEntropy;

/// <summary>All that the hash trees need of a write. It holds no key: thousands of them wait at a time, and would make each collection of garbage slow.</summary>
/// <param name="Token">That of the key.</param>
/// <param name="Digests">Those of the record before and after the write, combined by XOR.</param>
public readonly record struct LeafChange(Token Token, ulong Digests)
{
    /// <returns>Null: the write does not change the trees. Hints are in none.</returns>
    public static LeafChange? Of(Applied applied) =>
        applied.IsChange && applied.Key.HintFor is null ? new LeafChange(applied.Key.Key.Token, applied.DigestBefore ^ applied.DigestAfter) : null;
}
