using Dynamo.Client;
using Dynamo.Core.Errors;
using Dynamo.Http.Documents;
using Microsoft.AspNetCore.Http;

namespace Dynamo.Http.Errors;

/// <summary>The problem that a failure is to the caller.</summary>
internal static class Problems
{
    /// <returns>Null: a fault of this program.</returns>
    public static Problem? Of(Exception e) => e switch
    {
        ProblemException known => known.Problem,
        DynamoException failed when StatusOf(failed) is { } status => Problem.Of(status, e.Message, failed.Field, failed.Limit) with
        {
            Code = failed.Code,
            MayHaveTakenEffect = failed.MayHaveTakenEffect,
            Context = (e as DynamoConditionException)?.Context.ToString(),
            Needed = (e as DynamoQuorumException)?.Needed,
            Had = (e as DynamoQuorumException)?.Had,
            Receipt = e is DynamoReplicationException stored ? ReceiptDocument.Of(stored.Receipt) : null,
            Missing = (e as DynamoReplicationException)?.Missing,
        },
        ObjectDisposedException => Problem.Of(503, "the node is stopping"),
        // Kestrel's own: a body that ends early, a malformed chunk.
        BadHttpRequestException { StatusCode: StatusCodes.Status408RequestTimeout } => Problem.Of(408, "the body arrived too slowly: the minimum is 240 bytes per second after the first 5 seconds", "body", "240 bytes a second"),
        BadHttpRequestException bad => Problem.Of(bad.StatusCode, bad.Message.TrimEnd('.')),
        _ => null,
    };

    private static int? StatusOf(DynamoException e) => e.Code switch
    {
        FailureCodes.NoIndex => 404,
        FailureCodes.UpdateFailed or FailureCodes.RecordTooLarge or FailureCodes.NotLinearizable
            or FailureCodes.BadFormat => 409,
        FailureCodes.CursorExpired => 410,
        FailureCodes.ConditionFailed => 412,
        FailureCodes.ValueTooLarge => 413,
        // Not 5xx, which proxies and retry policies would send again.
        FailureCodes.NotReplicated => 424,
        FailureCodes.Overloaded => 429,
        FailureCodes.QuorumNotMet or FailureCodes.Unavailable or FailureCodes.IndexNotReady => 503,
        FailureCodes.Timeout => 504,
        _ => e is DynamoBadRequestException or DynamoBadContextException ? 400 : null,
    };
}
