using Dynamo.Client.DataTypes;
using Dynamo.Client.Indexes;
using Dynamo.Core.Listing;

namespace Dynamo.Client;

/// <summary>The requests of a <see cref="DynamoClient"/>, for dependency injection and mocks.</summary>
public interface IDynamoClient
{
    /// <inheritdoc cref="DynamoClient.GetAsync"/>
    Task<GetResult> GetAsync(
        DynamoKey key, RequestSettings? settings = null, CancellationToken cancellation = default);

    /// <inheritdoc cref="DynamoClient.PutAsync"/>
    Task<PutResult> PutAsync(
        DynamoKey key, ReadOnlyMemory<byte> value, DynamoContext context, RequestSettings? settings = null,
        CancellationToken cancellation = default);

    /// <inheritdoc cref="DynamoClient.DeleteAsync"/>
    Task<PutResult> DeleteAsync(
        DynamoKey key, DynamoContext context, RequestSettings? settings = null,
        CancellationToken cancellation = default);

    /// <inheritdoc cref="DynamoClient.PutIfAbsentAsync"/>
    Task<PutResult> PutIfAbsentAsync(
        DynamoKey key, ReadOnlyMemory<byte> value, RequestSettings? settings = null,
        CancellationToken cancellation = default);

    /// <inheritdoc cref="DynamoClient.PutIfUnchangedAsync"/>
    Task<PutResult> PutIfUnchangedAsync(
        DynamoKey key, ReadOnlyMemory<byte> value, DynamoContext context, RequestSettings? settings = null,
        CancellationToken cancellation = default);

    /// <inheritdoc cref="DynamoClient.DeleteIfUnchangedAsync"/>
    Task<PutResult> DeleteIfUnchangedAsync(
        DynamoKey key, DynamoContext context, RequestSettings? settings = null,
        CancellationToken cancellation = default);

    /// <inheritdoc cref="DynamoClient.ApplyAsync"/>
    Task<PutResult> ApplyAsync(
        DynamoKey key, DynamoUpdate update, RequestSettings? settings = null, CancellationToken cancellation = default);

    /// <inheritdoc cref="DynamoClient.OverwriteAsync"/>
    Task<PutResult> OverwriteAsync(
        DynamoKey key, ReadOnlyMemory<byte> value, RequestSettings? settings = null,
        CancellationToken cancellation = default);

    /// <inheritdoc cref="DynamoClient.TryOverwriteAsync"/>
    Task<DynamoResult<PutResult>> TryOverwriteAsync(
        DynamoKey key, ReadOnlyMemory<byte> value, RequestSettings? settings = null,
        CancellationToken cancellation = default);

    /// <inheritdoc cref="DynamoClient.RemoveAsync"/>
    Task<bool> RemoveAsync(
        DynamoKey key, RequestSettings? settings = null, CancellationToken cancellation = default);

    /// <inheritdoc cref="DynamoClient.TryGetAsync"/>
    Task<DynamoResult<GetResult>> TryGetAsync(
        DynamoKey key, RequestSettings? settings = null, CancellationToken cancellation = default);

    /// <inheritdoc cref="DynamoClient.TryPutAsync"/>
    Task<DynamoResult<PutResult>> TryPutAsync(
        DynamoKey key, ReadOnlyMemory<byte> value, DynamoContext context, RequestSettings? settings = null,
        CancellationToken cancellation = default);

    /// <inheritdoc cref="DynamoClient.TryDeleteAsync"/>
    Task<DynamoResult<PutResult>> TryDeleteAsync(
        DynamoKey key, DynamoContext context, RequestSettings? settings = null,
        CancellationToken cancellation = default);

    /// <inheritdoc cref="DynamoClient.TryPutIfAbsentAsync"/>
    Task<DynamoResult<PutResult>> TryPutIfAbsentAsync(
        DynamoKey key, ReadOnlyMemory<byte> value, RequestSettings? settings = null,
        CancellationToken cancellation = default);

    /// <inheritdoc cref="DynamoClient.TryPutIfUnchangedAsync"/>
    Task<DynamoResult<PutResult>> TryPutIfUnchangedAsync(
        DynamoKey key, ReadOnlyMemory<byte> value, DynamoContext context, RequestSettings? settings = null,
        CancellationToken cancellation = default);

    /// <inheritdoc cref="DynamoClient.TryDeleteIfUnchangedAsync"/>
    Task<DynamoResult<PutResult>> TryDeleteIfUnchangedAsync(
        DynamoKey key, DynamoContext context, RequestSettings? settings = null,
        CancellationToken cancellation = default);

    /// <inheritdoc cref="DynamoClient.TryApplyAsync"/>
    Task<DynamoResult<PutResult>> TryApplyAsync(
        DynamoKey key, DynamoUpdate update, RequestSettings? settings = null, CancellationToken cancellation = default);

    /// <inheritdoc cref="DynamoClient.ListAsync"/>
    IAsyncEnumerable<DynamoKey> ListAsync(
        string bucket, ReadOnlyMemory<byte> prefix = default, RequestSettings? settings = null,
        CancellationToken cancellation = default);

    /// <inheritdoc cref="DynamoClient.ListPageAsync"/>
    Task<ListPage> ListPageAsync(
        string bucket, ReadOnlyMemory<byte> prefix, string token, int max = PageMerge.MaxKeys,
        RequestSettings? settings = null, CancellationToken cancellation = default);

    /// <inheritdoc cref="DynamoClient.ListBucketsAsync"/>
    IAsyncEnumerable<string> ListBucketsAsync(
        RequestSettings? settings = null, CancellationToken cancellation = default);

    /// <inheritdoc cref="DynamoClient.QueryAsync"/>
    IAsyncEnumerable<DynamoItem> QueryAsync(
        DynamoQuery query, RequestSettings? settings = null, CancellationToken cancellation = default);

    /// <inheritdoc cref="DynamoClient.QueryPageAsync"/>
    Task<QueryPage> QueryPageAsync(
        DynamoQuery query, string token = "", RequestSettings? settings = null,
        CancellationToken cancellation = default);

    /// <inheritdoc cref="DynamoClient.WatchAsync"/>
    IAsyncEnumerable<FeedPage> WatchAsync(
        DynamoWatch watch, RequestSettings? settings = null, CancellationToken cancellation = default);

    /// <summary>
    /// One page of a lookup. <see cref="DeclaredIndex"/> and its typed form make all their lookups by it.
    /// </summary>
    /// <param name="bucket">The bucket's name.</param>
    /// <param name="index">The name of a declared index.</param>
    /// <param name="query">Its limit is the page size: 100 by default, at most 1000.</param>
    /// <param name="token">The previous page's token, or empty for the first page.</param>
    /// <param name="cancellation">Cancels the wait.</param>
    /// <inheritdoc cref="DeclaredIndex.FindAsync" path="/exception"/>
    Task<DeclaredIndexPage> FindPageAsync(
        string bucket, string index, IndexQuery query, string token = "", CancellationToken cancellation = default);

    /// <inheritdoc cref="DeclaredIndex.StatusAsync"/>
    Task<IndexStatus> IndexStatusAsync(string bucket, string index, CancellationToken cancellation = default);
}
