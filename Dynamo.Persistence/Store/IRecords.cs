using Dynamo.Client;
using Dynamo.Client.Bulk;
using Dynamo.Persistence.Format;

namespace Dynamo.Persistence.Store;

/// <summary>
/// What the journal needs from its surroundings. A read sees every write that succeeded before the read began. A write
/// that failed may be seen by any read, and missed by the next, unless a read has returned it as
/// <see cref="GetResult.IsSettled"/>.
/// </summary>
internal interface IRecords
{
    Layout Layout { get; }

    /// <summary>A monotonic clock.</summary>
    TimeSpan Now { get; }

    /// <summary>The wall clock.</summary>
    long UtcTicks { get; }

    /// <summary>A random number from 0 to 1.</summary>
    double Jitter { get; }

    /// <summary>A random number above 0, which no other process draws.</summary>
    ulong NewProposer();

    Task<GetResult> GetAsync(DynamoKey key);

    /// <summary>Asks the coordinator to settle the result, as every query does. It may be unable to.</summary>
    Task<GetResult> GetSettledAsync(DynamoKey key);

    Task<PutResult> PutAsync(DynamoKey key, ReadOnlyMemory<byte> value, DynamoContext context, string? contentType = null);

    Task DeleteAsync(DynamoKey key, DynamoContext context);

    Task<QueryPage> QueryAsync(DynamoQuery query, string token);

    /// <summary>Waits for a random time that grows with the attempt.</summary>
    Task BackOffAsync(int attempt);

    Task PauseAsync(TimeSpan time, CancellationToken cancellation);

    void Warn(string message);
}

internal static class Records
{
    /// <summary>The number of requests that one operation has in flight.</summary>
    public const int Window = 32;

    private const int MaxPageItems = 1000;

    /// <summary>The pages of a query, some of which may be empty. Its limit is the size of the first page.</summary>
    public static async IAsyncEnumerable<QueryPage> PagesAsync(this IRecords records, DynamoQuery query)
    {
        var size = query.Limit ?? MaxPageItems;
        for (var token = ""; token is not null; size = Math.Min(8 * size, MaxPageItems))
        {
            var page = await records.QueryAsync(query with { Limit = size }, token).ConfigureAwait(false);
            yield return page;
            token = page.Next;
        }
    }

    public static Task DeleteAsync(this IRecords records, IEnumerable<DynamoItem> items) => Concurrently.ForEachAsync(
        items, Window, item => records.DeleteAsync(item.Key, item.Result.Context), CancellationToken.None);

    public static async Task OverwriteAsync(this IRecords records, DynamoKey key, ReadOnlyMemory<byte> value)
    {
        var got = await records.GetAsync(key).ConfigureAwait(false);
        await records.PutAsync(key, value, got.Context).ConfigureAwait(false);
    }
}
