using StackExchange.Redis;

namespace Dynamo.Bench.Rivals;

/// <summary>
/// A connection whose writes wait until replicas have synced them. WAITAOF blocks its connection and covers all
/// earlier writes on it, so concurrent writes share one.
/// </summary>
internal sealed class ValkeyWriter(ConnectionMultiplexer connection, int replicas) : IAsyncDisposable
{
    private const int WaitMs = 10_000;

    private readonly IDatabase _database = connection.GetDatabase();
    private readonly Lock _gate = new();
    private Task _sentWait = Task.CompletedTask;
    private Task? _nextWait;

    public static string ConfigurationOf(int port) => $"127.0.0.1:{port},asyncTimeout={3 * WaitMs}";

    /// <param name="replicas">The number of replicas that must sync each write.</param>
    public static async Task<ValkeyWriter> ConnectAsync(int port, int replicas) =>
        new(await ConnectionMultiplexer.ConnectAsync(ConfigurationOf(port)), replicas);

    /// <param name="condition">Further arguments of SET, such as NX.</param>
    /// <returns>False: the condition did not hold.</returns>
    public async Task<bool> SetAsync(string key, byte[] value, params object[] condition)
    {
        object[] arguments = [key, value, .. condition];
        // The connection keeps the order of commands, so the next wait covers this one.
        var response = _database.ExecuteAsync("SET", arguments);
        await Task.WhenAll(response, JoinNextWait());
        return !(await response).IsNull;
    }

    public ValueTask DisposeAsync() => connection.DisposeAsync();

    private Task JoinNextWait()
    {
        lock (_gate) return _nextWait ??= WaitAfterAsync(_sentWait);
    }

    private async Task WaitAfterAsync(Task previous)
    {
        await previous.ConfigureAwait(ConfigureAwaitOptions.ForceYielding | ConfigureAwaitOptions.SuppressThrowing);
        lock (_gate)
        {
            _sentWait = _nextWait ?? Task.CompletedTask;
            _nextWait = null;
        }
        // Each of these commands asks the replicas once for their offsets. A replica that reads the write and that
        // request together reports its synced offset before it syncs, and then not again for up to a second.
        // Its response leaves after the sync, so after WAIT the request of WAITAOF finds the write synced.
        var received = _database.ExecuteAsync("WAIT", replicas, WaitMs);
        var synced = _database.ExecuteAsync("WAITAOF", 1, replicas, WaitMs);
        var responses = await Task.WhenAll(received, synced);
        var syncedLocally = (int)responses[1][0];
        var syncedReplicas = (int)responses[1][1];
        if (syncedLocally < 1 || syncedReplicas < replicas)
            throw new TimeoutException($"Valkey did not sync a write on {replicas + 1} nodes in {WaitMs} ms");
    }
}
