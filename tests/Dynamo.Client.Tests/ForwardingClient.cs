using Dynamo.Client.DataTypes;
using Dynamo.Client.Indexes;

namespace Dynamo.Client.Tests;

/// <summary>Forwards every member, as an application's decorator does.</summary>
internal class ForwardingClient(IDynamoClient inner) : IDynamoClient
{
    Task<GetResult> IDynamoClient.GetAsync(
        DynamoKey key, RequestSettings? settings, CancellationToken cancellation) =>
        inner.GetAsync(key, settings, cancellation);

    Task<PutResult> IDynamoClient.PutAsync(
        DynamoKey key, ReadOnlyMemory<byte> value, DynamoContext context, RequestSettings? settings,
        CancellationToken cancellation) =>
        inner.PutAsync(key, value, context, settings, cancellation);

    Task<PutResult> IDynamoClient.DeleteAsync(
        DynamoKey key, DynamoContext context, RequestSettings? settings, CancellationToken cancellation) =>
        inner.DeleteAsync(key, context, settings, cancellation);

    Task<PutResult> IDynamoClient.PutIfAbsentAsync(
        DynamoKey key, ReadOnlyMemory<byte> value, RequestSettings? settings, CancellationToken cancellation) =>
        inner.PutIfAbsentAsync(key, value, settings, cancellation);

    Task<PutResult> IDynamoClient.PutIfUnchangedAsync(
        DynamoKey key, ReadOnlyMemory<byte> value, DynamoContext context, RequestSettings? settings,
        CancellationToken cancellation) =>
        inner.PutIfUnchangedAsync(key, value, context, settings, cancellation);

    Task<PutResult> IDynamoClient.DeleteIfUnchangedAsync(
        DynamoKey key, DynamoContext context, RequestSettings? settings, CancellationToken cancellation) =>
        inner.DeleteIfUnchangedAsync(key, context, settings, cancellation);

    Task<PutResult> IDynamoClient.ApplyAsync(
        DynamoKey key, DynamoUpdate update, RequestSettings? settings, CancellationToken cancellation) =>
        inner.ApplyAsync(key, update, settings, cancellation);

    Task<PutResult> IDynamoClient.OverwriteAsync(
        DynamoKey key, ReadOnlyMemory<byte> value, RequestSettings? settings, CancellationToken cancellation) =>
        inner.OverwriteAsync(key, value, settings, cancellation);

    Task<DynamoResult<PutResult>> IDynamoClient.TryOverwriteAsync(
        DynamoKey key, ReadOnlyMemory<byte> value, RequestSettings? settings, CancellationToken cancellation) =>
        inner.TryOverwriteAsync(key, value, settings, cancellation);

    Task<bool> IDynamoClient.RemoveAsync(
        DynamoKey key, RequestSettings? settings, CancellationToken cancellation) =>
        inner.RemoveAsync(key, settings, cancellation);

    Task<DynamoResult<GetResult>> IDynamoClient.TryGetAsync(
        DynamoKey key, RequestSettings? settings, CancellationToken cancellation) =>
        inner.TryGetAsync(key, settings, cancellation);

    Task<DynamoResult<PutResult>> IDynamoClient.TryPutAsync(
        DynamoKey key, ReadOnlyMemory<byte> value, DynamoContext context, RequestSettings? settings,
        CancellationToken cancellation) =>
        inner.TryPutAsync(key, value, context, settings, cancellation);

    Task<DynamoResult<PutResult>> IDynamoClient.TryDeleteAsync(
        DynamoKey key, DynamoContext context, RequestSettings? settings, CancellationToken cancellation) =>
        inner.TryDeleteAsync(key, context, settings, cancellation);

    Task<DynamoResult<PutResult>> IDynamoClient.TryPutIfAbsentAsync(
        DynamoKey key, ReadOnlyMemory<byte> value, RequestSettings? settings, CancellationToken cancellation) =>
        inner.TryPutIfAbsentAsync(key, value, settings, cancellation);

    Task<DynamoResult<PutResult>> IDynamoClient.TryPutIfUnchangedAsync(
        DynamoKey key, ReadOnlyMemory<byte> value, DynamoContext context, RequestSettings? settings,
        CancellationToken cancellation) =>
        inner.TryPutIfUnchangedAsync(key, value, context, settings, cancellation);

    Task<DynamoResult<PutResult>> IDynamoClient.TryDeleteIfUnchangedAsync(
        DynamoKey key, DynamoContext context, RequestSettings? settings, CancellationToken cancellation) =>
        inner.TryDeleteIfUnchangedAsync(key, context, settings, cancellation);

    Task<DynamoResult<PutResult>> IDynamoClient.TryApplyAsync(
        DynamoKey key, DynamoUpdate update, RequestSettings? settings, CancellationToken cancellation) =>
        inner.TryApplyAsync(key, update, settings, cancellation);

    IAsyncEnumerable<DynamoKey> IDynamoClient.ListAsync(
        string bucket, ReadOnlyMemory<byte> prefix, RequestSettings? settings, CancellationToken cancellation) =>
        inner.ListAsync(bucket, prefix, settings, cancellation);

    Task<ListPage> IDynamoClient.ListPageAsync(
        string bucket, ReadOnlyMemory<byte> prefix, string token, int max, RequestSettings? settings,
        CancellationToken cancellation) =>
        inner.ListPageAsync(bucket, prefix, token, max, settings, cancellation);

    IAsyncEnumerable<string> IDynamoClient.ListBucketsAsync(
        RequestSettings? settings, CancellationToken cancellation) =>
        inner.ListBucketsAsync(settings, cancellation);

    IAsyncEnumerable<DynamoItem> IDynamoClient.QueryAsync(
        DynamoQuery query, RequestSettings? settings, CancellationToken cancellation) =>
        inner.QueryAsync(query, settings, cancellation);

    Task<QueryPage> IDynamoClient.QueryPageAsync(
        DynamoQuery query, string token, RequestSettings? settings, CancellationToken cancellation) =>
        inner.QueryPageAsync(query, token, settings, cancellation);

    IAsyncEnumerable<FeedPage> IDynamoClient.WatchAsync(
        DynamoWatch watch, RequestSettings? settings, CancellationToken cancellation) =>
        inner.WatchAsync(watch, settings, cancellation);

    Task<DeclaredIndexPage> IDynamoClient.FindPageAsync(
        string bucket, string index, IndexQuery query, string token, CancellationToken cancellation) =>
        inner.FindPageAsync(bucket, index, query, token, cancellation);

    Task<IndexStatus> IDynamoClient.IndexStatusAsync(string bucket, string index, CancellationToken cancellation) =>
        inner.IndexStatusAsync(bucket, index, cancellation);
}
