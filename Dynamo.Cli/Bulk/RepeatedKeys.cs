using System.IO.Hashing;
using Dynamo.Client;

namespace Dynamo.Cli.Bulk;

/// <summary>Counts the keys that occur more than once, in a fixed-size table of 62-bit hashes.</summary>
/// <param name="capacity">Distinct keys to track. The default takes 64 MB.</param>
internal sealed class RepeatedKeys(int capacity = 7_000_000)
{
    private const ulong Used = 1;
    private const ulong Repeated = 2;

    // Random, so that no file can make two keys collide.
    private readonly long _seed = Random.Shared.NextInt64();

    // Linear probing. The spare slots keep probes short, and guarantee that each ends.
    private readonly ulong[] _slots = new ulong[capacity + (capacity / 7) + 1];

    public int Distinct { get; private set; }

    public int Count { get; private set; }

    public DynamoKey? First { get; private set; }

    /// <summary>False once a key did not fit. The counts are then lower bounds.</summary>
    public bool IsExact { get; private set; } = true;

    public void Add(DynamoKey key)
    {
        var hash = XxHash3.HashToUInt64(key.ToStorageKey(token: default).Encoded, _seed) >> 2;
        var i = (int)(hash % (ulong)_slots.Length);
        while (_slots[i] != 0 && _slots[i] >> 2 != hash) i = (i + 1) % _slots.Length;
        if (_slots[i] == 0 && Distinct == capacity) IsExact = false;
        else if (_slots[i] == 0)
        {
            _slots[i] = (hash << 2) | Used;
            Distinct++;
        }
        else if ((_slots[i] & Repeated) == 0)
        {
            _slots[i] |= Repeated;
            First ??= key;
            Count++;
        }
    }
}
