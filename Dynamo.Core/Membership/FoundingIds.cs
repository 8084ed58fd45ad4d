using Dynamo.Core.Versioning;

namespace Dynamo.Core.Membership;

/// <summary>The format of a cluster's id: the millisecond of its founding, followed by random bits.</summary>
internal static class FoundingIds
{
    private const int RandomBits = 20;

    // A smaller id is only the millisecond.
    private const long MinWithRandomBits = 1L << 48;

    /// <param name="store">The founder's, whose id is random.</param>
    public static long New(long foundedMs, StoreId store) =>
        (foundedMs << RandomBits) | (long)(store.Value % (1UL << RandomBits));

    /// <returns>Milliseconds since 1970.</returns>
    public static long TimeOf(long id) => id < MinWithRandomBits ? id : id >> RandomBits;
}
