using Akka.Event;
using Dynamo.Actors.Background;
using Dynamo.Client;
using Dynamo.Client.Bulk;
using Dynamo.Client.Indexes;
using Dynamo.Core.Indexes;

namespace Dynamo.Actors.Indexes;

/// <summary>
/// Deletes the index entries of a renamed cluster's former names, as an ordinary client. Without tombstones, anti-entropy
/// would bring each node's entries back from the others.
/// </summary>
/// <param name="buckets">See <see cref="FormerNames.DeadBuckets"/>.</param>
internal sealed class FormerEntries(DynamoClient client, string[] buckets, BackgroundPace pace, ILoggingAdapter log)
{
    private const int PageEntries = 200;
    private const int DeletesAtOnce = 32;
    private static readonly TimeSpan PagePause = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan RetryPause = TimeSpan.FromSeconds(10);

    private readonly CancellationTokenSource _stop = new();

    public IReadOnlyList<string> Buckets => buckets;

    /// <summary>Repeats its pass until it is stopped, since a node that was down may bring further entries.</summary>
    public async Task RunAsync()
    {
        for (var pass = 0; ; pass++)
        {
            await client.PauseAsync(KeptIndex.PauseBeforeRetiring(pass), _stop.Token);
            foreach (var bucket in buckets)
            {
                while (!await TryDeleteAsync(bucket)) await client.PauseAsync(RetryPause, _stop.Token);
            }
        }
    }

    public void Stop() => _stop.Cancel();

    private async Task<bool> TryDeleteAsync(string bucket)
    {
        try
        {
            for (var token = ""; token is not null;) token = await DeletePageAsync(bucket, token);
            return true;
        }
        catch (DynamoException e)
        {
            log.Debug("the deletion of the former index entries in {0} retries: {1}", bucket, e.Message);
            return false;
        }
    }

    /// <returns>The token of the next page; null: this was the last.</returns>
    private async Task<string?> DeletePageAsync(string bucket, string token)
    {
        var stop = _stop.Token;
        var majority = IndexStore.MajorityOf(await client.DirectoryAsync(null, stop), bucket);
        var page = await client.ListPageAsync(bucket, default, token, PageEntries, majority, stop);
        HashSet<string> indexBuckets = [bucket];
        var entries = page.Keys.Where(key => IndexBucket.IsEntry(key.ToStorageKey(), indexBuckets));
        await Concurrently.MapAsync(entries, DeletesAtOnce, (key, _) => client.RemoveAsync(key, majority, stop), stop);
        await client.PauseAsync(pace.Stretch(PagePause), stop);
        return page.Next;
    }
}
