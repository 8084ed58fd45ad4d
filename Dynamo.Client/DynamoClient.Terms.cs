using Dynamo.Client.Proxy;
using Dynamo.Core.Buckets;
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

    // Behind a decorator, an update knows neither the cluster nor the real name of its bucket.
    private ResultForm<PutResult> WithTtlOf(DynamoKey key) =>
        new(reply => ResultForm.Put.Of(reply) with { BucketTtl = TtlOf(key.Bucket) });

    private static long Checked(TimeSpan ttl)
    {
        // Zero means never, so a part of a millisecond must not become zero.
        var ms = (long)(ttl > TimeSpan.Zero ? Math.Ceiling(ttl.TotalMilliseconds) : Math.Floor(ttl.TotalMilliseconds));
        return BucketOptions.ValidateTtl(ms) is { } bad ? throw DynamoBadRequestException.Of(bad) : ms;
    }

    private Task<T> UpdateAsync<T>(
        ResultForm<T> form, DynamoKey key, PutTerms terms, RequestSettings? settings, CancellationToken cancellation) =>
        WriteAsync(form, key, default, isDelete: false, DynamoContext.None, settings, cancellation, terms);

    private static PutTerms? TermsOfDelete(RequestSettings asked, PutTerms? terms) =>
        asked.Library.RemovesData ? terms ?? OfDataRemoval : terms;

    private static PutTerms? TermsOfPut(RequestSettings asked, PutTerms? terms)
    {
        if (asked.Ttl is not { } ttl) return terms;
        terms ??= new PutTerms();
        var expiry = asked.Library.Expiry;
        return expiry == ExpiryRule.Set ? terms with { TtlMs = Checked(ttl) } : terms with { Expiry = expiry };
    }
}
