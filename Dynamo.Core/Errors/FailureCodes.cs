namespace Dynamo.Core.Errors;

/// <summary>The stable names of failures, in exceptions, HTTP problems and JSON output (docs/reference/errors.md).</summary>
public static class FailureCodes
{
    public const string BadRequest = "bad-request";
    public const string ValueTooLarge = "value-too-large";
    public const string RecordTooLarge = "record-too-large";
    public const string Unsupported = "unsupported";
    public const string Forbidden = "forbidden";
    public const string BadContext = "bad-context";
    public const string BadCursor = "bad-cursor";
    public const string CursorExpired = "cursor-expired";
    public const string NoFeed = "no-feed";
    public const string NoIndex = "no-index";
    public const string NoSiblings = "no-siblings";
    public const string NotLinearizable = "not-linearizable";
    public const string IndexNotReady = "index-not-ready";
    public const string ConditionFailed = "condition-failed";
    public const string BadFormat = "bad-format";
    public const string UpdateFailed = "update-failed";
    public const string Conflict = "conflict";
    public const string Overloaded = "overloaded";
    public const string Stale = "stale";
    public const string QuorumNotMet = "quorum-not-met";
    public const string NotReplicated = "not-replicated";
    public const string OperationMismatch = "operation-mismatch";
    public const string Timeout = "timeout";
    public const string Unavailable = "unavailable";
}
