using System.Net.Http.Json;
using System.Text.Json;
using System.Threading.Channels;
using Dynamo.Bench.Load;

namespace Dynamo.Bench.Product;

/// <summary>Keeps one batch in flight per node. Operations that arrive meanwhile form the next one.</summary>
internal sealed class HttpBatchTarget : ITarget
{
    private const int MaxKeys = 100;
    private const int MaxBytes = 1 << 20;
    private readonly Channel<Item> _waiting = Channel.CreateUnbounded<Item>();
    private readonly Task _senders;

    public HttpBatchTarget(HttpClient[] nodes) => _senders = Task.WhenAll(nodes.Select(RunAsync));

    public Task PutAsync(int key, byte[] value) => Enqueue(key, value);

    public Task GetAsync(int key) => Enqueue(key, null);

    public async ValueTask DisposeAsync()
    {
        _waiting.Writer.Complete();
        await _senders;
    }

    private Task Enqueue(int key, byte[]? value)
    {
        var item = new Item(Keys.NameOf(key), value, new TaskCompletionSource());
        _waiting.Writer.TryWrite(item);
        return item.Done.Task;
    }

    // A load is all puts or all gets, with values of one size.
    private async Task RunAsync(HttpClient node)
    {
        await foreach (var first in _waiting.Reader.ReadAllAsync())
        {
            List<Item> batch = [first];
            var max = Math.Min(MaxKeys, MaxBytes / (first.Value?.Length ?? 1));
            while (batch.Count < max && _waiting.Reader.TryRead(out var next)) batch.Add(next);
            try
            {
                await SendAsync(node, batch);
            }
            catch (Exception e)
            {
                foreach (var item in batch) item.Done.TrySetException(e);
            }
        }
        node.Dispose();
    }

    private static async Task SendAsync(HttpClient node, List<Item> batch)
    {
        using var response = await (batch[0].Value is null
            ? node.PostAsJsonAsync("batch-get", new { keys = batch.Select(item => item.Key) })
            : node.PostAsJsonAsync(
                "batch-put?overwrite=true",
                new { items = batch.Select(item => new { key = item.Key, value = new { base64 = item.Value } }) }));
        using var body = JsonDocument.Parse(await response.EnsureSuccessStatusCode().Content.ReadAsByteArrayAsync());
        foreach (var (item, result) in batch.Zip(body.RootElement.GetProperty("results").EnumerateArray()))
        {
            if (result.GetProperty("status").GetInt32() == 200) item.Done.SetResult();
            else item.Done.SetException(new BenchException(result.ToString()));
        }
    }

    private sealed record Item(string Key, byte[]? Value, TaskCompletionSource Done);
}
