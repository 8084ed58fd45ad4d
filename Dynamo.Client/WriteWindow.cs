namespace Dynamo.Client;

/// <summary>A <see cref="RequestWindow{T}"/> that runs the writes of one key in order, so that the last one wins.</summary>
internal sealed class WriteWindow<T>
{
    private readonly Dictionary<DynamoKey, (long Number, Task Task)> _latest = [];
    private readonly RequestWindow<Ended> _window;
    private long _added;

    public WriteWindow(int maxCount, Action<T> consume) => _window = new(maxCount, ended =>
    {
        if (ended.Key is { } key && _latest[key].Number == ended.Number) _latest.Remove(key);
        consume(ended.Result);
    });

    /// <summary>Ends when no write is running, whatever their outcomes.</summary>
    public Task Idle => Task.WhenAny(Task.WhenAll(_latest.Values.Select(write => write.Task)));

    /// <summary>Starts a write once its key's previous one has ended, and waits until there is room for another.</summary>
    public ValueTask AddAsync(DynamoKey key, long bytes, Func<Task<T>> write)
    {
        var task = RunAsync(++_added, _latest.GetValueOrDefault(key).Task ?? Task.CompletedTask);
        _latest[key] = (_added, task);
        return _window.AddAsync(task, bytes);

        async Task<Ended> RunAsync(long number, Task previous)
        {
            await previous.ConfigureAwait(false);
            return new(key, number, await write().ConfigureAwait(false));
        }
    }

    /// <summary>Adds a result that needs no write, and is consumed in its turn.</summary>
    public ValueTask AddAsync(T result, long bytes) => _window.AddAsync(Task.FromResult(new Ended(null, 0, result)), bytes);

    public Task DrainAsync() => _window.DrainAsync();

    private sealed record Ended(DynamoKey? Key, long Number, T Result);
}
