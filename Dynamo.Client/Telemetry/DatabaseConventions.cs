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
            { "db.collection.name", request.Key.Bucket },
        };
        if (server is { } address)
        {
            tags.Add("server.address", address.Host);
            tags.Add("server.port", address.Port);
        }
        if (error is not null) tags.Add("error.type", Failures.CodeOf(error));
        return tags;
    }
}
