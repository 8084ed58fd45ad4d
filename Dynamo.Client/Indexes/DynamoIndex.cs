using System.Runtime.CompilerServices;
using Microsoft.Extensions.Logging;

namespace Dynamo.Client.Indexes;

/// <summary>
/// A secondary index of a typed bucket; made by <see cref="DynamoIndexes"/>. A lookup never returns a value that does not
/// match, and finds every match once the index has caught up. Thread-safe. See docs/use/indexes.md.
/// </summary>
/// <typeparam name="T">The type of the values.</typeparam>
public sealed class DynamoIndex<T>
{
    private static readonly TimeSpan RetryPause = TimeSpan.FromSeconds(1);

    private readonly DynamoClient _client;
    private readonly IndexDefinition<T> _definition;
    private readonly IndexFollower<T> _follower;
    private readonly ILogger _log;
    private volatile IndexLag? _lag;

    internal DynamoIndex(DynamoClient client, IndexDefinition<T> definition)
    {
        (_client, _definition, _log) = (client, definition, client.Loggers.CreateLogger("Dynamo.Client.Indexes"));
        _follower = new(client, definition, _log);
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
    /// <exception cref="DynamoException">A bound is invalid, or the entries or a record cannot be read.</exception>
    public async IAsyncEnumerable<IndexMatch<T>> FindAsync(
        string term, Func<DynamoQuery, DynamoQuery>? select = null,
        [EnumeratorCancellation] CancellationToken cancellation = default)
    {
        var store = await IndexStore<T>.OpenAsync(_client, _definition, cancellation).ConfigureAwait(false);
        var query = store.Layout.QueryOf(term, select);
        var (left, dead) = (query.Limit ?? int.MaxValue, 0);
        for (var token = ""; token is not null && left > 0;)
        {
            var size = Math.Min(DynamoClient.RequestSize(left, dead), DynamoClient.ItemsPerPage);
            (var matches, token) = await PageAsync(store, query with { Limit = size }, token, cancellation).ConfigureAwait(false);
            foreach (var match in matches.Take(left)) yield return match;
            (left, dead) = (left - matches.Count, size - matches.Count);
        }
    }

    /// <summary>One page of <see cref="FindAsync"/>. Only a missing token ends the lookup.</summary>
    /// <param name="term">Compared exactly.</param>
    /// <param name="select">As for <see cref="FindAsync"/>. The limit is the page size: 100 by default, at most 1000.</param>
    /// <param name="token">The previous page's token, or empty for the first page.</param>
    /// <param name="cancellation">Cancels the wait.</param>
    /// <inheritdoc cref="FindAsync" path="/exception"/>
    public async Task<IndexPage<T>> FindPageAsync(
        string term, Func<DynamoQuery, DynamoQuery>? select = null, string token = "", CancellationToken cancellation = default)
    {
        var store = await IndexStore<T>.OpenAsync(_client, _definition, cancellation).ConfigureAwait(false);
        return await PageAsync(store, store.Layout.QueryOf(term, select), token, cancellation).ConfigureAwait(false);
    }

    /// <summary>
    /// Returns once lookups find every write that a majority of its primaries held before this call. The call indexes
    /// the missing changes itself, so no other instance needs to run.
    /// </summary>
    /// <exception cref="DynamoException">The bucket has no feed, or a majority is missing. Progress is kept.</exception>
    public Task CatchUpAsync(CancellationToken cancellation = default) => _follower.FollowAsync(caughtUp: null, cancellation);

    /// <summary>
    /// Keeps the index current, and sweeps it, until it is cancelled. Failures of the cluster are logged and retried. Any
    /// number of instances may run and crash.
    /// </summary>
    public async Task RunAsync(CancellationToken cancellation)
    {
        using var lag = _lag = new IndexLag(_client, _definition.Bucket.Name, _definition.Name, _definition.Options.Version);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var sweeper = new IndexSweeper<T>(_client, _definition, stop.Token);
        await Task.WhenAll(RepeatAsync(() => _follower.FollowAsync(lag.Reset, stop.Token)), RepeatAsync(sweeper.SweepIfDueAsync))
            .ConfigureAwait(false);

        async Task RepeatAsync(Func<Task> work)
        {
            try
            {
                for (var logged = ""; ; await _client.PauseAsync(RetryPause, stop.Token).ConfigureAwait(false))
                {
                    try
                    {
                        await work().ConfigureAwait(false);
                    }
                    catch (DynamoException e)
                    {
                        if (e.Message != logged) _log.LogWarning("Index {Index} retries: {Reason}", _definition, logged = e.Message);
                    }
                }
            }
            finally
            {
                _lag = null;
#pragma warning disable CA1849, MA0042 // Ends the other loop, on this thread.
                stop.Cancel();
#pragma warning restore CA1849, MA0042
            }
        }
    }

    /// <summary>Deletes the entries that no longer match, as <see cref="RunAsync"/> does at intervals.</summary>
    /// <exception cref="DynamoException">A majority is missing.</exception>
    public Task<IndexSweep> SweepAsync(CancellationToken cancellation = default) =>
        new IndexSweeper<T>(_client, _definition, cancellation).SweepAsync();

    /// <summary>Deletes this version of the index. Stop every instance that uses the version first.</summary>
    /// <inheritdoc cref="SweepAsync" path="/exception"/>
    public Task DropAsync(CancellationToken cancellation = default) =>
        new IndexSweeper<T>(_client, _definition, cancellation).DropAsync();

    private async Task<IndexPage<T>> PageAsync(IndexStore<T> store, DynamoQuery query, string token, CancellationToken cancellation)
    {
        var page = await _client.QueryPageAsync(query, token, store.Majority, cancellation).ConfigureAwait(false);
        var read = await store.ReadRecordsAsync(page.Items).ConfigureAwait(false);
        int[] doubted = [.. Enumerable.Range(0, read.Length).Where(i => !read[i].Record.Matches(read[i].Entry))];
        var settled = await store.SettleRecordsAsync(doubted.Select(i => read[i].Entry)).ConfigureAwait(false);
        foreach (var (i, pair) in doubted.Zip(settled)) read[i] = pair;
        _ = TidyAsync(store.DeleteAsync([.. settled.Where(pair => pair.Record.Disproves(pair.Entry)).Select(pair => pair.Entry)]));
        return new(
            [.. from pair in read where pair.Record.Matches(pair.Entry) select new IndexMatch<T>(pair.Record.Record)], page.Next);

        // The result does not depend on the deletes, and a later lookup or sweep repeats those that fail.
        static async Task TidyAsync(Task deletes) => await deletes.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }
}
