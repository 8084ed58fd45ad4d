using Dynamo.Client;
using Dynamo.Client.Paging;
using Dynamo.Http.Errors;
using Microsoft.AspNetCore.Http;

namespace Dynamo.Http.Memory;

/// <summary>Gets that reserve memory first. A result's size is not known ahead, so the bucket's recent mean stands for it.</summary>
internal sealed class CountedReads(DynamoClient client)
{
    private const int UnknownBytes = 256 << 10;

    // The objects and the context of an item in a page.
    private const int ItemBytes = 256;

    // By the bucket's hash; 0: no read yet. A lost update only delays the estimate.
    private readonly int[] _meanBytes = new int[1024];

    public int ExpectedBytes(DynamoKey key) => MeanOf(key) is > 0 and var mean ? mean : UnknownBytes;

    /// <summary>The result counts against the request's memory until the request ends.</summary>
    public async Task<OrProblem<GetResult>> GetAsync(HttpContext http, DynamoKey key, RequestSettings settings)
    {
        var (memory, expected) = (RequestMemory.Of(http), ExpectedBytes(key));
        if (!await memory.TryReserveAsync(expected)) return RequestMemory.NoRoom;
        var got = await client.TryGetAsync(key, settings, http.RequestAborted);
        if (got.IsDone && !await TrySettleAsync(memory, Note(key, got.Value) - expected)) return RequestMemory.NoRoom;
        return got;
    }

    /// <summary>The page, and the JSON of one item at a time, count against the request's memory.</summary>
    /// <exception cref="Errors.ProblemException">There was no room in time.</exception>
    public async Task<QueryPage> PageAsync(HttpContext http, DynamoKey anyKey, int? limit, Func<Task<QueryPage>> read)
    {
        var (memory, each) = (RequestMemory.Of(http), (long)ExpectedBytes(anyKey) + ItemBytes);
        var expected = Math.Min(each * (limit ?? DynamoClient.ItemsPerPage), DynamoClient.MaxPageBytes + each);
        await memory.ReserveAsync(expected);
        var reading = read();
        await ((Task)reading).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        // A lookup tries again until its index is complete.
        if (!reading.IsCompletedSuccessfully) memory.Lease.Release(expected);
        var page = await reading;
        var (total, largest) = (0L, 0L);
        foreach (var item in page.Items)
        {
            var bytes = ItemBytes + item.Key.Bytes.Length + item.Sort.Bytes.Length + Note(item.Key, item.Result);
            (total, largest) = (total + bytes, Math.Max(largest, bytes));
        }
        // Base64 makes a value a third longer.
        return await TrySettleAsync(memory, total + (largest / 2 * 3) - expected) ? page : throw RequestMemory.Refusal;
    }

    /// <summary>Adds a result to its bucket's mean.</summary>
    /// <returns>Its size.</returns>
    public int Note(DynamoKey key, GetResult got)
    {
        var bytes = ResultSize.Of(got);
        ref var mean = ref MeanOf(key);
        mean = mean == 0 ? bytes : mean + ((bytes - mean) / 8);
        return bytes;
    }

    /// <param name="extra">The result's size minus the reserved bytes.</param>
    private static ValueTask<bool> TrySettleAsync(RequestMemory memory, long extra)
    {
        if (extra < 0) memory.Lease.Release(-extra);
        return extra > 0 ? memory.TryReserveAsync(extra) : new(true);
    }

    private ref int MeanOf(DynamoKey key) =>
        ref _meanBytes[StringComparer.Ordinal.GetHashCode(key.Bucket) & (_meanBytes.Length - 1)];
}
