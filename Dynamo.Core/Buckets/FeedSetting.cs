namespace Dynamo.Core.Buckets;

/// <summary>A bucket's change feed. Of two settings the higher id wins, then the longer retention.</summary>
/// <param name="Id">
/// Cursors name it, and it rises whenever they can no longer be honoured. Its high bits are the generation that an
/// operator has set, and its low bits count this site's renewals. 0: no feed was ever turned on or off.
/// </param>
/// <param name="RetentionMs">0: the feed is off.</param>
internal readonly record struct FeedSetting(long Id, long RetentionMs)
{
    private const int RenewalBits = 20;

    /// <summary>
    /// Turned off without ever having been on, so a marked disk adds no feed. It has no generation, and thus loses to
    /// every feed, also to that of a linked site.
    /// </summary>
    public static FeedSetting KeptOff => new(Id: 1, RetentionMs: 0);

    public bool IsOn => RetentionMs > 0;

    public long Generation => Id >> RenewalBits;

    /// <summary>The part that linked sites share. One site's loss of data expires no cursor of another.</summary>
    public FeedSetting Shared() => Of(Generation, RetentionMs);

    public static FeedSetting Of(long generation, long retentionMs) => new(generation << RenewalBits, retentionMs);

    public FeedSetting Merge(FeedSetting other) => (Id, RetentionMs).CompareTo((other.Id, other.RetentionMs)) >= 0 ? this : other;
}
