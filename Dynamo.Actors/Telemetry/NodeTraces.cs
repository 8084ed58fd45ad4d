using System.Diagnostics;
using Dynamo.Core.Ring;
using Dynamo.Protocol;

namespace Dynamo.Actors.Telemetry;

/// <summary>The spans of requests that their client traces: one for the coordination, one for each replica that is asked, and one for the replica's work.</summary>
internal static class NodeTraces
{
    private static readonly ActivitySource Source = new(NodeMetrics.MeterName, ProductVersion.Text);

    /// <summary>Begins the span of an HTTP request, which becomes the current one.</summary>
    /// <inheritdoc cref="Coordinate" path="/returns"/>
    public static Activity? Serve(ActivityContext parent) => Source.StartActivity("HTTP", ActivityKind.Server, parent);

    /// <returns>Null: the request is not traced, or nobody listens here.</returns>
    public static Activity? Coordinate(ClientRequest request, NodeId self) => request.Trace?.Begin(Source, $"coordinate {request.Operation}", ActivityKind.Server)?
        .SetTag("dynamo.node", self.Name).SetTag("dynamo.bucket", request.Key.Bucket);

    /// <param name="what">read, write or mint.</param>
    /// <inheritdoc cref="Coordinate" path="/returns"/>
    public static Activity? Ask(TraceParent? parent, string what, NodeId replica) =>
        parent?.Begin(Source, $"ask {what}", ActivityKind.Client)?.SetTag("dynamo.replica", replica.Name);

    /// <inheritdoc cref="Coordinate" path="/returns"/>
    public static Activity? Apply(TraceParent? parent, string what, NodeId self) => parent?.Begin(Source, $"apply {what}", ActivityKind.Server)?.SetTag("dynamo.node", self.Name);
}
