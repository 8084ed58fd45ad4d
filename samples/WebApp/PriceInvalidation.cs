using Dynamo.Client;
using Dynamo.Client.Typed;
using Dynamo.Core.Errors;
using Microsoft.Extensions.Caching.Memory;

namespace WebApp;

/// <summary>Evicts this instance's copy of a price when any instance changes it.</summary>
internal sealed class PriceInvalidation(IDynamoClient dynamo, IMemoryCache local, ILogger<PriceInvalidation> log)
    : BackgroundService
{
    // The cursor need not outlive the local cache.
    private string _cursor = DynamoWatch.Now;

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        while (true)
        {
            try
            {
                await FollowAsync(stoppingToken);
            }
            catch (DynamoException e)
            {
                // After any other failure, such as a missing quorum or an unavailable cluster, the cursor still holds.
                if (e.Code is FailureCodes.CursorExpired or FailureCodes.BadCursor) _cursor = DynamoWatch.Now;
                log.LogWarning("The feed is interrupted: {Reason}", e.Message);
                await Task.Delay(TimeSpan.FromSeconds(e.Code == FailureCodes.NoFeed ? 10 : 1), stoppingToken);
            }
        }
    }

    private async Task FollowAsync(CancellationToken stop)
    {
        // Only the keys of the changes are read, so the bucket needs no resolver.
        var entries = dynamo.Bucket("cache", DynamoCodec.Bytes);
        await foreach (var page in entries.WatchAsync(_cursor, prefix: "price:", cancellation: stop))
        {
            // Whatever was cached before the first page may have changed unnoticed.
            if (_cursor == DynamoWatch.Now) ((MemoryCache)local).Clear();
            // HybridCache keeps its local copies here. Its own RemoveAsync would delete the cluster's entry too.
            foreach (var change in page.Changes) local.Remove(change.Key);
            _cursor = page.Cursor;
        }
    }
}
