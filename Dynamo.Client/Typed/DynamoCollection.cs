using System.Diagnostics.CodeAnalysis;

namespace Dynamo.Client.Typed;

/// <summary>
/// The items of one key of a typed bucket; made by <see cref="DynamoBucket{T}.Collection"/>. It has the bucket's
/// operations, with a sort key in place of the key, and queries.
/// </summary>
/// <example><code>
/// var latest = orders.Collection("c17").QueryAsync(all => all with { Descending = true, Limit = 20 });
/// </code></example>
/// <typeparam name="T">The type of the values.</typeparam>
public sealed class DynamoCollection<T>
{
    private readonly IDynamoClient _client;
    private readonly DynamoBucket<T> _bucket;

    internal DynamoCollection(IDynamoClient client, DynamoBucket<T> bucket, string key) =>
        (_client, _bucket, Key) = (client, bucket, key);

    /// <summary>The key that the items share.</summary>
    public string Key { get; }

    internal DynamoBucket<T> Bucket => _bucket;

    /// <summary>Reads items in the order of their sort keys, and resolves the siblings of each.</summary>
    /// <param name="select">Adds bounds, a direction or a limit to the query of all items; null: all are read.</param>
    /// <param name="settings">R, and the timeout of one page.</param>
    /// <param name="cancellation">Ends the query.</param>
    /// <exception cref="DynamoFormatException">A value is not one of this type.</exception>
    /// <exception cref="DynamoException">See <see cref="DynamoClient.QueryAsync"/>.</exception>
    public IAsyncEnumerable<VersionedItem<T>> QueryAsync(
        Func<DynamoQuery, DynamoQuery>? select = null, RequestSettings? settings = null,
        CancellationToken cancellation = default)
    {
        var query = QueryOf(select);
        return _client.QueryAsync(query, _bucket.WithDemand(settings), cancellation)
            .Select(item => Resolved(item, query));
    }

    /// <summary>One page of <see cref="QueryAsync"/>. It may be short or empty before the end.</summary>
    /// <param name="select">As for <see cref="QueryAsync"/>. The limit is the page size, at most 1000.</param>
    /// <param name="token">The previous page's token, or empty for the first page.</param>
    /// <param name="settings">R, and the timeout of each request.</param>
    /// <param name="cancellation">Cancels the wait.</param>
    /// <inheritdoc cref="QueryAsync" path="/exception"/>
    public async Task<VersionedPage<T>> QueryPageAsync(
        Func<DynamoQuery, DynamoQuery>? select = null, string token = "", RequestSettings? settings = null,
        CancellationToken cancellation = default)
    {
        var query = QueryOf(select);
        var page = await _client.QueryPageAsync(query, token, _bucket.WithDemand(settings), cancellation)
            .ConfigureAwait(false);
        return new([.. page.Items.Select(item => Resolved(item, query))], page.Next)
        { MayBeStale = page.MayBeStale, Examined = page.Examined };
    }

    /// <inheritdoc cref="ItemCounts.CountAsync" path="/*[not(self::param)]"/>
    /// <param name="select">Adds a prefix, bounds or a limit to the query of all items; null: all are counted.</param>
    /// <param name="settings">R, and the timeout of one page. No read may be stale.</param>
    /// <param name="cancellation">Ends the count.</param>
    public Task<long> CountAsync(
        Func<DynamoQuery, DynamoQuery>? select = null, RequestSettings? settings = null,
        CancellationToken cancellation = default) =>
        _client.CountAsync(QueryOf(select), _bucket.WithDemand(settings), cancellation);

    /// <inheritdoc cref="ItemDeletes.DeleteItemsAsync" path="/*[not(self::param)]"/>
    /// <param name="select">Adds a prefix, bounds or a limit to the query of all items; null: all are deleted.</param>
    /// <param name="settings">Overrides of the bucket's options for each request. No read may be stale.</param>
    /// <param name="cancellation">Stops the call. Deletes in flight may still take effect.</param>
    public Task<long> DeleteItemsAsync(
        Func<DynamoQuery, DynamoQuery>? select = null, RequestSettings? settings = null,
        CancellationToken cancellation = default) =>
        _client.DeleteItemsAsync(
            QueryOf(all => select is null ? all : select(all) ?? throw new ArgumentException("the query is null", nameof(select))),
            _bucket.WithDemand(settings), cancellation);

    /// <summary>Follows the changes of the items, in the order of the feed and not of their sort keys.</summary>
    /// <remarks>The client also receives, and drops, the changes of longer keys that start with <see cref="Key"/>.</remarks>
    /// <inheritdoc cref="DynamoBucket{T}.WatchAsync" path="/*[self::exception or self::param[@name!='prefix']]"/>
    public IAsyncEnumerable<VersionedFeedPage<T>> WatchAsync(
        string from = DynamoWatch.Beginning, bool untilCaughtUp = false, RequestSettings? settings = null,
        CancellationToken cancellation = default)
    {
        // Rejects an empty key, which as a prefix would read the whole bucket and deliver nothing.
        _ = new DynamoKey(Key, _bucket.Name).ToStorageKey();
        return _bucket.WatchAsync(from, Key, untilCaughtUp, settings, cancellation).Select(page =>
            page with { Changes = [.. page.Changes.Where(change => change.Key == Key && change.Sort is not null)] });
    }

    /// <inheritdoc cref="DynamoBucket{T}.GetAsync"/>
    public Task<Versioned<T>> GetAsync(
        DynamoSortKey sort, RequestSettings? settings = null, CancellationToken cancellation = default) =>
        _bucket.At(sort).GetAsync(Key, settings, cancellation);

    /// <inheritdoc cref="DynamoBucket{T}.PutAsync"/>
    public Task<PutResult> PutAsync(
        DynamoSortKey sort, T value, DynamoContext context, RequestSettings? settings = null,
        CancellationToken cancellation = default) =>
        _bucket.At(sort).PutAsync(Key, value, context, settings, cancellation);

    /// <inheritdoc cref="DynamoBucket{T}.OverwriteAsync"/>
    public Task<PutResult> OverwriteAsync(
        DynamoSortKey sort, T value, RequestSettings? settings = null, CancellationToken cancellation = default) =>
        _bucket.At(sort).OverwriteAsync(Key, value, settings, cancellation);

    /// <inheritdoc cref="DynamoBucket{T}.RemoveAsync"/>
    public Task<bool> RemoveAsync(
        DynamoSortKey sort, RequestSettings? settings = null, CancellationToken cancellation = default) =>
        _bucket.At(sort).RemoveAsync(Key, settings, cancellation);

    /// <inheritdoc cref="DynamoBucket{T}.PutIfAbsentAsync"/>
    public Task<PutResult> PutIfAbsentAsync(
        DynamoSortKey sort, T value, RequestSettings? settings = null, CancellationToken cancellation = default) =>
        _bucket.At(sort).PutIfAbsentAsync(Key, value, settings, cancellation);

    /// <inheritdoc cref="DynamoBucket{T}.PutIfUnchangedAsync"/>
    public Task<PutResult> PutIfUnchangedAsync(
        DynamoSortKey sort, T value, DynamoContext context, RequestSettings? settings = null,
        CancellationToken cancellation = default) =>
        _bucket.At(sort).PutIfUnchangedAsync(Key, value, context, settings, cancellation);

    /// <inheritdoc cref="DynamoBucket{T}.DeleteAsync"/>
    public Task<PutResult> DeleteAsync(
        DynamoSortKey sort, DynamoContext context, RequestSettings? settings = null,
        CancellationToken cancellation = default) =>
        _bucket.At(sort).DeleteAsync(Key, context, settings, cancellation);

    /// <inheritdoc cref="DynamoBucket{T}.DeleteIfUnchangedAsync"/>
    public Task<PutResult> DeleteIfUnchangedAsync(
        DynamoSortKey sort, DynamoContext context, RequestSettings? settings = null,
        CancellationToken cancellation = default) =>
        _bucket.At(sort).DeleteIfUnchangedAsync(Key, context, settings, cancellation);

    /// <inheritdoc cref="DynamoBucket{T}.TryGetAsync"/>
    public Task<DynamoResult<Versioned<T>>> TryGetAsync(
        DynamoSortKey sort, RequestSettings? settings = null, CancellationToken cancellation = default) =>
        _bucket.At(sort).TryGetAsync(Key, settings, cancellation);

    /// <inheritdoc cref="DynamoBucket{T}.TryPutAsync"/>
    public Task<DynamoResult<PutResult>> TryPutAsync(
        DynamoSortKey sort, T value, DynamoContext context, RequestSettings? settings = null,
        CancellationToken cancellation = default) =>
        _bucket.At(sort).TryPutAsync(Key, value, context, settings, cancellation);

    /// <inheritdoc cref="DynamoBucket{T}.TryOverwriteAsync"/>
    public Task<DynamoResult<PutResult>> TryOverwriteAsync(
        DynamoSortKey sort, T value, RequestSettings? settings = null, CancellationToken cancellation = default) =>
        _bucket.At(sort).TryOverwriteAsync(Key, value, settings, cancellation);

    /// <inheritdoc cref="DynamoBucket{T}.TryPutIfAbsentAsync"/>
    public Task<DynamoResult<PutResult>> TryPutIfAbsentAsync(
        DynamoSortKey sort, T value, RequestSettings? settings = null, CancellationToken cancellation = default) =>
        _bucket.At(sort).TryPutIfAbsentAsync(Key, value, settings, cancellation);

    /// <inheritdoc cref="DynamoBucket{T}.TryPutIfUnchangedAsync"/>
    public Task<DynamoResult<PutResult>> TryPutIfUnchangedAsync(
        DynamoSortKey sort, T value, DynamoContext context, RequestSettings? settings = null,
        CancellationToken cancellation = default) =>
        _bucket.At(sort).TryPutIfUnchangedAsync(Key, value, context, settings, cancellation);

    /// <inheritdoc cref="DynamoBucket{T}.TryDeleteAsync"/>
    public Task<DynamoResult<PutResult>> TryDeleteAsync(
        DynamoSortKey sort, DynamoContext context, RequestSettings? settings = null,
        CancellationToken cancellation = default) =>
        _bucket.At(sort).TryDeleteAsync(Key, context, settings, cancellation);

    /// <inheritdoc cref="DynamoBucket{T}.TryDeleteIfUnchangedAsync"/>
    public Task<DynamoResult<PutResult>> TryDeleteIfUnchangedAsync(
        DynamoSortKey sort, DynamoContext context, RequestSettings? settings = null,
        CancellationToken cancellation = default) =>
        _bucket.At(sort).TryDeleteIfUnchangedAsync(Key, context, settings, cancellation);

    /// <inheritdoc cref="DynamoBucket{T}.UpdateAsync"/>
    public Task<Versioned<T>> UpdateAsync(
        DynamoSortKey sort, Func<T?, T> mutate, RequestSettings? settings = null, int maxTries = 20,
        CancellationToken cancellation = default) =>
        _bucket.At(sort).UpdateAsync(Key, mutate, settings, maxTries, cancellation);

    /// <inheritdoc cref="DynamoBucket{T}.UpdateKeepingTtlAsync"/>
    public Task<Versioned<T>> UpdateKeepingTtlAsync(
        DynamoSortKey sort, Func<T?, T> mutate, RequestSettings? settings = null, int maxTries = 20,
        CancellationToken cancellation = default) =>
        _bucket.At(sort).UpdateKeepingTtlAsync(Key, mutate, settings, maxTries, cancellation);

    /// <inheritdoc cref="DynamoBucket{T}.UpdateIfAsync"/>
    public Task<UpdateOutcome<T>> UpdateIfAsync(
        DynamoSortKey sort, Func<T?, bool> condition, Func<T?, T> mutate, RequestSettings? settings = null,
        bool keepsTtl = false, int maxTries = 20, CancellationToken cancellation = default) =>
        _bucket.At(sort).UpdateIfAsync(Key, condition, mutate, settings, keepsTtl, maxTries, cancellation);

    /// <inheritdoc cref="DynamoBucket{T}.Ledger"/>
    public DynamoLedger<T, TLine> Ledger<TLine>(
        DynamoSortKey sort, DynamoBucket<TLine> lines, Func<T, OperationLog?> getLog, Func<T, OperationLog, T> setLog) =>
        _bucket.At(sort).Ledger(Key, lines, getLog, setLog);

    /// <inheritdoc cref="DynamoBucket{T}.GetBatchAsync"/>
    public async Task<IReadOnlyList<Versioned<T>>> GetBatchAsync(
        IEnumerable<DynamoSortKey> sorts, RequestSettings? settings = null, CancellationToken cancellation = default)
    {
        DynamoBucket<T>[] items = [.. NotNull.Of(sorts).Select(_bucket.At)];
        var results = await _client.GetBatchAsync(items.Select(item => item.Key(Key)), _bucket.WithDemand(settings), cancellation)
            .ConfigureAwait(false);
        return [.. items.Zip(results, (item, got) => item.Resolved(Key, got))];
    }

    /// <inheritdoc cref="DynamoBucket{T}.GetManyAsync"/>
    public IAsyncEnumerable<ItemResult<Versioned<T>>> GetManyAsync(
        IEnumerable<DynamoSortKey> sorts, RequestSettings? settings = null, CancellationToken cancellation = default) =>
        DynamoBucket<T>.ManyAsync(
            NotNull.Of(sorts), (sort, token) => GetAsync(sort, settings, token), ResultOf, cancellation);

    /// <inheritdoc cref="DynamoBucket{T}.WriteAllAsync(IEnumerable{KeyValuePair{string, T}}, BulkOptions, RequestSettings, CancellationToken)"/>
    [SuppressMessage("ApiDesign", "RS0026", Justification = "The overloads differ in their required parameters.")]
    public Task<BulkProgress> WriteAllAsync(
        IEnumerable<KeyValuePair<DynamoSortKey, T>> values, BulkOptions? options = null,
        RequestSettings? settings = null, CancellationToken cancellation = default) =>
        WriteAllAsync(NotNull.Of(values).ToAsyncEnumerable(), options, settings, cancellation);

    /// <inheritdoc cref="DynamoBucket{T}.WriteAllAsync(IEnumerable{KeyValuePair{string, T}}, BulkOptions, RequestSettings, CancellationToken)"/>
    [SuppressMessage("ApiDesign", "RS0026", Justification = "The overloads differ in their required parameters.")]
    public Task<BulkProgress> WriteAllAsync(
        IAsyncEnumerable<KeyValuePair<DynamoSortKey, T>> values, BulkOptions? options = null,
        RequestSettings? settings = null, CancellationToken cancellation = default) =>
        _client.WriteAllAsync(
            NotNull.Of(values).Select(v => _bucket.At(v.Key).BulkOverwrite(Key, v.Value, settings)), options,
            cancellation);

    private static ItemResult<TValue> ResultOf<TValue>(DynamoSortKey sort, DynamoResult<TValue> result)
        where TValue : class => new(sort, result.Value, result.Error);

    internal DynamoQuery QueryOf(Func<DynamoQuery, DynamoQuery>? select)
    {
        var all = new DynamoQuery(new DynamoKey(Key, _bucket.Name));
        var query = select?.Invoke(all) ?? all;
        return query.Collection == all.Collection ? query
            : throw new ArgumentException($"the query must stay in the collection {all.Collection}", nameof(select));
    }

    private VersionedItem<T> Resolved(DynamoItem item, DynamoQuery query)
    {
        if (query.ErrorsPerItem)
        {
            var read = new VersionedChange<T>(_bucket, new(item.Key, item.Result));
            return new(item.Sort, read.Error is null ? read.Value! : default!, read.Context, read.Siblings)
            { Error = read.Error, MayBeStale = item.Result.MayBeStale };
        }
        var got = _bucket.At(item.Sort).Resolved(Key, item.Result);
        return new(item.Sort, got.Value!, got.Context, got.Siblings) { MayBeStale = got.MayBeStale };
    }
}
