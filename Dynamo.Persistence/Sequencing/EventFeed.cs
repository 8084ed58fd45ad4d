using System.IO.Hashing;
using Dynamo.Client;
using Dynamo.Core.Buckets;
using Dynamo.Core.Feeds;
using Dynamo.Persistence.Format;
using Dynamo.Persistence.Store;

namespace Dynamo.Persistence.Sequencing;

/// <summary>Tells the sequencer which persistence ids have changed.</summary>
internal interface IEventFeed
{
    /// <summary>The changes of heads, notes and batches after a cursor, up to the first page that is caught up.</summary>
    IAsyncEnumerable<FeedPage> ChangesAsync(string cursor, CancellationToken stop);

    /// <summary>A valid cursor at the place of an expired one, if the feed gives a shorter retention as the cause.</summary>
    Task<string?> ContinueAsync(string expired, CancellationToken stop);

    /// <inheritdoc cref="SequencerHeartbeat.Origin"/>
    Task<ulong> OriginAsync();
}

internal sealed class EventFeed(IDynamoClient client, IRecords records) : IEventFeed
{
    private static readonly byte[] Prefix = System.Text.Encoding.UTF8.GetBytes(Layout.EventsPrefix);

    public IAsyncEnumerable<FeedPage> ChangesAsync(string cursor, CancellationToken stop) => client.WatchAsync(
        new(records.Layout.Bucket) { Prefix = Prefix, From = cursor, UntilCaughtUp = true, NeedsDeletes = false },
        cancellation: stop);

    // A shorter retention drops only tombstones. The members keep their indexes, so the cursor's positions stay true.
    public async Task<string?> ContinueAsync(string expired, CancellationToken stop)
    {
        var fresh = await ChangesAsync(DynamoWatch.Now, stop).FirstAsync(stop).ConfigureAwait(false);
        if (FeedCursor.Parse(expired) is not { } old || FeedCursor.Parse(fresh.Cursor) is not { } current) return null;
        var hasLostData = new FeedSetting(current.FeedId, 0).Shared().Id != current.FeedId;
        if (current.FeedId <= old.FeedId || hasLostData) return null;
        try
        {
            // Asks for the cause after the new id is known, so that the cause covers every change up to that id.
            await ChangesAsync(expired, stop).FirstAsync(stop).ConfigureAwait(false);
            return null;
        }
        catch (DynamoCursorExpiredException e)
        {
            return e.IsOfShorterRetention ? (old with { FeedId = current.FeedId }).ToText() : null;
        }
    }

    // The marker is written once, and a restore into a live cluster gives it new dots.
    public async Task<ulong> OriginAsync()
    {
        var marker = await records.GetSettledAsync(records.Layout.Marker).ConfigureAwait(false);
        return XxHash3.HashToUInt64(marker.Context.Token.Span);
    }
}
