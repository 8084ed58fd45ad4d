using System.Collections.Immutable;
using Dynamo.Client.Bulk;
using Dynamo.Client.Proxy;
using Dynamo.Core.Calls;
using Dynamo.Core.Requests;
using Dynamo.Core.Ring;
using Dynamo.Core.Wire;
using Dynamo.Protocol;

namespace Dynamo.Client;

// Reads and writes of many keys in few requests (docs/decisions/replication.md#reading-many-records).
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
        pages.RemoveAll(page => page.Indexes.Count < 2 || !PageRules.AllowsReads(directory.State, page.Bucket));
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

    /// <summary>Whether <see cref="PutPageAsync"/> may serve a bucket, as far as the client has heard.</summary>
    /// <remarks>A client that fails over must follow each write to the other site, which needs the write's context.</remarks>
    internal bool WritesPagesIn(string bucket, RequestSettings settings) =>
        (_choice is null || settings.Library.StaysInFirstSite)
        && settings is { WaitFor: DatacenterWait.None, RequireLinearizable: false, Library.RemovesData: false }
        && (settings.Library.InSite ?? _firstSite).Directory is { } directory
        && PageRules.AllowsWrites(directory.State, bucket, directory.State.OptionsOf(bucket, directory.Defaults));

    /// <returns>Null: the write needs a single request, as it is large or invalid.</returns>
    internal static PageItem? PageItemOf(StorageKey key, BulkWrite write, DynamoContext context)
    {
        var settings = write.Settings ?? RequestSettings.Default;
        try
        {
            var item = new PageItem(key, context.Token, Owned(write.Value, settings), write.IsRemove)
            {
                TtlMs = write.IsRemove ? null : TermsOfPut(settings, terms: null)?.TtlMs,
                Content = write.IsRemove ? null : ContentOf(settings),
            };
            return item.Bytes <= PutPageRequest.MaxItemBytes ? item : null;
        }
        catch (DynamoBadRequestException)
        {
            return null;
        }
    }

    /// <summary>A write that was sent may take effect, so this call cannot be cancelled.</summary>
    internal Task<PutPageReply> PutPageAsync(ImmutableArray<PageItem> items, RequestSettings settings) =>
        AskAsync(ResultForm.PutPage, new PutPageRequest(0, items, NextWriteId(), settings, 0), settings, CancellationToken.None);

    /// <summary>The refusal that a write would get for its key or size, by the limits that the client knows.</summary>
    internal DynamoBadRequestException? RefusalOf(DynamoKey key, int valueBytes)
    {
        try
        {
            // The token plays no part, and would cost a hash.
            var bad = Site?.Directory?.Limits.Validate(key.ToStorageKey(token: default), valueBytes);
            return bad is null ? null : DynamoBadRequestException.Of(bad);
        }
        catch (DynamoBadRequestException invalid)
        {
            return invalid;
        }
    }
}
