using System.Collections.Concurrent;
using System.Diagnostics;

namespace Dynamo.Http.Tests;

public sealed class ListingTelemetryTests(HttpNode node) : IClassFixture<HttpNode>
{
    [Theory]
    [InlineData("/buckets/listed/keys", "listed")]
    [InlineData("/buckets", null)]
    public async Task A_listings_spans_name_the_listed_bucket(string path, string? bucket)
    {
        var trace = ActivityTraceId.CreateRandom();
        var named = new ConcurrentQueue<string?>();
        using var listener = new ActivityListener
        {
            ShouldListenTo = _ => true,
            Sample = (ref options) =>
                options.Parent.TraceId == trace ? ActivitySamplingResult.AllDataAndRecorded : ActivitySamplingResult.None,
            ActivityStopped = span =>
            {
                if (span.TraceId == trace && span.OperationName == "dynamo list")
                    named.Enqueue((string?)span.GetTagItem("db.collection.name"));
            },
        };
        ActivitySource.AddActivityListener(listener);

        await node.SendAsync("GET", path, null, ("traceparent", $"00-{trace}-{ActivitySpanId.CreateRandom()}-01"));

        Assert.Equal(bucket, Assert.Single(named.Distinct()));
    }
}
