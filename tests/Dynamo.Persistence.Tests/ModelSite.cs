using System.Text;
using Akka.Persistence.Query;
using Dynamo.Client;
using Dynamo.Client.Timing;
using Dynamo.Persistence.Format;
using Dynamo.Persistence.Sequencing;
using Dynamo.Persistence.Store;

namespace Dynamo.Persistence.Tests;

/// <summary>A sequencer, writers and queries on <see cref="FlakyRecords"/>, for scripts.</summary>
internal sealed class ModelSite(FlakyRecords records, ModelFeed feed)
{
    private readonly Dictionary<string, (Process Process, long Used)> _writers = [];

    public OrderWatcher Watcher { get; } = new(records);

    public static bool IsIn(DynamoKey key, string prefix) => key.Bytes.Span.StartsWith(Encoding.UTF8.GetBytes(prefix));

    /// <summary>The first sequence number of a batch; null: the key is of no batch.</summary>
    public static long? FirstOf(DynamoKey key) => long.TryParse($"{key.Sort}".Split(' ')[0], out var first) ? first : null;

    public async Task WithSequencerAsync(Func<Task> script)
    {
        using var stop = new CancellationTokenSource();
        var standby = new Standby(records, feed, valueBytes: 1 << 20).RunAsync(stop.Token);
        try
        {
            await script();
        }
        finally
        {
            stop.CancelInline();
            await standby;
        }
    }

    /// <summary>Appends one batch. Each event's manifest is its id and its number, such as "a1".</summary>
    public async Task WriteAsync(string id, int count = 1, string? tag = null)
    {
        var (process, used) = _writers.TryGetValue(id, out var writer) ? writer : (new Process(records, id), 0);
        StoredEvent[] events = [.. Enumerable.Range(1, count).Select(i =>
            new StoredEvent(used + i, records.UtcTicks, "", new(1, $"{id}{used + i}", []), tag is null ? [] : [tag]))];
        _writers[id] = (process, used + count);
        await process.Writers.AppendAsync(id, "w", [new(used + 1, used + count, new EventList("w", events).Encode())], default);
    }

    public OrderQuery Query(string? tag = null) => new(records, Watcher, tag, _ => null);

    public async Task<List<(Placed Placed, StoredEvent Event)>> CurrentAsync(long after = 0) =>
        await Query().RunAsync(Offset.Sequence(after), refresh: null).ToListAsync();

    public async Task<string> TextAsync(long after = 0) =>
        string.Join(' ', (await CurrentAsync(after)).Select(found => found.Event.Payload.Manifest));

    /// <summary>Runs a live query until it fails or is stopped.</summary>
    /// <returns>Its failure, or null.</returns>
    public async Task<Exception?> FollowAsync(List<string> seen, string? tag, CancellationToken stop)
    {
        try
        {
            await foreach (var (_, stored) in Query(tag).RunAsync(Offset.NoOffset(), TimeSpan.FromMilliseconds(100), stop))
                seen.Add(stored.Payload.Manifest);
        }
        catch (DynamoException e)
        {
            return e;
        }
        catch (OperationCanceledException)
        {
            // The test has stopped it.
        }
        return null;
    }

    public async Task<List<Placed>> PointersAsync()
    {
        var order = new EventOrder(records);
        var end = await order.Log.ConfirmAsync();
        return await (await order.OpenAsync()).ReadAsync(new(1), end.Highest).SelectMany(page => page).ToListAsync();
    }
}
