using Dynamo.Core.Buckets;
using Dynamo.Core.Wire;
using Microsoft.Extensions.Caching.Distributed;

namespace Dynamo.Caching;

/// <summary>A cached value and its expiry. Times are milliseconds since 1970 by the application's clock.</summary>
/// <param name="SetMs">When the value was set. A renewal keeps it.</param>
/// <param name="AbsoluteMs">Upper bound of <paramref name="ExpiresMs"/>.</param>
/// <param name="SlidingMs">The sliding window; 0: none.</param>
/// <param name="ExpiresMs">When the entry expires unless it is renewed.</param>
/// <param name="Value">The cached bytes.</param>
internal sealed record CacheEntry(
    long SetMs, long AbsoluteMs, long SlidingMs, long ExpiresMs, ReadOnlyMemory<byte> Value)
{
    private const byte Format = 1;
    private const long Never = long.MaxValue;
    private const long Removed = 0;

    // A renewal adds this fraction of the window, so that the reads that follow it need not write.
    private const int SlackDivisor = 20;

    /// <exception cref="ArgumentOutOfRangeException">The absolute expiration has passed.</exception>
    public static CacheEntry Of(byte[] value, DistributedCacheEntryOptions options, long nowMs)
    {
        var absolute = Math.Min(
            options.AbsoluteExpiration?.ToUnixTimeMilliseconds() ?? Never,
            nowMs + Milliseconds(options.AbsoluteExpirationRelativeToNow) ?? Never);
        if (absolute <= nowMs)
            throw new ArgumentOutOfRangeException(
                nameof(options), options.AbsoluteExpiration, "the absolute expiration must be in the future");
        var entry = new CacheEntry(nowMs, absolute, Milliseconds(options.SlidingExpiration) ?? 0, absolute, value);
        return entry.SlidingMs == 0 ? entry : entry.Renewed(nowMs);
    }

    /// <summary>The sibling that was set last; null if there is none or it has expired.</summary>
    public static CacheEntry? Current(IEnumerable<ReadOnlyMemory<byte>> siblings, long nowMs) =>
        Last(siblings) is { } last && nowMs < last.ExpiresMs ? last : null;

    /// <summary>
    /// The marker that removes a sliding entry; null: a delete suffices. The marker has expired and was set later, so
    /// it hides a concurrent renewal, which would survive a delete as a sibling.
    /// </summary>
    public static CacheEntry? RemovalOf(IEnumerable<ReadOnlyMemory<byte>> siblings) =>
        Last(siblings) is { SlidingMs: > 0 } last ? last with { SetMs = last.SetMs + 1, ExpiresMs = Removed, Value = default } : null;

    public bool NeedsRenewal(long nowMs) => ExpiresMs < Math.Min(AbsoluteMs, nowMs + SlidingMs);

    public CacheEntry Renewed(long nowMs) =>
        this with { ExpiresMs = Math.Min(AbsoluteMs, nowMs + SlidingMs + (SlidingMs / SlackDivisor)) };

    /// <summary>The TTL after which the store frees the entry; null: the bucket's.</summary>
    public TimeSpan? Ttl(long nowMs) => ExpiresMs == Never ? null
        : TimeSpan.FromMilliseconds(Math.Clamp(
            ExpiresMs == Removed ? 2 * SlidingMs : ExpiresMs - nowMs, BucketOptions.MinTtlMs, BucketOptions.MaxTtlMs));

    public byte[] Encode()
    {
        var to = new ByteWriter(Value.Length + 64);
        to.Byte(Format);
        to.Signed(SetMs);
        to.Signed(AbsoluteMs);
        to.Signed(SlidingMs);
        to.Signed(ExpiresMs);
        to.Bytes(Value.Span);
        return to.ToArray();
    }

    private static CacheEntry? Last(IEnumerable<ReadOnlyMemory<byte>> siblings) =>
        siblings.Select(Decode).OfType<CacheEntry>().MaxBy(entry => (entry.SetMs, entry.ExpiresMs));

    // A value in another format is a cache miss.
    private static CacheEntry? Decode(ReadOnlyMemory<byte> bytes)
    {
        try
        {
            var from = new ByteReader(bytes);
            if (from.Byte() != Format) return null;
            var entry = new CacheEntry(from.Signed(), from.Signed(), from.Signed(), from.Signed(), from.Bytes());
            return from.AtEnd ? entry : null;
        }
        catch (MalformedBytesException)
        {
            return null;
        }
    }

    private static long? Milliseconds(TimeSpan? time) =>
        time is { } given ? (long)Math.Ceiling(given.TotalMilliseconds) : null;
}
