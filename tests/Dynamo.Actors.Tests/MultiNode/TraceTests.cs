using System.Collections.Concurrent;
using System.Diagnostics;
using Dynamo.Client;
using Dynamo.Testing;
using Dynamo.Tests.Support;

namespace Dynamo.Actors.Tests.MultiNode;

/// <summary>One trace leads from the client through the coordinator to the replicas, over real remoting.</summary>
public sealed class TraceTests : MultiNodeTest
{
    // Of the client, of the coordinator, and two for each replica.
    private const int SpansOfARequest = 2 + (2 * 3);

    [Fact]
    public async Task A_put_and_a_get_that_the_client_traces_have_a_span_at_each_node_that_takes_part()
    {
        await using var cluster = await TestCluster.StartAsync(3);
        await using var dynamo = await cluster.ConnectAsync();
        // All have it: for replicas that differ, a get reads once more.
        await dynamo.PutAsync("key", "before"u8.ToArray(), DynamoContext.None, new RequestSettings(W: 3));
        var ended = new ConcurrentQueue<Activity>();
        using var root = new ActivitySource("test");
        using var listener = new ActivityListener
        {
            ShouldListenTo = source => source.Name.StartsWith("Dynamo", StringComparison.Ordinal) || source == root,
            // The client decides: only what is below a recorded span is sampled.
            Sample = (ref ActivityCreationOptions<ActivityContext> options) =>
                options.Source == root || options.Parent.TraceFlags.HasFlag(ActivityTraceFlags.Recorded) ? ActivitySamplingResult.AllDataAndRecorded : ActivitySamplingResult.None,
            ActivityStopped = ended.Enqueue,
        };
        ActivitySource.AddActivityListener(listener);

        await dynamo.GetAsync("key");
        Assert.Empty(ended);

        using (var caller = root.StartActivity("caller"))
        {
            var got = await dynamo.GetAsync("key", new RequestSettings(R: 3));
            // A put by another coordinator could reach the last replica before the get does, which would then read once more.
            await AwaitConditionAsync(() => Task.FromResult(ended.Count >= SpansOfARequest), Limit, Given.Often);
            await dynamo.PutAsync("key", "after"u8.ToArray(), got.Context);
            Assert.Same(caller, Activity.Current);
        }

        // The last replica may answer after the client has its own.
        await AwaitConditionAsync(() => Task.FromResult(ended.Count >= 1 + (2 * SpansOfARequest)), Limit, Given.Often);
        Assert.Single(ended.Select(s => s.TraceId).Distinct());
        var spans = ended.ToDictionary(s => s.SpanId);
        Assert.Equal("dynamo get < caller", Path(spans, "dynamo get").Single());
        Assert.Equal(["coordinate get < dynamo get < caller"], Path(spans, "coordinate get"));
        Assert.Equal(Enumerable.Repeat("apply read < ask read < coordinate get < dynamo get < caller", 3), Path(spans, "apply read"));
        Assert.Equal(["apply mint < ask mint < coordinate put < dynamo put < caller"], Path(spans, "apply mint"));
        Assert.Equal(Enumerable.Repeat("apply write < ask write < coordinate put < dynamo put < caller", 2), Path(spans, "apply write"));
        Assert.Equal(cluster.Nodes.Select(n => n.Name).Order(), ended.Where(s => s.OperationName == "apply read").Select(s => (string)s.GetTagItem("dynamo.node")!).Order());
    }

    /// <summary>The names from each span with the name up to the root.</summary>
    private static string[] Path(Dictionary<ActivitySpanId, Activity> spans, string name) =>
        [.. spans.Values.Where(s => s.OperationName == name).Select(s => string.Join(" < ", Up(spans, s)))];

    private static IEnumerable<string> Up(Dictionary<ActivitySpanId, Activity> spans, Activity? span)
    {
        for (; span is not null; span = spans.GetValueOrDefault(span.ParentSpanId)) yield return span.OperationName;
    }
}
