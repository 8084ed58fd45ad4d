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

    /// <summary>
    /// Lookups read an index that is behind, or that cannot read some record, as it is. Their results are then marked
    /// with <see cref="IndexPage{T}.MayBeStale"/>.
    /// </summary>
    public bool AllowStale { get; init; }
}
