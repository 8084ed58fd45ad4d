using System.Text.Unicode;
using Dynamo.Client.Typed;

namespace Dynamo.Client.Indexes;

/// <summary>
/// An index that the cluster keeps; opened by <see cref="DynamoIndexes"/>. A lookup returns a key only if one of its siblings
/// matches, and finds every match once the index has caught up. Thread-safe. See docs/use/indexes.md.
/// </summary>
public sealed class DeclaredIndex
{
    private readonly IDynamoClient _client;
    private readonly string _bucket;
    private readonly string _name;

    internal DeclaredIndex(IDynamoClient client, string bucket, string name) =>
        (_client, _bucket, _name) = (client, bucket, name);

    /// <summary>Finds the keys and items that have a term, in the order of their sort field.</summary>
    /// <param name="query">A term, or a term with bounds and a limit.</param>
    /// <param name="cancellation">Ends the lookup.</param>
    /// <exception cref="DynamoBadRequestException">There is no such index (no-index), or a bound is invalid.</exception>
    /// <exception cref="DynamoUnavailableException">
    /// The index was not complete in time, or was behind and has not caught up (index-not-ready).
    /// </exception>
    /// <exception cref="DynamoFormatException">
    /// The lookup would leave out a record with its term, which has too many terms or an unreadable sort field.
    /// </exception>
    /// <exception cref="DynamoException">The entries or a record cannot be read.</exception>
    public IAsyncEnumerable<DynamoItem> FindAsync(IndexQuery query, CancellationToken cancellation = default)
    {
        ArgumentNullException.ThrowIfNull(query);
        return IndexReader.AllAsync<DynamoItem>(query.Limit, async (size, token, stop) =>
        {
            var page = await FindPageAsync(query with { Limit = size }, token, stop).ConfigureAwait(false);
            return (page.Items, page.Next);
        }, cancellation);
    }

    /// <summary>One page of <see cref="FindAsync"/>. Only a missing token ends the lookup.</summary>
    /// <param name="query">Its limit is the page size: 100 by default, at most 1000.</param>
    /// <param name="token">The previous page's token, or empty for the first page.</param>
    /// <param name="cancellation">Cancels the wait.</param>
    /// <inheritdoc cref="FindAsync" path="/exception"/>
    public async Task<QueryPage> FindPageAsync(
        IndexQuery query, string token = "", CancellationToken cancellation = default) =>
        (await ReadPageAsync(query, token, cancellation).ConfigureAwait(false)).Page;

    /// <summary>Reads the state that the following nodes have saved.</summary>
    /// <exception cref="DynamoException">There is no such index, or a majority is missing.</exception>
    public Task<IndexStatus> StatusAsync(CancellationToken cancellation = default) =>
        _client.IndexStatusAsync(_bucket, _name, cancellation);

    internal async Task<(QueryPage Page, FieldDefinition Index)> ReadPageAsync(
        IndexQuery query, string token, CancellationToken cancellation)
    {
        var page = await _client.FindPageAsync(_bucket, _name, query, token, cancellation).ConfigureAwait(false);
        var read = new QueryPage(page.Items, page.Next) { MayBeStale = page.MayBeStale, Examined = page.Examined };
        return (read, FieldDefinition.Of(_bucket, _name, page.Declaration));
    }
}

/// <summary>A <see cref="DeclaredIndex"/> of a typed bucket. Keys that are not UTF-8 are left out.</summary>
/// <typeparam name="T">The type of the values.</typeparam>
public sealed class DeclaredIndex<T>
{
    private readonly DynamoBucket<T> _bucket;
    private readonly DeclaredIndex _index;
    private readonly ExpectedIndex? _expected;

    internal DeclaredIndex(DynamoBucket<T> bucket, DeclaredIndex index, ExpectedIndex? expected) =>
        (_bucket, _index, _expected) = (bucket, index, expected);

    /// <inheritdoc cref="DeclaredIndex.FindAsync"/>
    public IAsyncEnumerable<IndexMatch<T>> FindAsync(IndexQuery query, CancellationToken cancellation = default)
    {
        ArgumentNullException.ThrowIfNull(query);
        return IndexReader.AllAsync<IndexMatch<T>>(query.Limit, async (size, token, stop) =>
        {
            var page = await FindPageAsync(query with { Limit = size }, token, stop).ConfigureAwait(false);
            return (page.Matches, page.Next);
        }, cancellation);
    }

    /// <inheritdoc cref="DeclaredIndex.FindPageAsync"/>
    public async Task<IndexPage<T>> FindPageAsync(
        IndexQuery query, string token = "", CancellationToken cancellation = default)
    {
        var (page, index) = await ReadPageAsync(query, token, cancellation).ConfigureAwait(false);
        var matches = page.Items.Select(item => MatchOf(item, query, index)?.Marked(page.MayBeStale));
        return new IndexPage<T>([.. matches.OfType<IndexMatch<T>>()], page.Next)
        { MayBeStale = page.MayBeStale, Examined = page.Examined };
    }

    /// <inheritdoc cref="DeclaredIndex.StatusAsync"/>
    public Task<IndexStatus> StatusAsync(CancellationToken cancellation = default) => _index.StatusAsync(cancellation);

    private async Task<(QueryPage Page, FieldDefinition Index)> ReadPageAsync(
        IndexQuery query, string token, CancellationToken cancellation)
    {
        try
        {
            var read = await _index.ReadPageAsync(query, token, cancellation).ConfigureAwait(false);
            _expected?.Require(read.Index.Declaration);
            return read;
        }
        catch (DynamoBadRequestException e)
            when (_expected is not null && e.Field is "prefix" or "from" or "above" or "to" or "below")
        {
            // Another sort field may be why the bound is refused. Only a page tells the cluster's declaration.
            var unbounded = new IndexQuery(query.Term) { Limit = 1, Timeout = query.Timeout, AllowStale = true };
            var (_, index) = await _index.ReadPageAsync(unbounded, "", cancellation).ConfigureAwait(false);
            _expected.Require(index.Declaration);
            throw;
        }
    }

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
