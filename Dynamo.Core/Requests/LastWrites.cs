using Dynamo.Core.Ring;

namespace Dynamo.Core.Requests;

/// <summary>
/// When this node last wrote keys, roughly: keys share places. A get whose last answers come after a write of its key finds that replicas differ, though none has
/// missed anything.
/// </summary>
/// <remarks>All times are from one monotonic clock. Threads may share it: a race only costs or saves a read repair.</remarks>
internal sealed class LastWrites
{
    private const int PlaceBits = 12;
    private readonly long[] _ticks = new long[1 << PlaceBits];

    public void Wrote(StorageKey key, TimeSpan now) => PlaceOf(key) = now.Ticks;

    /// <summary>False: this node has not written the key since then.</summary>
    public bool MayBeSince(StorageKey key, TimeSpan time) => PlaceOf(key) is var last && last != 0 && last >= time.Ticks;

    private ref long PlaceOf(StorageKey key) => ref _ticks[key.Token.Value & ((1 << PlaceBits) - 1)];
}
