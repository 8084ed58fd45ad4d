using Dynamo.Core.Buckets;

namespace Dynamo.Core.Membership;

/// <summary>A bucket's options with their version. The higher version wins; of equal versions, the greater options.</summary>
internal sealed record BucketEntry(long Version, BucketOptions Options)
{
    public static BucketEntry Later(BucketEntry a, BucketEntry b)
    {
        if (a.Version != b.Version) return a.Version > b.Version ? a : b;
        // Two states that are merged nearly always agree, and text is slow to make.
        return a.Options == b.Options || string.CompareOrdinal(a.Options.ToString(), b.Options.ToString()) >= 0 ? a : b;
    }
}

/// <summary>A cluster's record of one bucket. Each register merges by itself.</summary>
/// <param name="Entry">Null: the bucket has the cluster's default options.</param>
/// <param name="Move">The last change of N; null: none is known.</param>
internal sealed record BucketState(
    BucketEntry? Entry = null, StaleChoice Stale = default, FeedSetting Feed = default, BucketMove? Move = null)
{
    public static readonly BucketState None = new();

    public BucketRegisters Registers { get; init; } = BucketRegisters.Empty;

    public BucketState Merge(BucketState other) => new(
        Entry is null || other.Entry is null ? Entry ?? other.Entry : BucketEntry.Later(Entry, other.Entry),
        Stale.Merge(other.Stale),
        Feed.Merge(other.Feed),
        Move is null || other.Move is null ? Move ?? other.Move : Move.Merge(other.Move))
    {
        Registers = Registers.Merge(other.Registers),
    };
}
