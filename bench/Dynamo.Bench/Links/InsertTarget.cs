using Dynamo.Bench.Load;
using Dynamo.Client;

namespace Dynamo.Bench.Links;

/// <summary>
/// Ignores the load's keys and values. Each put inserts a new key with random bytes, so the link can neither coalesce
/// nor compress writes. Gets choose uniformly among the first keys.
/// </summary>
internal sealed class InsertTarget(DynamoClient client, int readableKeys) : ITarget
{
    private const int FillTries = 20;
    private int _inserts;
    private long _changedBytes;

    /// <summary>Keys and values of all acknowledged puts.</summary>
    public long ChangedBytes => Interlocked.Read(ref _changedBytes);

    /// <summary>Writes the keys that gets read. Retries, since nodes that have just started may shed load.</summary>
    public Task FillAsync(int valueBytes, ParallelOptions workers) => Parallel.ForAsync(0, readableKeys, workers, async (key, stop) =>
    {
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                await WriteAsync(key, valueBytes, mayExist: attempt > 1);
                return;
            }
            catch (DynamoException) when (attempt < FillTries)
            {
                await Task.Delay(TimeSpan.FromSeconds(1), stop);
            }
        }
    });

    public Task PutAsync(int key, byte[] value) =>
        WriteAsync(readableKeys + Interlocked.Increment(ref _inserts), value.Length, mayExist: false);

    public async Task GetAsync(int key)
    {
        var name = Keys.NameOf(Random.Shared.Next(readableKeys));
        if ((await client.GetAsync((DynamoKey)name)).Values.Count == 0) throw new BenchException($"{name} was not found");
    }

    public ValueTask DisposeAsync() => client.DisposeAsync();

    private async Task WriteAsync(int key, int valueBytes, bool mayExist)
    {
        var (name, value) = (Keys.NameOf(key), new byte[valueBytes]);
        Random.Shared.NextBytes(value);
        if (mayExist) await client.OverwriteAsync((DynamoKey)name, value);
        else await client.PutAsync((DynamoKey)name, value, DynamoContext.None);
        Interlocked.Add(ref _changedBytes, name.Length + value.Length);
    }
}
