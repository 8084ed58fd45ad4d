using Dynamo.Core.Buckets;
using Dynamo.Core.Versioning;

namespace Dynamo.Client.Typed;

/// <summary>The metadata that an update carries over from the siblings that it replaces.</summary>
internal static class KeptMetadata
{
    /// <summary>Adds the stored content type and encoding where the settings name none.</summary>
    public static RequestSettings WithContent(RequestSettings settings, IReadOnlyList<ValueMetadata> siblings)
    {
        var stored = siblings.FirstOrDefault(s => (s.ContentType ?? s.ContentEncoding) is not null, ValueMetadata.None);
        return settings with
        {
            ContentType = settings.ContentType ?? stored.ContentType,
            ContentEncoding = settings.ContentEncoding ?? stored.ContentEncoding,
        };
    }

    /// <summary>Lets the put of an update take its expiry from the value that it replaces.</summary>
    /// <param name="settings">A TTL in them applies, unless the expiry is kept exactly.</param>
    /// <param name="got">What the update has read.</param>
    /// <param name="keepsTtl">The expiry stays exactly, and the bucket's TTL does not extend it.</param>
    /// <param name="elapsed">The time since the get was sent.</param>
    public static RequestSettings WithExpiry(RequestSettings settings, GetResult got, bool keepsTtl, TimeSpan elapsed)
    {
        if (!got.IsFound || (settings.Ttl is not null && !keepsTtl)) return settings;
        var library = settings.Library with { Expiry = keepsTtl ? ExpiryRule.Keep : ExpiryRule.Extend };
        return settings with { Ttl = AsTtl(RemainingTtl(got) - elapsed), Library = library };
    }

    /// <summary>The time from the get until the last sibling expires. Null: never, or the key has no value.</summary>
    public static TimeSpan? RemainingTtl(GetResult got)
    {
        var longest = got.DataTtl;
        if (got.Data.Count > 0 && longest is null) return null;
        foreach (var sibling in got.Metadata)
        {
            if (sibling.Ttl is not { } ttl) return null;
            if (longest is null || ttl > longest) longest = ttl;
        }
        return longest;
    }

    /// <summary>The TTL that the put of an update gives its value. Null: it never expires.</summary>
    /// <param name="put">The put's settings.</param>
    /// <param name="bucketTtl">Zero: the bucket has none.</param>
    public static TimeSpan? TtlAfter(RequestSettings put, TimeSpan bucketTtl)
    {
        var ttl = put.Ttl ?? bucketTtl;
        if (ttl == TimeSpan.Zero) return null;
        return put.Library.Expiry == ExpiryRule.Extend && bucketTtl > ttl ? bucketTtl : ttl;
    }

    /// <summary>The TTL that keeps a value's expiry, as far as a put can name it.</summary>
    /// <param name="remaining">Null: the value never expires.</param>
    public static TimeSpan AsTtl(TimeSpan? remaining)
    {
        if (remaining is not { } left) return TimeSpan.Zero;
        return TimeSpan.FromMilliseconds(Math.Clamp((long)left.TotalMilliseconds, BucketOptions.MinTtlMs, BucketOptions.MaxTtlMs));
    }
}
