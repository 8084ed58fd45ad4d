using Dynamo.Core.Errors;
using Microsoft.AspNetCore.WebUtilities;

namespace Dynamo.Http.Documents;

/// <summary>Why a request failed (RFC 9457).</summary>
/// <param name="Detail">One sentence that names the object and the limit.</param>
/// <param name="Field">The header, parameter or member of the body that is wrong.</param>
/// <param name="Limit">What is allowed.</param>
/// <param name="Needed">Answers that a quorum needed.</param>
/// <param name="Had">Answers that came in time.</param>
/// <param name="Context">The context of what the key holds.</param>
/// <param name="Code">The stable name of the failure.</param>
/// <param name="MayHaveTakenEffect">For failures in the cluster. False: nothing was written.</param>
/// <param name="Receipt">Of a write that is stored here, although wait-for was not met.</param>
/// <param name="Missing">The data centres that have not confirmed that write.</param>
internal sealed record Problem(
    string Type, string Title, int Status, string Detail, string? Field = null, string? Limit = null, int? Needed = null, int? Had = null, string? Context = null,
    string? Code = null, bool? MayHaveTakenEffect = null, ReceiptDocument? Receipt = null, IReadOnlyList<string>? Missing = null)
{
    public static Problem Of(int status, string detail, string? field = null, string? limit = null) =>
        new("about:blank", ReasonPhrases.GetReasonPhrase(status), status, detail, field, limit, Code: CodeOf(status));

    // Failures that the HTTP layer finds first get the code that a node would give them.
    private static string CodeOf(int status) => status switch
    {
        412 => FailureCodes.ConditionFailed,
        413 => FailureCodes.ValueTooLarge,
        429 => FailureCodes.Overloaded,
        503 => FailureCodes.Unavailable,
        504 => FailureCodes.Timeout,
        _ => ReasonPhrases.GetReasonPhrase(status).ToLowerInvariant().Replace(' ', '-'),
    };
}
