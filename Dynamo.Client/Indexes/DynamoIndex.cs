namespace Dynamo.Client.Indexes;

/// <summary>
/// A secondary index of a typed bucket; made by <see cref="DynamoIndexes"/>. A lookup never returns a value that does not
/// match, and finds every match once the index has caught up. Thread-safe. See docs/use/indexes.md#indexes-by-a-c-function.
/// </summary>
/// <typeparam name="T">The type of the values.</typeparam>
public sealed class DynamoIndex<T>
{
    private readonly DynamoClient _client;
    private readonly IndexDefinition _definition;
    private readonly IndexHost _host;
    private readonly IndexFollower _follower;
    private readonly OpenFunctionIndex _open;
    private readonly Func<IndexLag> _startLag;
    private volatile IndexLag? _lag;

    internal DynamoIndex(DynamoClient client, FunctionDefinition<T> definition, string name, IndexOptions options)
    {
        (_client, _definition, _host) = (client, definition, new ApplicationHost(client, definition));
        _follower = new(client, definition, _host, new(definition, _host));
        _open = new(client, definition, _follower) { AllowsStale = options.AllowStale };
        _startLag = () => new(client, definition.Bucket, name, options.Version);
    }

    /// <summary>
    /// The time since <see cref="RunAsync"/> was last caught up, or since it began; null: it does not run here. An idle
    /// index stays below ten seconds.
    /// </summary>
    public TimeSpan? Lag => _lag?.Value;

    /// <summary>Finds the values that have a term, in the order of the term's sort keys.</summary>
    /// <param name="term">Compared exactly.</param>
    /// <param name="select">Adds bounds on the term's sort key, a direction or a limit; null: all matches are read.</param>
    /// <param name="cancellation">Ends the lookup.</param>
    /// <exception cref="DynamoException">
    /// A bound is invalid, the entries or a record cannot be read, or the index stayed incomplete or behind for the
    /// client's timeout.
    /// </exception>
    /// <exception cref="DynamoFormatException">The codec or the function throws for some record of the bucket.</exception>
    public IAsyncEnumerable<IndexMatch<T>> FindAsync(
        string term, Func<DynamoQuery, DynamoQuery>? select = null, CancellationToken cancellation = default)
    {
        var asked = select?.Invoke(new(default(DynamoKey))) ?? new(default(DynamoKey));
        return IndexReader.AllAsync<IndexMatch<T>>(asked.Limit, async (size, token, stop) =>
        {
            var page = await FindPageAsync(term, _ => asked with { Limit = size }, token, stop).ConfigureAwait(false);
            return (page.Matches, page.Next);
        }, cancellation);
    }

    /// <summary>One page of <see cref="FindAsync"/>. Only a missing token ends the lookup.</summary>
    /// <param name="term">Compared exactly.</param>
    /// <param name="select">As for <see cref="FindAsync"/>. The limit is the page size: 100 by default, at most 1000.</param>
    /// <param name="token">The previous page's token, or empty for the first page.</param>
    /// <param name="cancellation">Cancels the wait.</param>
    /// <inheritdoc cref="FindAsync" path="/exception"/>
    public Task<IndexPage<T>> FindPageAsync(
        string term, Func<DynamoQuery, DynamoQuery>? select = null, string token = "", CancellationToken cancellation = default) =>
        new FunctionLookup<T>(_client, _open, new(term, select), token, cancellation).RunAsync();

    /// <summary>Reads the state that the followers of all instances have saved.</summary>
    /// <inheritdoc cref="SweepAsync" path="/exception"/>
    public Task<IndexStatus> StatusAsync(CancellationToken cancellation = default) => _open.Reader.StatusAsync(cancellation);

    /// <summary>
    /// Returns once lookups find every write that a majority of its primaries held before this call. The call indexes
    /// the missing changes itself, so no other instance needs to run.
    /// </summary>
    /// <exception cref="DynamoException">The bucket has no feed, or a majority is missing. Progress is kept.</exception>
    public Task CatchUpAsync(CancellationToken cancellation = default) =>
        _open.Freshness.CatchUpAsync(() => _follower.FollowAsync(applied: null, cancellation));

    /// <summary>
    /// Keeps the index current, and sweeps it, until it is cancelled. Failures of the cluster are logged and retried. Any
    /// number of instances may run and crash.
    /// </summary>
    public async Task RunAsync(CancellationToken cancellation)
    {
        using var lag = _lag = _startLag();
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var sweeper = new IndexSweeper(_client, _definition, _host, stop.Token);
        try
        {
            await IndexLoops.RunAsync(
                _client, _host, stop, () => _follower.FollowAsync(Applied, stop.Token),
                () => sweeper.SweepIfDueAsync(() => (_follower.Position, _follower.Writer.Untracked)))
                .ConfigureAwait(false);
        }
        finally
        {
            _lag = null;
        }

        void Applied(FeedPage page)
        {
            if (page.IsCaughtUp) lag.Reset();
        }
    }

    /// <summary>Deletes the entries that no longer match, as <see cref="RunAsync"/> does at intervals.</summary>
    /// <exception cref="DynamoException">A majority is missing.</exception>
    public Task<IndexSweep> SweepAsync(CancellationToken cancellation = default) =>
        new IndexSweeper(_client, _definition, _host, cancellation).SweepAsync();

    /// <summary>Deletes this version of the index. Stop every instance that uses the version first.</summary>
    /// <inheritdoc cref="SweepAsync" path="/exception"/>
    public Task DropAsync(CancellationToken cancellation = default) =>
        new IndexSweeper(_client, _definition, _host, cancellation).DropAsync();
}
