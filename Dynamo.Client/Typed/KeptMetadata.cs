using Dynamo.Core.Buckets;

namespace Dynamo.Client.Typed;

/// <summary>The metadata that an update carries over from the siblings that it replaces.</summary>
internal static class KeptMetadata
{
    public static readonly TimeSpan MinTtl = TimeSpan.FromMilliseconds(BucketOptions.MinTtlMs);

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

    /// <summary>The time until the last sibling expires; null: never.</summary>
    /// <param name="got">A result with at least one value.</param>
    /// <param name="elapsed">The time since the get was sent.</param>
    public static TimeSpan? RemainingTtl(GetResult got, TimeSpan elapsed) =>
        !got.HasMetadata ? throw new DynamoBadRequestException("the TTL cannot be kept: a node of 0.4.0 reports none")
        : got.Metadata.Any(sibling => sibling.Ttl is null) ? null : got.Metadata.Max(sibling => sibling.Ttl) - elapsed;
}
