using Dynamo.Client.Bulk;
using Dynamo.Client.Proxy;
using Dynamo.Core.Calls;
using Dynamo.Core.Ring;
using Dynamo.Core.Wire;
using Dynamo.Protocol;

namespace Dynamo.Client;

// Reads of many keys in few requests (docs/decisions/replication.md#reading-many-records).
public sealed partial class DynamoClient
{
    private const int GetPagesAtOnce = 4;

    // A reply with fewer rows has met large values, which single gets read in parallel.
    private const int MinRowsToContinue = 16;

    /// <summary>Reads keys in pages, and then gets those that the pages have left.</summary>
    /// <param name="keys">In any buckets.</param>
    /// <param name="settings">Those of each get.</param>
    /// <param name="maxGets">The single gets that run at once.</param>
    /// <param name="cancellation">Cancels the wait.</param>
    internal async Task<GetResult[]> GetAllAsync(
        IReadOnlyList<DynamoKey> keys, RequestSettings settings, int maxGets, CancellationToken cancellation)
    {
        var results = await GetPagesAsync(keys, _ => settings, isContextOnly: false, cancellation).ConfigureAwait(false);
        if (Array.TrueForAll(results, got => got is not null)) return results!;
        var left = Enumerable.Range(0, keys.Count).Where(index => results[index] is null);
        await Concurrently.MapAsync(left, maxGets, GetOneAsync, cancellation).ConfigureAwait(false);
        return results!;

        async Task<GetResult> GetOneAsync(int index, CancellationToken stop) =>
            results[index] = await GetAsync(keys[index], settings, stop).ConfigureAwait(false);
    }

    /// <param name="keys">In any buckets.</param>
    /// <param name="settingsOf">The settings of a bucket's gets.</param>
    /// <param name="isContextOnly">The results have no values.</param>
    /// <param name="cancellation">Cancels the wait.</param>
    /// <returns>For each key what its get would return. Null: the key needs that get.</returns>
    internal async Task<GetResult?[]> GetPagesAsync(
        IReadOnlyList<DynamoKey> keys, Func<string, RequestSettings> settingsOf, bool isContextOnly, CancellationToken cancellation)
    {
        var results = new GetResult?[keys.Count];
        if (keys.Count < 2 || Site?.Directory is not { State.Ring.Serving.IsNone: false } directory) return results;
        StorageKey[] stored = [.. keys.Select(Stored)];
        var pages = KeyPages.Of(
            directory.State, keys.Select((key, index) => (key.Bucket, stored[index])),
            bucket => directory.State.OptionsOf(bucket, directory.Defaults).Quorum.N,
            new ByteBudget(GetPageRequest.MaxKeyBytes, GetPageRequest.MaxKeys));
        pages.RemoveAll(page => page.Indexes.Count < 2 || this.IsLinearizable(page.Bucket));
        if (pages is [var only]) await ReadAsync(only).ConfigureAwait(false);
        else await Concurrently.ForEachAsync(pages, GetPagesAtOnce, ReadAsync, cancellation).ConfigureAwait(false);
        return results;

        async Task ReadAsync(KeyPage page)
        {
            var settings = settingsOf(page.Bucket);
            for (var done = 0; done < page.Indexes.Count;)
            {
                var request = new GetPageRequest(0, [.. page.Indexes.Skip(done).Select(index => stored[index])], settings, 0)
                {
                    IsContextOnly = isContextOnly,
                    NeedsFirstPrimary = page.NeedsLeader,
                };
                var reply = await AskAsync(ResultForm.GetPage, request, settings, cancellation).ConfigureAwait(false);
                foreach (var got in reply.Gots) results[page.Indexes[done++]] = got is null ? null : ResultForm.Get.Of(got);
                if (reply.Gots.Length < MinRowsToContinue) return;
            }
        }
    }
}
