namespace Dynamo.Core.Errors;

/// <summary>Why a request is invalid.</summary>
/// <param name="Reason">For people. Programs use the other fields.</param>
/// <param name="Field">The part of the request that is wrong.</param>
/// <param name="Limit">What the field allows.</param>
internal sealed record Violation(string Reason, string? Field = null, string? Limit = null, string Code = FailureCodes.BadRequest);
