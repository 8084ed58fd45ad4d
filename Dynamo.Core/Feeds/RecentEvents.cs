using Dynamo.Core.Ring;
using Dynamo.Core.Storage;

namespace Dynamo.Core.Feeds;

/// <summary>
/// The last state that a consumer got of each recent key. Every replica lists a change, so without this memory each
/// would arrive N times. Forgetting a key only repeats its event.
/// </summary>
/// <param name="capacity">At least the last half of this many keys are remembered.</param>
internal sealed class RecentEvents(int capacity)
{
    public const int EntryBytes = 40;

    // A state's digest includes its key, so two keys with one token only evict each other.
    private Dictionary<Token, ulong> _young = [];
    private Dictionary<Token, ulong> _old = [];

    public long Bytes => (long)EntryBytes * (_young.Count + _old.Count);

    public bool Has(FeedRow row) =>
        (_young.TryGetValue(row.Key.Token, out var state) || _old.TryGetValue(row.Key.Token, out state)) && state == row.State;

    /// <returns>False: this is the key's last event already.</returns>
    public bool TryAdd(FeedRow row)
    {
        if (Has(row)) return false;
        if (_young.Count >= capacity / 2) (_old, _young) = (_young, []);
        _young[row.Key.Token] = row.State;
        return true;
    }
}
