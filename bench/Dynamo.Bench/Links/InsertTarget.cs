using Dynamo.Bench.Load;
using Dynamo.Client;

namespace Dynamo.Bench.Links;

/// <summary>
/// Ignores the load's keys and values. Each put inserts a new key with random bytes, so the link can neither coalesce
/// nor compress writes. Gets choose uniformly among the first keys.
/// </summary>
internal sealed class InsertTarget(DynamoClient client, int readableKeys) : ITarget
{
    private int _keys;
    private long _changedBytes;

    /// <summary>Keys and values of all acknowledged puts.</summary>
    public long ChangedBytes => Interlocked.Read(ref _changedBytes);

    public async Task PutAsync(int key, byte[] value)
    {
        var (name, random) = (Keys.NameOf(Interlocked.Increment(ref _keys) - 1), new byte[value.Length]);
        Random.Shared.NextBytes(random);
        await client.PutAsync((DynamoKey)name, random, default(DynamoContext));
        Interlocked.Add(ref _changedBytes, name.Length + random.Length);
    }

    public async Task GetAsync(int key)
    {
        var name = Keys.NameOf(Random.Shared.Next(readableKeys));
        if ((await client.GetAsync((DynamoKey)name)).Values.Count == 0) throw new BenchException($"{name} was not found");
    }

    public ValueTask DisposeAsync() => client.DisposeAsync();
}
