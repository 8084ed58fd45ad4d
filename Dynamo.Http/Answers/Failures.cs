using System.Collections.Immutable;
using Dynamo.Client;
using Dynamo.Http.Documents;
using Dynamo.Http.Routing;

namespace Dynamo.Http.Answers;

/// <summary>The failures that many routes answer with.</summary>
internal static class Failures
{
    public static readonly RouteAnswer Condition = Problem(412, "The condition failed; the key's current context is in the header.");
    public static readonly RouteAnswer TooLarge = Problem(413, "The body is longer than the limit.");
    public static readonly RouteAnswer OtherType = Problem(409, "The request conflicts with the key's current value.");

    public static readonly RouteAnswer NotLinearizable =
        Problem(409, "require-linearizable is true, and the bucket is not linearizable. The request had no effect.");

    public static readonly RouteAnswer Overloaded =
        Problem(429, "Overloaded (dynamo.limits.in-flight, dynamo.memory). The request had no effect.");

    public static readonly RouteAnswer NotReplicated =
        Problem(424, "The write is stored here (receipt), but wait-for was not met (missing). Do not repeat it.");

    public static readonly RouteAnswer NotFound =
        Problem(404, "Never written, deleted or expired.") with { Headers = [ResponseHeaders.Context] };

    public static readonly RouteAnswer NoIndex = Problem(404, "The bucket has no such index.");

    /// <summary>Of each request to the cluster.</summary>
    public static readonly ImmutableArray<RouteAnswer> Request =
    [
        Problem(400, "Invalid name, parameter, header or context; the problem names the field and its limit."),
        Overloaded,
        Problem(503, "Quorum not met (needed, had), or no node is available. A write may still take effect."),
        Problem(504, "Timeout. A write may have taken effect."),
    ];

    public static RouteAnswer Problem(int status, string description) => new(status, description, typeof(Problem), MediaTypes.Problem)
    {
        Headers = status switch { 412 => ResponseHeaders.Version, 429 or 503 => [ResponseHeaders.RetryAfter], _ => [] },
    };

    public static Problem NoValue(DynamoKey key) => Documents.Problem.Of(404, $"the key {key} has no value");
}
