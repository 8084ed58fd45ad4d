using System.Collections.Immutable;
using Dynamo.Client;
using Dynamo.Client.Syntax;
using Dynamo.Core.Buckets;
using Dynamo.Http.Errors;
using Dynamo.Http.Routing;

namespace Dynamo.Http.Requests;

/// <summary>The options of a request in its query: quorum, timeout, life of the value.</summary>
internal static class RequestOptions
{
    private static readonly double LongestMs = DynamoClient.LongestTimeout.TotalMilliseconds;

    public static readonly ImmutableArray<RouteParameter> Timeout =
        [Query("timeout", typeof(string), "Timeout: 500ms, 3s, 1m; from 1ms to 60m. Default: dynamo.request.timeout, 3s.")];

    public static readonly RouteParameter AllowStale = Query(
        "allow-stale", typeof(bool),
        "true: without a quorum, read from the replicas that respond, and mark the response. "
        + "Default: the bucket's, unless r or pr is given.");

    public static readonly ImmutableArray<RouteParameter> ReadQuorum =
    [
        Query("r", typeof(int), "Replicas that must answer, 1 to N. Default: the bucket's."),
        Query("pr", typeof(int), "Primaries that must answer, 0 to N. Default: the bucket's."),
        Query("n", typeof(int), $"Replicas that take part, 1 to {QuorumRules.MaxN}. Default: the bucket's."),
        .. Timeout,
        Query(
            "require-linearizable", typeof(bool),
            "true: refuse the request (409, not-linearizable) unless the bucket is linearizable."),
    ];

    public static readonly ImmutableArray<RouteParameter> Read = [.. ReadQuorum, AllowStale];

    public static readonly ImmutableArray<RouteParameter> Delete =
    [
        Query("w", typeof(int), "Nodes that must store the write, 1 to N. Default: the bucket's."),
        Query("pw", typeof(int), "Primaries that must store the write, 0 to N. Default: the bucket's."),
        Query("dw", typeof(int), "Nodes that must have the write on disk, 0 to N. Default: the bucket's."),
        Query("wait-for", typeof(string), "Other data centres that must have the write: none, one or all. Default: none."),
        .. ReadQuorum,
    ];

    public static readonly ImmutableArray<RouteParameter> Write =
        [.. Delete, Query("ttl", typeof(string), "Time to live: 30m, 1d; from 1s to 36500d, or never. Default: the bucket's.")];

    public static readonly ImmutableArray<RouteParameter> Update =
    [
        .. Write,
        Query("keep-ttl", typeof(bool), "true: an existing value keeps its expiry exactly, and ttl applies only to a new one."),
    ];

    public static readonly ImmutableArray<RouteParameter> Put =
    [
        Query("overwrite", typeof(bool), "true: replace what R replicas hold. A concurrent write stays as a sibling."),
        .. Write,
    ];

    public static readonly RouteParameter AsUpdate = Query(
        "update", typeof(bool),
        "true, with If-Match: unless ttl is given, the value keeps its expiry, or gets the bucket's TTL if that is later.");

    /// <exception cref="ProblemException">A put has both overwrite and a context.</exception>
    public static void CheckOverwrite(bool overwrites, DynamoContext context)
    {
        if (overwrites && !context.IsNone)
            throw new ProblemException(400, "overwrite and a context both say what to replace: give one", "overwrite");
    }

    public static string[] NamesOf(ImmutableArray<RouteParameter> parameters) => [.. parameters.Where(p => p.Place == ParameterPlace.Query).Select(p => p.Name)];

    /// <exception cref="ProblemException">A parameter is not what is wanted.</exception>
    public static RequestSettings Of(QueryText query) => new(
        query.Number("n", 1, QuorumRules.MaxN), query.Number("r", 1, QuorumRules.MaxN), query.Number("w", 1, QuorumRules.MaxN),
        query.Number("pr", 0, QuorumRules.MaxN), query.Number("pw", 0, QuorumRules.MaxN), query.Number("dw", 0, QuorumRules.MaxN),
        TimeoutOf(query), TtlOf(query.Text("ttl")))
    {
        Library = new() { Party = query.Party },
        AllowStale = query.Text("allow-stale") is null ? null : query.Flag("allow-stale"),
        RequireLinearizable = query.Flag("require-linearizable"),
        WaitFor = query.Text("wait-for") switch
        {
            null or "none" => DatacenterWait.None,
            "one" => DatacenterWait.One,
            "all" => DatacenterWait.All,
            var text => throw ProblemException.Wrong("wait-for", text, "none, one or all"),
        },
    };

    public static TimeSpan? TimeoutOf(QueryText query) => query.Text("timeout") is not { } text ? null
        : DurationText.Milliseconds(text) is { } ms && ms >= 1 && ms <= LongestMs ? TimeSpan.FromMilliseconds(ms) : throw ProblemException.Wrong("timeout", text, "a duration from 1ms to 60m");

    private static RouteParameter Query(string name, Type type, string description) => new(name, ParameterPlace.Query, type, description);

    public static TimeSpan? TtlOf(string? given) => given switch
    {
        null => null,
        "never" => TimeSpan.Zero,
        var text => DurationText.Milliseconds(text) is { } ms && ms >= BucketOptions.MinTtlMs && ms <= BucketOptions.MaxTtlMs
            ? TimeSpan.FromMilliseconds(ms) : throw ProblemException.Wrong("ttl", text, "a time from 1s to 36500d, with ms, s, m, h or d, or never"),
    };
}
