using System.Security.Cryptography;
using Dynamo.Client;
using Dynamo.Client.Timing;
using Dynamo.Client.Turns;
using Microsoft.Extensions.Caching.Distributed;

namespace Dynamo.Caching;

/// <summary>
/// Sliding expiry makes a reader write the value again. Writes are conditional, and a remove leaves a marker: otherwise
/// a renewal could survive a concurrent remove as a sibling, and bring back a session after its logout.
/// </summary>
internal sealed class DynamoCache(IDynamoClient client, string bucket, TimeProvider time) : IDistributedCache
{
    private const int MaxKeyBytes = 512;
    private const int MaxConflicts = 4;
    private const int MaxFailures = 3;

    // A cache has no way to say that an entry may have been removed.
    private static readonly RequestSettings NeverStale = new() { AllowStale = false };

    // Each set or remove makes those that wait before it pointless.
    private static readonly object AnyReplacement = new();

    // HybridCache stores in the background, so its remove can follow a set that has not ended.
    private readonly KeyTurns _turns = new(client.Clock);
    private readonly TimeSpan _maxWait = client.Timeout;

    private long NowMs => time.GetUtcNow().ToUnixTimeMilliseconds();

    public byte[]? Get(string key) => BlockingCalls.Run(() => GetAsync(key));

    public void Set(string key, byte[] value, DistributedCacheEntryOptions options) =>
        BlockingCalls.Run(() => SetAsync(key, value, options));

    public void Refresh(string key) => BlockingCalls.Run(() => RefreshAsync(key));

    public void Remove(string key) => BlockingCalls.Run(() => RemoveAsync(key));

    public async Task<byte[]?> GetAsync(string key, CancellationToken token = default) =>
        (await ReadAsync(KeyOf(key), token).ConfigureAwait(false))?.Value.ToArray();

    public Task RefreshAsync(string key, CancellationToken token = default) => ReadAsync(KeyOf(key), token);

    public Task SetAsync(
        string key, byte[] value, DistributedCacheEntryOptions options, CancellationToken token = default)
    {
        ArgumentNullException.ThrowIfNull(value);
        ArgumentNullException.ThrowIfNull(options);
        // The write can outlive a cancelled call.
        return ReplaceInOrderAsync(KeyOf(key), CacheEntry.Of([.. value], options, NowMs), token);
    }

    public Task RemoveAsync(string key, CancellationToken token = default) =>
        ReplaceInOrderAsync(KeyOf(key), null, token);

    private async Task<CacheEntry?> ReadAsync(DynamoKey key, CancellationToken token)
    {
        var got = await client.GetAsync(key, NeverStale, token).ConfigureAwait(false);
        var nowMs = NowMs;
        var entry = CacheEntry.Current(got.Values, nowMs);
        if (entry is null || (got.Values.Count == 1 && !entry.NeedsRenewal(nowMs))) return entry;

        // Also resolves siblings. After a conflict the other write stands; after a failure the next read tries again.
        var next = entry.NeedsRenewal(nowMs) ? entry.Renewed(nowMs) : entry;
        await WriteAsync(key, next, got.Context, isConditional: true, RequestSettings.Default, token).ConfigureAwait(false);
        return entry;
    }

    private async Task ReplaceInOrderAsync(DynamoKey key, CacheEntry? entry, CancellationToken token)
    {
        var replacing = _turns.RunAsync(
            key, new Turn<GetResult>(AnyReplacement),
            turn => DynamoResult.OfAsync(ReplaceAsync(key, entry, RequestSettings.Default.InTurn(turn), token)), _maxWait, token);
        (await replacing.WaitAsync(token).ConfigureAwait(false)).OrThrow();
    }

    // Each attempt reads first, so it replaces an earlier one that took effect without a response.
    private Task<GetResult> ReplaceAsync(DynamoKey key, CacheEntry? entry, RequestSettings settings, CancellationToken token)
    {
        var conflicts = new Conflicts(client.Clock, token);
        var retry = new Retry(client.Clock, token) { MaxAttempts = MaxFailures };
        var lostRaces = 0;
        DynamoException? failedWrite = null;
        return retry.RunAsync(() => conflicts.RunAsync(ReadAndWriteAsync), isFinal: error => error != failedWrite);

        async Task<GetResult> ReadAndWriteAsync()
        {
            var got = await client.GetAsync(key, RequestSettings.Fresh(settings), token).ConfigureAwait(false);
            if (entry is null && !got.IsFound) return got;
            // A write that is sent keeps the turn until its response.
            token.ThrowIfCancellationRequested();
            var next = entry ?? CacheEntry.RemovalOf(got.Values);
            // Renewals are rare. Repeated conflicts are with other sets, and any of those may win.
            var put = await WriteAsync(key, next, got.Context, lostRaces < MaxConflicts, settings, CancellationToken.None)
                .ConfigureAwait(false);
            if (put.IsDone) return got;
            if (put.Error is DynamoConditionException) lostRaces++;
            throw failedWrite = put.Error;
        }
    }

    private Task<DynamoResult<PutResult>> WriteAsync(
        DynamoKey key, CacheEntry? entry, DynamoContext context, bool isConditional, RequestSettings asked,
        CancellationToken token)
    {
        var settings = asked.Owning(client.TakesOwnedValues) with { Ttl = entry?.Ttl(NowMs) };
        return (entry?.Encode(), isConditional) switch
        {
            (null, true) => client.TryDeleteIfUnchangedAsync(key, context, settings, token),
            (null, false) => client.TryDeleteAsync(key, context, settings, token),
            (var bytes, true) => client.TryPutIfUnchangedAsync(key, bytes, context, settings, token),
            (var bytes, false) => client.TryPutAsync(key, bytes, context, settings, token),
        };
    }

    // Long and empty keys are hashed. UTF-8 never contains 0xFF, so a hash cannot collide with a plain key.
    private DynamoKey KeyOf(string key)
    {
        ArgumentNullException.ThrowIfNull(key);
        var plain = new DynamoKey(key, bucket);
        return plain.Bytes.Length is > 0 and <= MaxKeyBytes
            ? plain : new DynamoKey((byte[])[0xFF, .. SHA256.HashData(plain.Bytes.Span)], bucket);
    }
}
