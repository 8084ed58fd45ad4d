using System.Text.RegularExpressions;
using Dynamo.Core.Errors;
using Dynamo.Core.Ring;

namespace Dynamo.Protocol;

/// <summary>
/// Recovers fields from the texts that are sent below feature level 0.6.0. Clients of 0.5.0 match the same texts, so
/// their wording is part of the protocol.
/// </summary>
internal static partial class LegacyTexts
{
    public const string NothingWritten = ", so nothing was written";
    public const string NotChecked = "the condition could not be checked" + NothingWritten;
    public const string NotRead = "the value could not be read" + NothingWritten;

    [GeneratedRegex(
        @"^(?<field>[a-z]+) (must be between (?<min>.+) and (?<max>.+) \(got .*|= .* is not from (?<min>.+?) to (?<max>.+))$",
        RegexOptions.ExplicitCapture, -1)]
    private static partial Regex Range { get; }

    [GeneratedRegex("^the (?<field>key|value) has [0-9]+ bytes: (?<max>[0-9]+) is the limit", RegexOptions.ExplicitCapture, -1)]
    private static partial Regex Length { get; }

    /// <summary>The status warning that explains why a node's join is refused, or null.</summary>
    public static string? RefusalOf(NodeId node, IEnumerable<string> warnings) =>
        warnings.FirstOrDefault(warning => warning.StartsWith($"node {node} ", StringComparison.Ordinal));

    /// <summary>Below feature level 0.8.0, only a status warning shows changes of N. It names the first bucket of several.</summary>
    internal static bool MayBackfill(string bucket, IEnumerable<string> warnings) => warnings.Any(warning =>
        warning.StartsWith("backfilling ", StringComparison.Ordinal)
        && (!warning.StartsWith("backfilling bucket ", StringComparison.Ordinal)
            || warning.Contains(bucket, StringComparison.Ordinal) || warning.Contains(" more after ", StringComparison.Ordinal)));

    public static RequestFailed Decode(RequestFailed failed) => failed with
    {
        Violation = failed.Kind == FailureKind.BadRequest ? ViolationOf(failed.Reason) : null,
        IsBeforeWrite = failed.Reason.StartsWith(NotChecked, StringComparison.Ordinal)
            || failed.Reason.StartsWith(NotRead, StringComparison.Ordinal),
    };

    private static Violation ViolationOf(string reason)
    {
        // Bounds the backtracking. No released text is longer.
        if (reason.Length > 300) return new(reason);
        // Clients check TTLs themselves, so this is 0.4.0 rejecting the flags in the TTL field.
        if (reason.StartsWith("ttl = ", StringComparison.Ordinal)) return new(reason, Code: FailureCodes.Unsupported);
        if (reason.Contains(" siblings of ", StringComparison.Ordinal)) return new(reason, Code: FailureCodes.RecordTooLarge);
        if (Range.Match(reason) is { Success: true, Groups: var range })
            return new(reason, range["field"].Value, $"from {range["min"]} to {range["max"]}");
        if (Length.Match(reason) is not { Success: true, Groups: var length }) return new(reason);
        var field = length["field"].Value;
        return new(reason, field, $"{length["max"]} bytes", field == "value" ? FailureCodes.ValueTooLarge : FailureCodes.BadRequest);
    }
}
