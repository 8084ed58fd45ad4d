using Dynamo.Core.Access;
using Dynamo.Core.Listing;
using Dynamo.Core.Ring;

namespace Dynamo.Protocol;

/// <summary>The right that each message of a confined client needs, and what its responses may show.</summary>
internal static class MessageRights
{
    /// <param name="request">A message, or one request of a <see cref="ClientBatch"/>.</param>
    /// <returns>Null: the request is allowed. One that is not listed here is refused.</returns>
    public static string? WhyNot(object request, Rights rights) => request switch
    {
        GetRequest get => rights.WhyNot(AccessRight.Read, get.Key),
        PutRequest put => rights.WhyNot(AccessRight.Write, put.Key),
        QueryRequest query => rights.WhyNot(AccessRight.Read, query.Key),
        GetPageRequest page => rights.WhyNot(AccessRight.Read, page.Keys),
        PutPageRequest page => rights.WhyNot(AccessRight.Write, page.Items.Select(item => item.Key)),
        RemoteWait wait => rights.WhyNot(AccessRight.Write, wait.Key),
        // Their responses are redacted.
        ListRequest { Bucket: "" } or DirectoryRequest or LinkReportRequest => null,
        ListRequest list => rights.WhyNot(AccessRight.Read, list.Bucket, list.Prefix.Span),
        // A feed's actor refuses keys of another bucket.
        FeedPoll or FeedRead or FeedRenewal => rights.WhyNot(AccessRight.Read, ((FeedRequest)request).Bucket),
        SlicesCatchUp catchUp => rights.WhyNot(AccessRight.Read, catchUp.Bucket),
        _ => rights.Refuse(request.GetType().Name),
    };

    /// <returns>The same object if it has nothing to hide.</returns>
    public static object Redact(object response, Rights rights) => response switch
    {
        ClientReplies batch when batch.Replies.Any(static reply => reply is ListReply) => RedactPages(batch, rights),
        // The hash stays that of the whole state, which every reply carries.
        ClusterDirectory directory => directory with
        {
            State = VisibleState.Of(directory.State, rights),
            MovingBuckets = [.. directory.MovingBuckets.Where(rights.Sees)],
        },
        LinkReport report => new LinkReport(
            report.Node, report.Now, report.HasHints, VisibleState.Of(report.State, rights),
            [.. report.Links.Select(static link =>
                link with { Failure = link.Failure.Length == 0 ? "" : "the link is failing" })]),
        _ => response,
    };

    private static string? WhyNot(this Rights rights, AccessRight right, StorageKey key) =>
        rights.WhyNot(right, key.Bucket, key.Key);

    // In the bucket of index entries, each key has the rights of its own indexed bucket.
    private static string? WhyNot(this Rights rights, AccessRight right, IEnumerable<StorageKey> keys) =>
        keys.Select(key => rights.WhyNot(right, key)).FirstOrDefault(reason => reason is not null);

    private static ClientReplies RedactPages(ClientReplies batch, Rights rights)
    {
        return batch with { Replies = [.. batch.Replies.Select(reply => reply is ListReply page ? Visible(page) : reply)] };

        ListReply Visible(ListReply page) => page with
        {
            Keys = page.Keys.RemoveAll(IsHidden),
            Next = page.Next?.After is { } last && IsHidden(last) ? ListPlace.Past(last.Token) : page.Next,
        };

        bool IsHidden(StorageKey key) => !rights.Allows(AccessRight.Read, key.Bucket, key.Key);
    }
}
