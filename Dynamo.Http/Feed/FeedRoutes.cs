using System.Collections.Immutable;
using Dynamo.Client;
using Dynamo.Http.Answers;
using Dynamo.Http.Documents;
using Dynamo.Http.Errors;
using Dynamo.Http.Requests;
using Dynamo.Http.Routing;
using Microsoft.AspNetCore.Http;

namespace Dynamo.Http.Feed;

/// <summary>Streams a bucket's change feed.</summary>
/// <param name="stopping">Ends the streams when the node stops, which would otherwise wait for them.</param>
internal sealed class FeedRoutes(NodeAccess node, FeedShare share, CancellationToken stopping)
{
    private static readonly ImmutableArray<RouteParameter> Options =
    [
        new(
            "from", ParameterPlace.Query, typeof(string),
            "beginning (default: every key, then the changes), now, or the `cursor` of an earlier stream."),
        new(
            "prefix", ParameterPlace.Query, typeof(string),
            "Key prefix, percent-encoded. Repeat it with a cursor. Default: all keys."),
        new(
            "until-caught-up", ParameterPlace.Query, typeof(bool),
            "true: end after the first line with `caughtUp`: true. Default: never end."),
        new(
            "timeout", ParameterPlace.Query, typeof(string),
            "How long the stream waits for a majority of replicas before it fails. Default: dynamo.request.timeout, 3s."),
    ];

    private static readonly RouteParameter LastEventId = new(
        "Last-Event-ID", ParameterPlace.Header, typeof(string), "With server-sent events: a cursor, which overrides `from`.");

    private static readonly string[] Known = RequestOptions.NamesOf(Options);

    public IEnumerable<Route> All =>
    [
        new("GET", "/buckets/{bucket}/changes", "watchBucket", "listing", "Follows a bucket's change feed", WatchAsync)
        {
            Description = "A line with `key` is the current state of a key that has changed. A line with `cursor` follows "
                + "each page, and comes at least every ten seconds. A line with `problem` ends the stream.",
            Parameters = [Names.Bucket, .. Options, LastEventId],
            Answers =
            [
                new(200, "One JSON object per line, or per event.", typeof(FeedLine), MediaTypes.Lines, MediaTypes.Events),
                Failures.Problem(400, "No feed (no-feed), an invalid cursor (bad-cursor), or an invalid parameter."),
                Failures.Problem(410, "The cursor has expired (cursor-expired). Start again at the beginning."),
                .. Failures.Request.Where(answer => answer.Status != 400),
            ],
        },
    ];

    private async Task WatchAsync(HttpContext http)
    {
        var query = new QueryText(http.Request, Known);
        var watch = new DynamoWatch(PathNames.BucketOf(http))
        {
            Prefix = query.Bytes("prefix"),
            // An unset shell variable must not restart the feed.
            From = query.Text("from") is "" ? throw ProblemException.Wrong("from", "", "beginning, now or a cursor")
                : query.Text("from") ?? DynamoWatch.Beginning,
            UntilCaughtUp = query.Flag("until-caught-up"),
        };
        var isEvents = MediaTypes.Preferred(http.Request, MediaTypes.Lines, MediaTypes.Events) == MediaTypes.Events;
        var lastId = isEvents && http.Request.Headers[LastEventId.Name].ToString() is { Length: > 0 } id ? id : null;
        await new FeedResponse(http, node.Client, share, RequestOptions.Of(query), isEvents, lastId)
            .SendAsync(watch with { From = lastId ?? watch.From }, stopping);
    }
}
