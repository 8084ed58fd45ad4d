using Dynamo.Client;
using Dynamo.Client.Syntax;
using Dynamo.Http.Documents;
using Dynamo.Http.Memory;
using Dynamo.Http.Requests;
using Microsoft.AspNetCore.Http;

namespace Dynamo.Http.Batches;

/// <summary>Reads many keys in order. It reads ahead only as far as the request's memory allows.</summary>
internal sealed class BatchRead(NodeAccess node, HttpContext http, RequestSettings settings, SortNotation? notation = null)
{
    private const int WindowBytes = 4 << 20;
    private const int ResultBytes = 256;
    private readonly RequestMemory _memory = RequestMemory.Of(http);
    private readonly CancellationToken _aborted = http.RequestAborted;
    private long _heldBytes;

    // After one wait in vain, the remaining keys do not wait for room.
    private bool _waits = true;

    /// <returns>The JSON of each key's result, which counts as held until the next is asked for.</returns>
    public async IAsyncEnumerable<byte[]> ResultsOf(IReadOnlyList<DynamoKey> keys)
    {
        var window = new Queue<Task<Result>>();
        for (int done = 0, knownBytes = 0; done < keys.Count;)
        {
            // Base64 makes a value a third longer.
            var bytes = Math.Max(knownBytes, (node.Reads.ExpectedBytes(keys[done]) / 2 * 3) + ResultBytes);
            knownBytes = 0;
            if (window.Count == 0)
            {
                if (!await _memory.TryReserveAsync(bytes, _waits))
                {
                    _waits = false;
                    yield return JsonOf(keys[done], KeyResults.Failed(keys[done], RequestMemory.Refusal));
                    done++;
                    continue;
                }
                window.Enqueue(ReadAsync(keys[done], bytes));
            }
            while (window.Count < Math.Min(KeyResults.Window, keys.Count - done)
                && Volatile.Read(ref _heldBytes) + bytes <= WindowBytes && _memory.Lease.TryPrefetch(bytes))
                window.Enqueue(ReadAsync(keys[done + window.Count], bytes));

            var result = await window.Dequeue();
            if (result.Json is not null)
            {
                yield return result.Json;
                done++;
            }
            else
            {
                // The key is read again once there is room. Later results must not hold that room meanwhile.
                knownBytes = result.NeededBytes;
                while (window.TryDequeue(out var later)) Release((await later).HeldBytes);
            }
            Release(result.HeldBytes);
        }
    }

    private async Task<Result> ReadAsync(DynamoKey key, int reservedBytes)
    {
        Interlocked.Add(ref _heldBytes, reservedBytes);
        var got = await node.Client.TryGetAsync(key, settings, _aborted);
        if (got.IsDone) node.Reads.Note(key, got.Value);
        var json = JsonOf(key, got.IsDone ? KeyResult.Of(key, got.Value) : KeyResults.Failed(key, got.Error));
        var extra = Math.Max(0, json.Length - reservedBytes);
        if (extra > 0 && (Volatile.Read(ref _heldBytes) + extra > 2 * WindowBytes || !_memory.Lease.TryAdmit(extra)))
            return new Result(null, reservedBytes, json.Length);
        Interlocked.Add(ref _heldBytes, extra);
        return new Result(json, reservedBytes + extra, json.Length);
    }

    private byte[] JsonOf(DynamoKey key, KeyResult result) => KeyResults.JsonOf(result.WithDecodedSort(key, notation));

    private void Release(int bytes)
    {
        Interlocked.Add(ref _heldBytes, -bytes);
        _memory.Lease.Release(bytes);
    }

    /// <param name="Json">Null: it was larger than expected, and was dropped for lack of room.</param>
    private readonly record struct Result(byte[]? Json, int HeldBytes, int NeededBytes);
}
