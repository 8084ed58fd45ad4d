using Dynamo.Client.Admin;
using Dynamo.Core.Buckets;

namespace Dynamo.Http.Documents;

/// <param name="Silent">Nodes that did not respond. If there are any, sizes are estimates.</param>
internal sealed record BucketSizesDocument(IReadOnlyList<BucketSizeDocument> Buckets, IReadOnlyList<string> Silent);

/// <param name="TtlMs">The default TTL; 0: none.</param>
/// <param name="FeedRetentionMs">Absent: the bucket has no feed.</param>
/// <param name="IndexEntries">True: the bucket holds the entries of indexes, and no user's keys. Otherwise absent.</param>
/// <param name="Linearizable">True: the bucket is linearizable, so its keys have no siblings. Otherwise absent.</param>
internal sealed record BucketSizeDocument(
    string Bucket, long Keys, long Bytes, int N, int R, int W, int PR, int PW, int DW, string Conflicts, long TtlMs,
    long? FeedRetentionMs, bool? IndexEntries, bool? Linearizable)
{
    public static BucketSizeDocument Of(
        BucketUsage usage, BucketOptions options, TimeSpan? feedRetention, bool holdsEntries, bool isLinearizable)
    {
        var (n, r, w, pr, pw, dw) = options.Quorum;
        var conflicts = ConflictWords.Of(options.Conflicts);
        var feedMs = (long?)feedRetention?.TotalMilliseconds;
        return new(
            usage.Bucket, usage.Keys, usage.Bytes, n, r, w, pr, pw, dw, conflicts, options.TtlMs, feedMs,
            holdsEntries ? true : null, isLinearizable ? true : null);
    }
}

/// <param name="Values">Empty if the key does not exist.</param>
internal sealed record PreviewDocument(IReadOnlyList<ValuePreview> Values);

/// <param name="Kind">text, binary (shown as hex), or the name of a data type (shown as JSON).</param>
/// <param name="Bytes">The size of the whole value; absent for data types.</param>
internal sealed record ValuePreview(
    string Kind, string Text, bool Truncated, long? TtlMs,
    int? Bytes = null, string? ContentType = null, string? ContentEncoding = null);
