using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Core.Wire;

namespace Dynamo.Core.AntiEntropy;

/// <summary>
/// A node's first keys in some leaves, with their digests. A leaf of a large collection has more keys than fit a message.
/// </summary>
/// <param name="Leaves">The number of leaves that the page covers to their end.</param>
/// <param name="CutAt">The page's last key, if it ends within the first leaf; otherwise null.</param>
internal sealed record LeafPage(Dictionary<StorageKey, ulong> Digests, int Leaves, StorageKey? CutAt = null)
{
    private const int DigestBytes = 16;

    /// <summary>Takes as many whole leaves as fit. Only the first leaf is ever cut.</summary>
    /// <param name="leaves">The keys of each leaf, in order. They are enumerated only until the page is full.</param>
    /// <param name="upTo">Cuts the first leaf at this key at the latest.</param>
    public static LeafPage Of(IEnumerable<IEnumerable<KeySummary>> leaves, int maxBytes, StorageKey? upTo)
    {
        var (digests, room, whole) = (new Dictionary<StorageKey, ulong>(), new ByteBudget(maxBytes), 0);
        foreach (var leaf in leaves)
        {
            var (taken, cut) = (new List<KeySummary>(), upTo);
            foreach (var summary in leaf)
            {
                if (upTo is { } end && StorageKey.Compare(summary.Key, end) > 0) break;
                var fits = room.TryTake(summary.Key.Encoded.Length + DigestBytes);
                if (!fits && whole > 0) return new(digests, whole);
                if (!fits)
                {
                    cut = taken[^1].Key;
                    break;
                }
                taken.Add(summary);
            }
            foreach (var summary in taken) digests[summary.Key] = summary.Digest;
            if (cut is not null) return new(digests, 0, cut);
            whole++;
        }
        return new(digests, whole);
    }

    /// <summary>The part of this page that a shorter one covers too.</summary>
    /// <param name="last">The last token of the shorter page's last whole leaf.</param>
    public IEnumerable<KeyValuePair<StorageKey, ulong>> Within(LeafPage shorter, Token last) => Digests.Where(entry =>
        shorter.CutAt is { } cut ? StorageKey.Compare(entry.Key, cut) <= 0 : entry.Key.Token.Value <= last.Value);
}
