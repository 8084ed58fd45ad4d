using System.Text;
using Dynamo.Core.Errors;
using Microsoft.Extensions.Logging;

namespace Dynamo.Client.Indexes;

/// <summary>
/// Adds the entries of each event, and then saves the cursor. It deletes nothing, so followers need no coordination:
/// a late one only adds entries that lookups ignore, and every saved cursor is a valid place to resume.
/// </summary>
internal sealed class IndexFollower<T>(DynamoClient client, IndexDefinition<T> definition, ILogger log)
{
    private static readonly TimeSpan SaveInterval = TimeSpan.FromSeconds(1);

    /// <summary>Follows the feed from the saved cursor, or from the beginning if that has expired.</summary>
    /// <param name="caughtUp">Called at each caught-up page; null: the first such page ends the call.</param>
    /// <param name="stop">Ends the call.</param>
    public async Task FollowAsync(Action? caughtUp, CancellationToken stop)
    {
        var store = await IndexStore<T>.OpenAsync(client, definition, stop).ConfigureAwait(false);
        var saved = await client.GetAsync(store.Layout.Cursor, store.Majority, stop).ConfigureAwait(false);
        foreach (var cursor in saved.Values.Select(value => Encoding.UTF8.GetString(value.Span)))
        {
            try
            {
                await FollowAsync(cursor, caughtUp, stop).ConfigureAwait(false);
                return;
            }
            catch (DynamoException e) when (e.Code is FailureCodes.CursorExpired or FailureCodes.BadCursor)
            {
                log.LogWarning("Index {Index} cannot resume: {Reason}", definition, e.Message);
            }
        }
        await FollowAsync(DynamoWatch.Beginning, caughtUp, stop).ConfigureAwait(false);
    }

    private async Task FollowAsync(string from, Action? caughtUp, CancellationToken stop)
    {
        var watch = new DynamoWatch(definition.Bucket.Name) { From = from, UntilCaughtUp = caughtUp is null };
        var savedAt = client.Now;
        await foreach (var page in client.WatchAsync(watch, cancellation: stop).ConfigureAwait(false))
        {
            var store = await IndexStore<T>.OpenAsync(client, definition, stop).ConfigureAwait(false);
            await store.AddAsync(page.Changes.SelectMany(change => EntriesOf(store.Layout, change))).ConfigureAwait(false);
            if (page.IsCaughtUp) caughtUp?.Invoke();
            if (client.Now - savedAt < SaveInterval && !(page.IsCaughtUp && watch.UntilCaughtUp)) continue;
            // A cursor that is not saved only repeats work.
            await client.TryOverwriteAsync(store.Layout.Cursor, Encoding.UTF8.GetBytes(page.Cursor), store.Majority, stop)
                .ConfigureAwait(false);
            savedAt = client.Now;
        }
    }

    private IEnumerable<(DynamoKey Entry, DynamoKey Record)> EntriesOf(IndexLayout layout, DynamoChange change)
    {
        var record = definition.Apply(layout, change);
        if (record.Failure is { } failure)
            log.LogWarning("Index {Index} leaves out {Key}: {Reason}", definition, change.Key, failure.Message);
        return record.Entries.Select(entry => (entry, change.Key));
    }
}
