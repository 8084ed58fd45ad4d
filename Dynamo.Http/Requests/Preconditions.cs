using Dynamo.Client;
using Dynamo.Http.Answers;
using Dynamo.Http.Documents;
using Dynamo.Http.Errors;
using Microsoft.AspNetCore.Http;
using Microsoft.Net.Http.Headers;

namespace Dynamo.Http.Requests;

internal enum Verdict
{
    Proceed,
    NotModified,
    IfMatchFailed,
    IfNoneMatchFailed,
}

/// <summary>
/// The preconditions of a request (RFC 9110, section 13). Keys have no modification date and no ranges, so the RFC
/// has If-Modified-Since, If-Unmodified-Since and If-Range ignored.
/// </summary>
/// <param name="IfMatch">Null: the header is absent. An empty list matches nothing.</param>
internal sealed record Preconditions(
    bool IsRead, IList<EntityTagHeaderValue>? IfMatch, IList<EntityTagHeaderValue>? IfNoneMatch)
{
    /// <summary>The read selected the JSON document, not the value's bytes.</summary>
    public bool IsDocument { get; init; }

    public bool IsEmpty => IfMatch is null && IfNoneMatch is null or [];

    /// <summary>Only <c>If-None-Match: *</c>, which the coordinator can check without a read by this node.</summary>
    public bool IsCreateOnly => IfMatch is null && IfNoneMatch?.Any(IsAny) == true;

    /// <exception cref="ProblemException">A header of a write is malformed.</exception>
    public static Preconditions Of(HttpRequest request)
    {
        var isRead = HttpMethods.IsGet(request.Method) || HttpMethods.IsHead(request.Method);
        return new Preconditions(isRead, TagsOf(HeaderNames.IfMatch), TagsOf(HeaderNames.IfNoneMatch));

        IList<EntityTagHeaderValue>? TagsOf(string name)
        {
            if (!request.Headers.TryGetValue(name, out var values)) return null;
            if (EntityTagHeaderValue.TryParseStrictList(values, out var tags)) return tags;
            return isRead || string.IsNullOrWhiteSpace(values) ? []
                : throw ProblemException.Wrong(name, values.ToString(), "* or a list of ETags in double quotes");
        }
    }

    /// <exception cref="ProblemException">The request has a precondition.</exception>
    public static void Refuse(HttpRequest request, string operation)
    {
        if (Array.Find([HeaderNames.IfMatch, HeaderNames.IfNoneMatch], request.Headers.ContainsKey) is { } name)
            throw new ProblemException(400, $"{name}: {operation} has no condition", name);
    }

    /// <summary>Section 13.2.2. By section 13.2.1, it is only for requests that would otherwise get a 2xx.</summary>
    public Verdict Evaluate(GetResult key)
    {
        if (IfMatch is not null && MatchedContext(key) is null) return Verdict.IfMatchFailed;
        if (IfNoneMatch is null || !key.IsFound) return Verdict.Proceed;
        if (!IfNoneMatch.Any(tag => IsAny(tag) || IsCurrent(TextOf(tag), key))) return Verdict.Proceed;
        return IsRead ? Verdict.NotModified : Verdict.IfNoneMatchFailed;
    }

    /// <summary>The context by which If-Match holds; null if it is absent or fails.</summary>
    public DynamoContext? MatchedContext(GetResult key)
    {
        if (IfMatch is null || !key.IsFound) return null;
        var strong = IfMatch.Where(tag => !tag.IsWeak && !IsAny(tag)).Select(TextOf).ToArray();
        if (IfMatch.Any(IsAny) || strong.Any(tag => IsCurrent(tag, key) || tag == $"{key.Context}")) return key.Context;
        // A writer's context may be newer than a read from lagging replicas. The write verifies its seal.
        return !IsRead && Array.Find(strong, tag => EntityTags.Covers(tag, key)) is { } newer
            ? DynamoContext.Parse(newer) : null;
    }

    /// <summary>Applies <see cref="Evaluate"/> to a response.</summary>
    /// <returns>False: the response is a complete 304 or 412.</returns>
    public async ValueTask<bool> EnforceAsync(HttpContext http, GetResult key)
    {
        var verdict = Evaluate(key);
        if (verdict == Verdict.Proceed) return true;
        if (verdict == Verdict.NotModified) http.Response.StatusCode = StatusCodes.Status304NotModified;
        else await Answer.ProblemAsync(http, Failure(http.Response, key, verdict));
        return false;
    }

    public static Problem Failure(HttpResponse response, GetResult key, Verdict verdict)
    {
        Answer.AddContext(response, key);
        var detail = verdict == Verdict.IfNoneMatchFailed ? "If-None-Match: the key has a matching value"
            : key.IsFound ? "If-Match: the key has another ETag" : "If-Match: the key has no value";
        return Problem.Of(412, detail) with { Context = key.Context.IsNone ? null : $"{key.Context}" };
    }

    /// <summary>The context that a write gives in its own header.</summary>
    /// <exception cref="ProblemException">It is given twice, or contradicts the preconditions.</exception>
    public DynamoContext GivenContext(HttpRequest request)
    {
        const string name = Answer.ContextHeader;
        var values = request.Headers[name];
        if (values.Count > 1) throw new ProblemException(400, $"{name}: given more than once", name);
        var context = EntityTags.ContextOf(values.ToString().Trim());
        if (context.IsNone || IsEmpty) return context;
        if (IfMatch is [var tag] && !IsAny(tag) && EntityTags.ContextOf(TextOf(tag)) == context) return context;
        var other = IfMatch is null ? HeaderNames.IfNoneMatch : HeaderNames.IfMatch;
        throw new ProblemException(400, $"{other} and {name} disagree on what the write replaces: give one", other);
    }

    // A write may name either representation.
    private bool IsCurrent(string tag, GetResult key) =>
        tag == EntityTags.Of(key, IsDocument) || (!IsRead && tag == EntityTags.Of(key, isDocument: true));

    private static bool IsAny(EntityTagHeaderValue tag) => tag.Tag == "*";

    private static string TextOf(EntityTagHeaderValue tag) => tag.Tag.ToString()[1..^1];
}
