using System.Text.RegularExpressions;
using Dynamo.Client;
using Dynamo.Http.Documents;
using Microsoft.AspNetCore.Http;

namespace Dynamo.Http.Errors;

/// <summary>The problem that a failure is to the caller.</summary>
internal static partial class Problems
{
    /// <returns>Null: a fault of this program.</returns>
    public static Problem? Of(Exception e) => e switch
    {
        ProblemException known => known.Problem,
        DynamoBadRequestException => Refused(e.Message),
        DynamoBadContextException => Problem.Of(400, e.Message, "context"),
        DynamoUpdateException => Problem.Of(409, e.Message),
        DynamoConditionException condition => Problem.Of(412, e.Message) with { Context = condition.Context.ToString() },
        DynamoOverloadedException => Problem.Of(429, e.Message),
        DynamoQuorumException quorum => Problem.Of(503, e.Message) with { Needed = quorum.Needed, Had = quorum.Had },
        DynamoUnavailableException { IsTimeout: true } => Problem.Of(504, e.Message),
        DynamoUnavailableException => Problem.Of(503, e.Message),
        ObjectDisposedException => Problem.Of(503, "the node is stopping"),
        // Kestrel's own: a body that ends early, a malformed chunk.
        BadHttpRequestException { StatusCode: StatusCodes.Status408RequestTimeout } => Problem.Of(408, "the body arrived too slowly: the minimum is 240 bytes per second after the first 5 seconds", "body", "240 bytes a second"),
        BadHttpRequestException bad => Problem.Of(bad.StatusCode, bad.Message.TrimEnd('.')),
        _ => null,
    };

    // What only the nodes know, such as the bucket's N, they say in words: "r must be between 1 and 3", "the key has 1100 bytes: 1024 is the limit".
    private static Problem Refused(string reason)
    {
        var range = Range().Match(reason);
        if (range.Success) return Problem.Of(400, reason, range.Groups["field"].Value, $"from {range.Groups["min"]} to {range.Groups["max"]}");
        if (reason.EndsWith("is not the token of a listing", StringComparison.Ordinal)) return Problem.Of(400, reason, "after", "the token `next` of a page");
        if (reason.Contains(" siblings of ", StringComparison.Ordinal)) return Problem.Of(409, reason);
        var length = Length().Match(reason);
        return length.Success ? Problem.Of(length.Groups["field"].Value == "value" ? 413 : 400, reason, length.Groups["field"].Value, $"{length.Groups["limit"].Value} bytes") : Problem.Of(400, reason);
    }

    // The second wording is that of older nodes.
    [GeneratedRegex(
        @"^(?<field>[a-z]+) (must be between (?<min>.+) and (?<max>.+) \(got .*|= .* is not from (?<min>.+?) to (?<max>.+))$",
        RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: 1000)]
    private static partial Regex Range();

    [GeneratedRegex("^the (?<field>key|value) has .* bytes: (?<limit>[0-9]+) is the limit", RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: 1000)]
    private static partial Regex Length();
}
