using Dynamo.Http.Documents;
using Dynamo.Http.Errors;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http;

namespace Dynamo.Http.Server;

/// <summary>A connection above the <see cref="ConnectionLimit"/>. It may send one health check or scrape.</summary>
/// <param name="limit">The limit that it exceeds.</param>
internal sealed class ProbeConnection(ConnectionContext connection, string limit)
{
    private volatile bool _hasProbed;
    private int _requests;

    public bool HasProbed => _hasProbed;

    /// <summary>Refuses every other request on such a connection, and closes it after the first.</summary>
    public static RequestDelegate Guarding(RequestDelegate next) => http =>
    {
        http.Features.Get<ProbeConnection>()?.Admit(http);
        return next(http);
    };

    public void Abort() => connection.Abort();

    private static bool IsProbe(PathString path) =>
        path.StartsWithSegments("/health", StringComparison.OrdinalIgnoreCase)
        || path.StartsWithSegments("/metrics", StringComparison.OrdinalIgnoreCase);

    private void Admit(HttpContext http)
    {
        // HTTP/2 has no such header, and is told by GOAWAY.
        if (HttpProtocol.IsHttp2(http.Request.Protocol))
            http.Features.Get<IConnectionLifetimeNotificationFeature>()?.RequestClose();
        else http.Response.Headers.Connection = "close";
        if (Interlocked.Increment(ref _requests) > 1 || !IsProbe(http.Request.Path))
        {
            var refusal = Problem.Of(503, $"the connection is refused: {limit}");
            throw new ProblemException(refusal with { MayHaveTakenEffect = false });
        }
        _hasProbed = true;
    }
}
