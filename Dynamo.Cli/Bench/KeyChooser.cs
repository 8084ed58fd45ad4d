using System.IO.Hashing;
using System.Runtime.InteropServices;

namespace Dynamo.Cli.Bench;

internal enum Distribution
{
    Uniform,
    Zipfian,
    Latest,
}

/// <summary>Chooses the keys of one of the users, as numbers from 0 in the order in which the keys were written.</summary>
/// <param name="user">The user's number, from 0.</param>
internal sealed class KeyChooser(Distribution distribution, int user, int users)
{
    // YCSB spreads the popularity of so many items over the keys: the most popular one gets 3.8 % of the operations, however many keys there are.
    private const long Items = 10_000_000_000;

    public long Next(Random random, long keys) => distribution switch
    {
        Distribution.Zipfian => Scrambled(Zipfian.Next(random, Items), keys),
        Distribution.Latest => keys - 1 - Zipfian.Next(random, keys),
        // Each user has keys of its own, so no two write one at the same time.
        _ when user < keys => user + (random.NextInt64((keys - user + users - 1) / users) * users),
        _ => random.NextInt64(keys),
    };

    // Popular keys lie anywhere among the others.
    private static long Scrambled(long item, long keys) => (long)(XxHash3.HashToUInt64(MemoryMarshal.AsBytes(new ReadOnlySpan<long>(in item))) % (ulong)keys);
}
