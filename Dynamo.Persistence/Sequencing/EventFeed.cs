using System.IO.Hashing;
using Dynamo.Client;
using Dynamo.Persistence.Format;
using Dynamo.Persistence.Store;

namespace Dynamo.Persistence.Sequencing;

/// <summary>Tells the sequencer which persistence ids have changed.</summary>
internal interface IEventFeed
{
    /// <summary>The changes of heads, notes and batches after a cursor, up to the first page that is caught up.</summary>
    IAsyncEnumerable<FeedPage> ChangesAsync(string cursor, CancellationToken stop);

    /// <inheritdoc cref="SequencerHeartbeat.Origin"/>
    Task<ulong> OriginAsync();
}

internal sealed class EventFeed(IDynamoClient client, IRecords records) : IEventFeed
{
    private static readonly byte[] Prefix = System.Text.Encoding.UTF8.GetBytes(Layout.EventsPrefix);

    public IAsyncEnumerable<FeedPage> ChangesAsync(string cursor, CancellationToken stop) => client.WatchAsync(
        new(records.Layout.Bucket) { Prefix = Prefix, From = cursor, UntilCaughtUp = true }, cancellation: stop);

    // The marker is written once, and a restore into a live cluster gives it new dots.
    public async Task<ulong> OriginAsync()
    {
        var marker = await records.GetSettledAsync(records.Layout.Marker).ConfigureAwait(false);
        return XxHash3.HashToUInt64(marker.Context.Token.Span);
    }
}
