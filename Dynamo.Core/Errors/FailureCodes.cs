namespace Dynamo.Core.Errors;

/// <summary>The stable names of failures, in exceptions, HTTP problems and JSON output (docs/reference/errors.md).</summary>
public static class FailureCodes
{
    /// <summary>The request is invalid. <c>Field</c> names the wrong part, and <c>Limit</c> says what is allowed.</summary>
    public const string BadRequest = "bad-request";

    /// <summary>The value is over <c>dynamo.limits.value-bytes</c>.</summary>
    public const string ValueTooLarge = "value-too-large";

    /// <summary>The key's siblings would together exceed their limit. Read the key, and write it back with its context.</summary>
    public const string RecordTooLarge = "record-too-large";

    /// <summary>A typed bucket or a ledger cannot do this with the key.</summary>
    public const string Unsupported = "unsupported";

    /// <summary>
    /// The certificate or the token lacks a role or a grant, or a browser has sent a cross-site request. See
    /// docs/operate/security.md.
    /// </summary>
    public const string Forbidden = "forbidden";

    /// <summary>The context is corrupt, or belongs to another key or cluster.</summary>
    public const string BadContext = "bad-context";

    /// <summary>The cursor is corrupt, or belongs to another feed.</summary>
    public const string BadCursor = "bad-cursor";

    /// <summary>
    /// The feed no longer has every change after the cursor. Start over at the beginning. See docs/use/feed.md.
    /// </summary>
    public const string CursorExpired = "cursor-expired";

    /// <summary>The bucket's feed is off.</summary>
    public const string NoFeed = "no-feed";

    /// <summary>The bucket has no such index. See docs/use/indexes.md.</summary>
    public const string NoIndex = "no-index";

    /// <summary>
    /// The program has declared the bucket with siblings, but the bucket is last-write-wins. See docs/use/aspnet.md.
    /// </summary>
    public const string NoSiblings = "no-siblings";

    /// <summary>The request requires a linearizable bucket, and this is none. See docs/use/compare-and-set.md.</summary>
    public const string NotLinearizable = "not-linearizable";

    /// <summary>A different request has already used this operation id in the ledger. See docs/use/ledger.md.</summary>
    public const string OperationMismatch = "operation-mismatch";

    /// <summary>The condition of a write is false.</summary>
    public const string ConditionFailed = "condition-failed";

    /// <summary>
    /// The stored value cannot be decoded or has another type, or a condition or a sum cannot judge it. See docs/use/totals.md.
    /// </summary>
    public const string BadFormat = "bad-format";

    /// <summary>The update of a data type does not fit the key's value.</summary>
    public const string UpdateFailed = "update-failed";

    /// <summary>The key has siblings, and the caller needs one value.</summary>
    public const string Conflict = "conflict";

    /// <summary>No replica has caught up with the session.</summary>
    public const string Stale = "stale";

    /// <summary>
    /// The write is stored here, but another data centre did not confirm it. Do not repeat it. See
    /// docs/operate/datacenters.md.
    /// </summary>
    public const string NotReplicated = "not-replicated";

    /// <summary>A node sheds load, the request has queued for half of its timeout, or its key is too busy.</summary>
    public const string Overloaded = "overloaded";

    /// <summary>The index is still being built, or has not caught up.</summary>
    public const string IndexNotReady = "index-not-ready";

    /// <summary>Too few replicas responded. See docs/operate/troubleshooting.md.</summary>
    public const string QuorumNotMet = "quorum-not-met";

    /// <summary>The nodes that responded could not serve the request.</summary>
    public const string Unavailable = "unavailable";

    /// <summary>No node responded in time.</summary>
    public const string Timeout = "timeout";
}
