using Dynamo.Core.Ring;

namespace Dynamo.Core.AntiEntropy;

/// <summary>
/// A node's first keys in some leaves, with their digests. A leaf of a large collection has more keys than fit a message.
/// </summary>
/// <param name="Leaves">The number of leaves that the page covers to their end.</param>
/// <param name="CutAt">The page's last key, if it ends within the first leaf; otherwise null.</param>
internal sealed record LeafPage(Dictionary<StorageKey, ulong> Digests, int Leaves, StorageKey? CutAt = null)
{
    /// <summary>The part of this page that a shorter one covers too.</summary>
    /// <param name="last">The last token of the shorter page's last whole leaf.</param>
    public IEnumerable<KeyValuePair<StorageKey, ulong>> Within(LeafPage shorter, Token last) => Digests.Where(entry =>
        shorter.CutAt is { } cut ? StorageKey.Compare(entry.Key, cut) <= 0 : entry.Key.Token.Value <= last.Value);
}
