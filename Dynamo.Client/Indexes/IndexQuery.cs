namespace Dynamo.Client.Indexes;

/// <summary>
/// A lookup in a <see cref="DeclaredIndex"/>. Bounds are written like the sort field: as text, as a number such as "12.5", or
/// as a time such as "2030-01-31T09:30:00Z".
/// </summary>
/// <param name="Term">The field's value: its text, a number, "true" or "false".</param>
public sealed record IndexQuery(string Term)
{
    /// <summary>Finds the values that the index cannot read, wholly or in part.</summary>
    public static IndexQuery Unreadable { get; } = new("") { IsUnreadable = true };

    /// <summary>The start of a sort field of text, or of a time in UTC: "2030-01".</summary>
    public string? Prefix { get; init; }

    /// <inheritdoc cref="DynamoQuery.From"/>
    public string? From { get; init; }

    /// <inheritdoc cref="DynamoQuery.Above"/>
    public string? Above { get; init; }

    /// <inheritdoc cref="DynamoQuery.To"/>
    public string? To { get; init; }

    /// <inheritdoc cref="DynamoQuery.Below"/>
    public string? Below { get; init; }

    /// <inheritdoc cref="DynamoQuery.Descending"/>
    public bool Descending { get; init; }

    /// <inheritdoc cref="DynamoQuery.Limit"/>
    public int? Limit { get; init; }

    /// <summary>
    /// The first page waits until the index has every write that a majority of its primaries held before the call.
    /// </summary>
    public bool CatchUp { get; init; }

    /// <summary>
    /// Reads an index that is behind as it is, and marks the result. Otherwise the lookup first catches up, or fails.
    /// Also marks a page that leaves out a record with too many terms or an unreadable sort field, which would fail.
    /// </summary>
    public bool AllowStale { get; init; }

    /// <summary>How long to wait for a build or a catch-up; null: the client's timeout.</summary>
    public TimeSpan? Timeout { get; init; }

    /// <inheritdoc cref="Proxy.LibrarySettings.Party"/>
    internal object? Party { get; init; }

    /// <inheritdoc cref="DynamoQuery.Filter"/>
    internal Filters.RecordFilter? Filter { get; init; }

    internal bool IsUnreadable { get; private init; }

    internal bool IsRange => (Prefix ?? From ?? Above ?? To ?? Below) is not null;

    /// <summary>All matches of a term.</summary>
    public static implicit operator IndexQuery(string term) => new(term);
}
