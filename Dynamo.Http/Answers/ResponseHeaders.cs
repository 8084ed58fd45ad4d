using System.Collections.Immutable;
using Dynamo.Http.Routing;

namespace Dynamo.Http.Answers;

/// <summary>Response headers, for the OpenAPI document.</summary>
internal static class ResponseHeaders
{
    public static readonly RouteParameter Context =
        Of(Answer.ContextHeader, typeof(string), "The context for the next put or delete of the key.");

    public static readonly RouteParameter Encoding =
        Of("Content-Encoding", typeof(string), "As the value was put.");

    public static readonly RouteParameter Stale =
        Of(Answer.StaleHeader, typeof(bool), "true: the read may have missed its quorum, and so acknowledged writes.");

    public static readonly RouteParameter RetryAfter = Of("Retry-After", typeof(int), "Seconds to wait.");

    public static readonly ImmutableArray<RouteParameter> Version =
        [Context, Of("ETag", typeof(string), "For If-Match and If-None-Match.")];

    public static readonly ImmutableArray<RouteParameter> Read =
        [.. Version, Of(Answer.TtlHeader, typeof(long), "Milliseconds until the value expires. Absent: never."), Stale];

    private static RouteParameter Of(string name, Type type, string description) =>
        new(name, ParameterPlace.Header, type, description);
}
