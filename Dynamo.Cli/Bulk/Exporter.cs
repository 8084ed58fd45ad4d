using Dynamo.Client;
using Dynamo.Client.Bulk;
using Dynamo.Client.Paging;
using Dynamo.Client.Timing;
using Dynamo.Core.Ring;
using Dynamo.Protocol;

namespace Dynamo.Cli.Bulk;

/// <summary>Lists records, reads those that came without their values, and writes all in listing order.</summary>
/// <param name="inFlight">The user's limit on the values that are read ahead. Null: full speed.</param>
internal sealed class Exporter(DynamoClient dynamo, RequestSettings settings, Retry retry, int? inFlight)
{
    // A listing costs a request per partition, so more buckets than this share one listing.
    private const int MaxListings = 8;

    private const int ChunksAhead = 3;
    private const int ChunkBytes = 1 << 20;

    // A value's size is unknown until it arrives, so each read is charged a decaying maximum of the recent ones.
    private long _expectedBytes = 1 << 20;

    // Grows while reads are fast, so that none waits for its timeout behind the others on a slow link.
    private int _concurrency = 1;

    private QuorumSurvey Survey => field ??= new(() => dynamo.Ring, (bucket, token) =>
        dynamo.ListPartitionAsync(bucket, default, ListToken.Of(new(token, null)), SettingsOfListing(bucket), max: 1));

    private int MaxInFlight => inFlight ?? Commands.BulkOptions.MaxInFlight;

    private int MaxChunkKeys => Math.Max(1, MaxInFlight / (ChunksAhead + 1));

    public long Exported { get; private set; }

    public MissingPartitions Missing { get; } = new(() => dynamo.Ring);

    /// <param name="bucket">Null: all buckets, with a mark on the records of linearizable ones.</param>
    public async Task RunAsync(string? bucket, ReadOnlyMemory<byte> prefix, RecordWriter writer)
    {
        var window = new RequestWindow<(KeyRecord? Record, bool IsLate)>(dynamo.Clock, _concurrency, read =>
        {
            _concurrency = Math.Clamp(_concurrency + (read.IsLate ? -1 : 1), 1, MaxInFlight);
            if (read.Record is not { } record) return;
            // An export has no bucket options, so only the mark tells an import which buckets must have a single winner.
            if (bucket is null && dynamo.IsLinearizable(record.Key.Bucket)) record = record with { IsLinearizable = true };
            _expectedBytes = Math.Max(writer.Write(record), _expectedBytes * 15 / 16);
            Exported++;
        });
        var ahead = new Queue<(DynamoKey[] Keys, Task<(GetResult?[], DateTimeOffset)> Results)>();
        await foreach (var page in PagesAsync(bucket, prefix, inFlight is null ? ListContent.Records : ListContent.Keys))
        {
            var listedAt = DateTimeOffset.UtcNow - (dynamo.Now - page.ArrivedAt);
            for (int start = 0, count; start < page.Keys.Count; start += count)
            {
                count = (int)Math.Clamp(ChunkBytes / Math.Max(1, _expectedBytes), 1, MaxChunkKeys);
                DynamoKey[] keys = [.. page.Keys.Skip(start).Take(count)];
                GetResult?[] listed = [.. page.Records.Skip(start).Take(count)];
                var isWhole = listed.Length == keys.Length && !listed.Contains(null);
                ahead.Enqueue((keys, isWhole ? Task.FromResult((listed, listedAt)) : TryReadPagesAsync(keys)));
                if (ahead.Count > ChunksAhead) await WriteOldestAsync();
            }
        }
        while (ahead.Count > 0) await WriteOldestAsync();
        await window.DrainAsync();

        async Task WriteOldestAsync()
        {
            var (keys, reading) = ahead.Dequeue();
            var (results, readAt) = await reading;
            // Leave the client's completion thread before writing to the file.
            await dynamo.Clock.Yield();
            foreach (var (key, got) in keys.Zip(results))
            {
                window.MaxCount = _concurrency;
                var read = got is null ? TimedReadAsync(key) : Task.FromResult((KeyRecord.Of(key, got, readAt), false));
                await window.AddAsync(read, _expectedBytes);
            }
        }
    }

    /// <summary>Lists items up to the first one that <see cref="RunAsync"/> would write.</summary>
    public async Task<bool> FindsItemAsync(string? bucket, ReadOnlyMemory<byte> prefix)
    {
        await foreach (var page in PagesAsync(bucket, prefix, ListContent.Items))
        {
            foreach (var item in page.Keys.Where(key => key.Sort is not null))
                if (await ReadAsync(item) is not null) return true;
        }
        return false;
    }

    private async IAsyncEnumerable<ListPage> PagesAsync(string? bucket, ReadOnlyMemory<byte> prefix, ListContent content)
    {
        foreach (var name in bucket is null ? await retry.RunAsync(ListingsAsync) : [bucket])
        {
            var read = dynamo.PartitionReaderOf(name, prefix, SettingsOfListing(name), content);
            for (var listing = ListAsync(name, read, ""); listing is not null;)
            {
                var page = await listing;
                listing = page.Next is { } next ? ListAsync(name, read, next) : null;
                yield return page;
            }
        }
    }

    /// <returns>The buckets to list; the empty name stands for all of them.</returns>
    private async Task<string[]> ListingsAsync()
    {
        var buckets = new SortedSet<string>(StringComparer.Ordinal);
        try
        {
            await foreach (var name in dynamo.ListBucketsAsync(StrictIn("")))
            {
                buckets.Add(name);
                if (buckets.Count > MaxListings) return [""];
            }
            // A linearizable bucket may stop the import, which should happen before it has stored anything.
            return [.. buckets.OrderByDescending(dynamo.IsLinearizable)];
        }
        catch (DynamoQuorumException)
        {
            return [""];
        }
    }

    private Task<ListPage> ListAsync(string bucket, Func<string, Task<ListPage>> read, string token) =>
        Missing.PassOverAsync(token, RequestAsync(bucket, ListToken.PlaceOf(token).Token, () => read(token)));

    private Task<T> RequestAsync<T>(string bucket, Token token, Func<Task<T>> attempt) =>
        Survey.RunAsync(bucket, token, () => retry.RunAsync(attempt, Missing.IsFinal));

    private RequestSettings SettingsOfListing(string bucket) => bucket == "" ? settings : StrictIn(bucket);

    // With PR, a read during a change of N needs a majority of the former primaries.
    private RequestSettings StrictIn(string bucket) =>
        settings.AsBulk() with { PR = Math.Max(1, dynamo.PROf(bucket, settings)) };

    /// <returns>The results, of which a null one needs a get, and the time from which their TTLs count.</returns>
    private async Task<(GetResult?[], DateTimeOffset)> TryReadPagesAsync(DynamoKey[] keys)
    {
        try
        {
            return (await dynamo.GetPagesAsync(keys, StrictIn, isContextOnly: false, CancellationToken.None), DateTimeOffset.UtcNow);
        }
        catch (DynamoException)
        {
            // The gets retry, and name the partitions that are missing.
            return (new GetResult?[keys.Length], default);
        }
    }

    private async Task<(KeyRecord? Record, bool IsLate)> TimedReadAsync(DynamoKey key)
    {
        var began = dynamo.Now;
        return (await ReadAsync(key), dynamo.Now - began > dynamo.Timeout / 10);
    }

    private async Task<KeyRecord?> ReadAsync(DynamoKey key)
    {
        var read = RequestAsync(key.Bucket, key.ToStorageKey().Token, () => dynamo.GetAsync(key, StrictIn(key.Bucket)));
        if (!await Missing.TryAsync(key, read) || await read is not { IsFound: true } got) return null;
        return KeyRecord.Of(key, got, DateTimeOffset.UtcNow);
    }
}
