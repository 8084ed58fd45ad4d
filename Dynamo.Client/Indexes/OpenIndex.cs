namespace Dynamo.Client.Indexes;

/// <summary>What a client's lookups in one index share. Thread-safe.</summary>
internal abstract class OpenIndex
{
    protected OpenIndex(DynamoClient client, IndexDefinition definition)
    {
        Reader = new(client, definition);
        Freshness = new(client, definition);
        CatchUps = new(client, definition, CatchUpOnceAsync);
    }

    public IndexReader Reader { get; }

    public IndexFreshness Freshness { get; }

    protected SharedCatchUp CatchUps { get; }

    /// <summary>Returns once the index has every write that a majority of its primaries held before the call.</summary>
    /// <exception cref="DynamoException">The index is incomplete, the deadline has passed, or the feed has failed.</exception>
    public virtual Task CatchUpAsync(TimeSpan deadline, object? party, CancellationToken stop) => CatchUps.JoinAsync(deadline, stop);

    protected abstract Task CatchUpOnceAsync();
}
