using System.Text.Unicode;
using Dynamo.Client.Typed;
using Dynamo.Core.Errors;

namespace Dynamo.Client.Indexes;

/// <summary>
/// An index that the cluster keeps; opened by <see cref="DynamoIndexes"/>. A lookup returns a key only if one of its siblings
/// matches, and finds every match once the index has caught up. Thread-safe. See docs/use/indexes.md.
/// </summary>
public sealed class DeclaredIndex
{
    private readonly DynamoClient _client;
    private readonly string _bucket;
    private readonly string _name;

    internal DeclaredIndex(DynamoClient client, string bucket, string name) =>
        (_client, _bucket, _name) = (client, bucket, name);

    /// <summary>Finds the keys and items that have a term, in the order of their sort field.</summary>
    /// <param name="query">A term, or a term with bounds and a limit.</param>
    /// <param name="cancellation">Ends the lookup.</param>
    /// <exception cref="DynamoBadRequestException">There is no such index (no-index), or a bound is invalid.</exception>
    /// <exception cref="DynamoUnavailableException">
    /// The index was not complete or caught up in time (index-not-ready).
    /// </exception>
    /// <exception cref="DynamoException">The entries or a record cannot be read.</exception>
    public IAsyncEnumerable<DynamoItem> FindAsync(IndexQuery query, CancellationToken cancellation = default) =>
        IndexReader.AllAsync<DynamoItem>(query.Limit, async (size, token, stop) =>
        {
            var page = await FindPageAsync(query with { Limit = size }, token, stop).ConfigureAwait(false);
            return (page.Items, page.Next);
        }, cancellation);

    /// <summary>One page of <see cref="FindAsync"/>. Only a missing token ends the lookup.</summary>
    /// <param name="query">Its limit is the page size: 100 by default, at most 1000.</param>
    /// <param name="token">The previous page's token, or empty for the first page.</param>
    /// <param name="cancellation">Cancels the wait.</param>
    /// <inheritdoc cref="FindAsync" path="/exception"/>
    public Task<QueryPage> FindPageAsync(IndexQuery query, string token = "", CancellationToken cancellation = default) =>
        ReadPageAsync(query, token, (read, _) => read(), cancellation);

    /// <summary>Reads the state that the following nodes have saved.</summary>
    /// <exception cref="DynamoException">There is no such index, or a majority is missing.</exception>
    public async Task<IndexStatus> StatusAsync(CancellationToken cancellation = default) =>
        await (await OpenAsync(isFresh: false, cancellation).ConfigureAwait(false)).Reader.StatusAsync(cancellation)
            .ConfigureAwait(false);

    /// <summary>Calls a function around each attempt to read the page, but not around the waits between them.</summary>
    internal async Task<T> ReadPageAsync<T>(
        IndexQuery query, string token, Func<Func<Task<QueryPage>>, FieldDefinition, Task<T>> around,
        CancellationToken stop)
    {
        var (deadline, catchesUp) =
            (_client.Now + _client.TimeoutOf(new(Timeout: query.Timeout)), query.CatchUp && token == "");
        return await IndexReader.WhenReadyAsync(_client, deadline, async () =>
        {
            var open = await OpenAsync(isFresh: catchesUp, stop, query.Party).ConfigureAwait(false);
            var selection = open.Definition.SelectionOf(query) with { Party = query.Party };
            if (catchesUp) await open.CatchUpAsync(deadline, stop, query.Party).ConfigureAwait(false);
            return await around(() => ReadAsync(open.Reader, selection), open.Definition).ConfigureAwait(false);
        }, stop).ConfigureAwait(false);

        async Task<QueryPage> ReadAsync(IndexReader reader, IndexSelection selection)
        {
            var (records, next) = await reader.PageAsync(selection, token, stop).ConfigureAwait(false);
            return new([.. records.Select(of => new DynamoItem(of.Change.Key, of.Change.Result))], next);
        }
    }

    // The index may have been declared since the client's last directory.
    private async Task<OpenGeneration> OpenAsync(bool isFresh, CancellationToken stop, object? party = null)
    {
        var site = await _client.CurrentSiteAsync(stop).ConfigureAwait(false);
        var state = (await _client.DirectoryAsync(site, stop).ConfigureAwait(false)).State;
        if (OpenGeneration.Of(_client, site, state, _bucket, _name) is { } known && !isFresh) return known;
        state = await _client.LatestStateAsync(site, first: null, stop).ConfigureAwait(false);
        if (OpenGeneration.Of(_client, site, state, _bucket, _name) is { } latest) return latest;
        // The directory hides the buckets that the credential may not read.
        var settings = new RequestSettings(R: 1) { Party = party };
        var probe = await _client.TryGetAsync(new(_name, _bucket), settings, stop).ConfigureAwait(false);
        throw probe.Error is { Code: FailureCodes.Forbidden } refusal
            ? refusal : MissingIndex.Refusal(state, _bucket, _name);
    }
}

/// <summary>A <see cref="DeclaredIndex"/> of a typed bucket. Keys that are not UTF-8 are left out.</summary>
/// <typeparam name="T">The type of the values.</typeparam>
public sealed class DeclaredIndex<T>
{
    private readonly DynamoBucket<T> _bucket;
    private readonly DeclaredIndex _index;

    internal DeclaredIndex(DynamoBucket<T> bucket, DeclaredIndex index) => (_bucket, _index) = (bucket, index);

    /// <inheritdoc cref="DeclaredIndex.FindAsync"/>
    public IAsyncEnumerable<IndexMatch<T>> FindAsync(IndexQuery query, CancellationToken cancellation = default) =>
        IndexReader.AllAsync<IndexMatch<T>>(query.Limit, async (size, token, stop) =>
        {
            var page = await FindPageAsync(query with { Limit = size }, token, stop).ConfigureAwait(false);
            return (page.Matches, page.Next);
        }, cancellation);

    /// <inheritdoc cref="DeclaredIndex.FindPageAsync"/>
    public Task<IndexPage<T>> FindPageAsync(
        IndexQuery query, string token = "", CancellationToken cancellation = default) =>
        _index.ReadPageAsync(query, token, async (read, index) =>
        {
            var (items, next) = await read().ConfigureAwait(false);
            return new IndexPage<T>([.. items.Select(item => MatchOf(item, query, index)).OfType<IndexMatch<T>>()], next);
        }, cancellation);

    /// <inheritdoc cref="DeclaredIndex.StatusAsync"/>
    public Task<IndexStatus> StatusAsync(CancellationToken cancellation = default) => _index.StatusAsync(cancellation);

    private IndexMatch<T>? MatchOf(DynamoItem item, IndexQuery query, FieldDefinition index)
    {
        if (!Utf8.IsValid(item.Key.Bytes.Span)) return null;
        var typed = new VersionedChange<T>(_bucket, new(item.Key, item.Result));
        if (query.IsUnreadable || typed is not { Siblings: > 1, Error: null }) return new(typed);
        // The resolver may have discarded the sibling that has the term, or that is within the bounds.
        return item.Result.Values.All(value => index.Matches(value, query))
            || index.Matches(_bucket.Encoded(typed.Value!), query) ? new(typed) : null;
    }
}
