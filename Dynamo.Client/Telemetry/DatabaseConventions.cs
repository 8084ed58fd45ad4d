using System.Diagnostics;
using Dynamo.Client.Proxy;
using Dynamo.Core.Membership;
using Dynamo.Protocol;

namespace Dynamo.Client.Telemetry;

/// <summary>OpenTelemetry's semantic conventions for database clients.</summary>
internal static class DatabaseConventions
{
    public const string OperationDuration = "db.client.operation.duration";

    /// <param name="request">The request.</param>
    /// <param name="server">Null: the request was never sent.</param>
    /// <param name="error">Null: the request has succeeded.</param>
    public static TagList TagsOf(ClientRequest request, NodeAddress? server, Exception? error)
    {
        var tags = new TagList
        {
            { "db.system.name", "akkadynamo" },
            { "db.operation.name", request.Operation },
        };
        // A listing's key only routes it. A listing of all buckets names none.
        var bucket = request is ListRequest list ? list.Bucket : request.Key.Bucket;
        if (bucket != "") tags.Add("db.collection.name", bucket);
        if (server is { } address)
        {
            tags.Add("server.address", address.Host);
            tags.Add("server.port", address.Port);
        }
        if (error is not null) tags.Add("error.type", Failures.CodeOf(error));
        return tags;
    }
}
