using System.Collections.Immutable;

namespace Dynamo.Core.Versioning;

/// <param name="TtlMs">Time until the value expires; 0: never.</param>
internal readonly record struct SiblingMetadata(ContentHeaders? Content, long TtlMs);

/// <summary>What a get reports beside the values.</summary>
/// <param name="Values">One per plain value, in the same order; empty if no sibling has any metadata.</param>
/// <param name="DataTtlMs">Time until the last part of the data type expires; 0: never, or there is none.</param>
internal sealed record ReadMetadata(ImmutableArray<SiblingMetadata> Values, long DataTtlMs)
{
    public static readonly ReadMetadata None = new([], 0);

    /// <summary>Upper bound of the encoded size of <see cref="Values"/>.</summary>
    public int Bytes => Values.IsEmpty ? 0 : Values.Sum(value => 12 + (value.Content?.Bytes ?? 0));

    public static ReadMetadata Of(VersionSet set, long nowMs) =>
        set.Siblings.All(s => s is { Content: null, ExpiresMs: 0 }) ? None : Collect(set, nowMs);

    private static ReadMetadata Collect(VersionSet set, long nowMs)
    {
        var dataExpiry = new VersionSet(set.Clock, set.Siblings.RemoveAll(s => !s.IsTyped)).LatestExpiry(nowMs);
        return new ReadMetadata(
            [.. set.PlainValues(nowMs).Select(s => new SiblingMetadata(s.Content, TtlOf(s.ExpiresMs)))],
            TtlOf(dataExpiry ?? 0));

        long TtlOf(long expiresMs) => expiresMs == 0 ? 0 : expiresMs - nowMs;
    }
}
