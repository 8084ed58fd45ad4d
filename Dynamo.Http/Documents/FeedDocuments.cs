using Dynamo.Client;

namespace Dynamo.Http.Documents;

/// <summary>A line of a feed: a change with the fields of a KeyDocument, the end of a page, or a problem.</summary>
/// <param name="Gone">True: the key was deleted or has expired. Otherwise absent.</param>
/// <param name="Cursor">Resumes the feed after the preceding lines.</param>
/// <param name="Problem">Why the stream ends here.</param>
internal sealed record FeedLine(
    ByteText? Key = null, ByteText? Sort = null, bool? Gone = null, IReadOnlyList<ByteText>? Values = null,
    int? Siblings = null, IReadOnlyList<TypedValue>? Data = null, string? Context = null, long? DataTtlMs = null,
    IReadOnlyList<MetadataDocument>? Metadata = null, string? Cursor = null, bool? CaughtUp = null,
    Problem? Problem = null)
{
    public static FeedLine Of(DynamoChange change)
    {
        var held = KeyDocument.Of(change.Key, change.Result);
        return new FeedLine(
            held.Key, held.Sort, change.IsGone ? true : null, held.Values, held.Siblings, held.Data, held.Context,
            held.DataTtlMs, held.Metadata);
    }

    public static FeedLine EndOf(FeedPage page) => new(Cursor: page.Cursor, CaughtUp: page.IsCaughtUp);
}

/// <param name="Retention">A duration such as 24h, or off.</param>
internal sealed record FeedOrder(string? Bucket = null, string? Retention = null);

/// <param name="RetentionMs">Absent: the feed is off.</param>
/// <param name="Unreached">Members that learn of the change later, by gossip; absent if there are none.</param>
internal sealed record FeedSettingDocument(string Bucket, long? RetentionMs, IReadOnlyList<string>? Unreached);
