using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Dynamo.Client;
using Dynamo.Http.Documents;
using Dynamo.Http.Errors;
using Dynamo.Http.Routing;
using Microsoft.AspNetCore.Http;

namespace Dynamo.Http.Answers;

/// <summary>Writes answers.</summary>
internal static class Answer
{
    public const string ContextHeader = "X-Dynamo-Context";
    public const string StaleHeader = "X-Dynamo-Stale";
    public const string TtlHeader = "X-Dynamo-TTL-Ms";
    private const int RetryAfterSeconds = 1;

    public static Task JsonAsync<T>(HttpContext http, T document, JsonTypeInfo<T> type, int status = StatusCodes.Status200OK) =>
        SendAsync(http, JsonSerializer.SerializeToUtf8Bytes(document, type), MediaTypes.Json, status);

    public static async Task SendAsync(HttpContext http, ReadOnlyMemory<byte> body, string mediaType, int status = StatusCodes.Status200OK)
    {
        http.Response.StatusCode = status;
        http.Response.ContentType = mediaType;
        http.Response.ContentLength = body.Length;
        await http.Response.Body.WriteAsync(body, http.RequestAborted);
    }

    /// <summary>Adds the context, if there is one, as a header, and as the entity tag for conditional requests.</summary>
    public static void AddContext(HttpResponse response, DynamoContext context)
    {
        if (context.IsNone) return;
        response.Headers[ContextHeader] = context.ToString();
        response.Headers.ETag = $"\"{context}\"";
    }

    /// <summary>Adds the context of a read, and the entity tag and TTL if the key has a value.</summary>
    public static void AddContext(HttpResponse response, GetResult got, bool isDocument = false)
    {
        MarkStale(response, got.MayBeStale);
        if (!got.Context.IsNone) response.Headers[ContextHeader] = got.Context.ToString();
        if (EntityTags.Of(got, isDocument) is { } tag) response.Headers.ETag = $"\"{tag}\"";
        if (got.Values.Count + got.Data.Count == 1 && (got.Metadata is [var one] ? one.Ttl : got.DataTtl) is { } ttl)
            response.Headers[TtlHeader] = $"{(long)ttl.TotalMilliseconds}";
    }

    public static void MarkStale(HttpResponse response, bool mayBeStale)
    {
        if (mayBeStale) response.Headers[StaleHeader] = "true";
    }

    /// <summary>Answers a read that has failed or found no value.</summary>
    public static Task NoValueAsync(HttpContext http, DynamoKey key, OrProblem<GetResult> read)
    {
        if (read.IsDone) AddContext(http.Response, read.Value);
        return ProblemAsync(http, read.Problem ?? Failures.NoValue(key));
    }

    public static Task ProblemAsync(HttpContext http, Problem problem)
    {
        if (problem.Context is { } context && !http.Response.Headers.ContainsKey(ContextHeader))
        {
            http.Response.Headers[ContextHeader] = context;
            http.Response.Headers.ETag = $"\"{context}\"";
        }
        if (problem.Status is StatusCodes.Status429TooManyRequests or StatusCodes.Status503ServiceUnavailable) http.Response.Headers.RetryAfter = $"{RetryAfterSeconds}";
        // The client has sent no body yet, and may never send it: the next bytes could be another request.
        if (http.Request.Headers.Expect.Count > 0) http.Response.Headers.Connection = "close";
        return SendAsync(http, JsonSerializer.SerializeToUtf8Bytes(problem, HttpJson.Plain.Problem), MediaTypes.Problem, problem.Status);
    }
}
