using Dynamo.Client.Proxy;
using Dynamo.Core.Buckets;
using Dynamo.Core.Membership;
using Dynamo.Core.Versioning;
using Dynamo.Protocol;

namespace Dynamo.Client;

// What a write's settings ask of its coordinator.
public sealed partial class DynamoClient
{
    private static readonly PutTerms IfAbsent = new(PutCondition.IfAbsent);
    private static readonly PutTerms IfUnchanged = new(PutCondition.IfContext);
    private static readonly PutTerms OfDataRemoval = new() { RemovesData = true };

    /// <summary>As far as this client has heard. Zero: the bucket has no TTL.</summary>
    internal TimeSpan TtlOf(string bucket) => Site?.Directory is { } directory
        ? TimeSpan.FromMilliseconds(directory.State.OptionsOf(bucket, directory.Defaults).TtlMs)
        : TimeSpan.Zero;

    private static long Checked(TimeSpan ttl)
    {
        // Zero means never, so a part of a millisecond must not become zero.
        var ms = (long)(ttl > TimeSpan.Zero ? Math.Ceiling(ttl.TotalMilliseconds) : Math.Floor(ttl.TotalMilliseconds));
        return BucketOptions.ValidateTtl(ms) is { } bad ? throw DynamoBadRequestException.Of(bad) : ms;
    }

    // Below feature level 0.15.0, a coordinator may be one of 0.14.0. That gives a data type its bucket's TTL or none,
    // unless the update keeps the expiry. Where the bucket has a TTL, only a read can tell which of the two ends later.
    private Task<T> UpdateAsync<T>(
        ResultForm<T> form, DynamoKey key, PutTerms terms, RequestSettings? settings, CancellationToken cancellation)
    {
        if (Level >= FeatureLevel.V0150 || settings?.Ttl is not null || terms.Expiry == ExpiryRule.Keep)
            return SendAsync(terms.Expiry);
        var isWithoutTtl = Site?.Directory is not null && TtlOf(key.Bucket) == TimeSpan.Zero;
        return isWithoutTtl ? SendAsync(ExpiryRule.Keep) : ReadAndSendAsync();

        Task<T> SendAsync(ExpiryRule rule) => WriteAsync(
            form, key, default, isDelete: false, DynamoContext.None, settings, cancellation,
            rule == terms.Expiry ? terms : terms with { Expiry = rule });

        async Task<T> ReadAndSendAsync()
        {
            var (got, error) = await TryGetAsync(key, RequestSettings.Fresh(settings), cancellation).ConfigureAwait(false);
            if (got is null) return form.OrThrow(error!);
            var bucketTtl = TtlOf(key.Bucket);
            var isExtended = bucketTtl > TimeSpan.Zero && got.DataTtl is { } left && left < bucketTtl;
            return await SendAsync(isExtended ? ExpiryRule.Set : ExpiryRule.Keep).ConfigureAwait(false);
        }
    }

    // Below feature level 0.15.0, only a condition keeps an update from saving the old value.
    private PutTerms? TermsOfDelete(RequestSettings asked, PutTerms? terms)
    {
        if (!asked.RemovesData || terms is not null) return terms;
        return Level >= FeatureLevel.V0150 ? OfDataRemoval : IfUnchanged;
    }

    private PutTerms? TermsOfPut(DynamoKey key, RequestSettings asked, PutTerms? terms)
    {
        if (asked.Ttl is not { } ttl) return terms;
        terms ??= new PutTerms();
        if (asked.Expiry == ExpiryRule.Set) return terms with { TtlMs = Checked(ttl) };
        if (Level >= FeatureLevel.V0150) return terms with { Expiry = asked.Expiry };
        return terms with { TtlMs = ChooseTtlMs(key, asked.Expiry, ttl) };
    }

    // Below feature level 0.15.0, the client applies the rule. It cannot name a TTL under a second, and rounding up
    // would keep a busy key alive for ever. So in a value's last second, the update waits for the expiry.
    private long ChooseTtlMs(DynamoKey key, ExpiryRule rule, TimeSpan remaining)
    {
        var bucketTtl = TtlOf(key.Bucket);
        var remainingMs = (long)remaining.TotalMilliseconds;
        var isRenewed = rule == ExpiryRule.Extend && bucketTtl > TimeSpan.Zero;
        if (remainingMs == BucketOptions.MinTtlMs && !isRenewed)
            throw new DynamoConditionException("the value is about to expire", DynamoContext.None) { RetryAfter = remaining };
        return rule.Choose(remainingMs, (long)bucketTtl.TotalMilliseconds);
    }
}
