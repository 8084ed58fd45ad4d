namespace Dynamo.Client.Indexes;

/// <summary>Options of a secondary index.</summary>
public sealed record IndexOptions
{
    /// <summary>
    /// Raise it whenever the terms, the codec or the resolver change. Each version is built from the beginning and has its
    /// own entries, so old and new instances of an application can run side by side.
    /// </summary>
    public int Version { get; init; } = 1;

    /// <summary>How often one of the running instances deletes the entries that no longer match. From 1 s to 1 year.</summary>
    public TimeSpan SweepInterval { get; init; } = TimeSpan.FromHours(6);

    /// <inheritdoc cref="IndexQuery.AllowStale"/>
    public bool AllowStale { get; init; }
}
