using Dynamo.Client.DataTypes;
using Dynamo.Client.Typed;

namespace Dynamo.Client.Tests;

public sealed class OwnClientTests
{
    [Fact]
    public async Task A_client_written_for_0_6_0_compiles_and_fails_a_query_with_a_reason()
    {
        IDynamoClient client = new Client060();
        var page = await Assert.ThrowsAsync<NotSupportedException>(() => client.QueryPageAsync(new("c17")));
        Assert.Equal("Client060 does not implement QueryPageAsync", page.Message);
        Assert.Throws<NotSupportedException>(() => client.QueryAsync(new("c17")));
    }

    [Fact]
    public void A_client_written_for_0_6_0_fails_a_watch_with_a_reason()
    {
        IDynamoClient client = new Client060();
        var failure = Assert.Throws<NotSupportedException>(() => client.WatchAsync(new("shop")));
        Assert.Equal("Client060 does not implement WatchAsync", failure.Message);
        Assert.Throws<NotSupportedException>(() => client.Bucket("shop", DynamoCodec.Text).WatchAsync());
    }

    /// <summary>The members of the interface in 0.6.0. Never add one.</summary>
    private sealed class Client060 : IDynamoClient
    {
        private static InvalidOperationException Unused => new();

        Task<GetResult> IDynamoClient.GetAsync(
            DynamoKey key, RequestSettings? settings, CancellationToken cancellation) =>
            throw Unused;

        Task<PutResult> IDynamoClient.PutAsync(
            DynamoKey key, ReadOnlyMemory<byte> value, DynamoContext context, RequestSettings? settings,
            CancellationToken cancellation) =>
            throw Unused;

        Task<PutResult> IDynamoClient.DeleteAsync(
            DynamoKey key, DynamoContext context, RequestSettings? settings, CancellationToken cancellation) =>
            throw Unused;

        Task<PutResult> IDynamoClient.PutIfAbsentAsync(
            DynamoKey key, ReadOnlyMemory<byte> value, RequestSettings? settings, CancellationToken cancellation) =>
            throw Unused;

        Task<PutResult> IDynamoClient.PutIfUnchangedAsync(
            DynamoKey key, ReadOnlyMemory<byte> value, DynamoContext context, RequestSettings? settings,
            CancellationToken cancellation) =>
            throw Unused;

        Task<PutResult> IDynamoClient.DeleteIfUnchangedAsync(
            DynamoKey key, DynamoContext context, RequestSettings? settings, CancellationToken cancellation) =>
            throw Unused;

        Task<PutResult> IDynamoClient.ApplyAsync(
            DynamoKey key, DynamoUpdate update, RequestSettings? settings, CancellationToken cancellation) =>
            throw Unused;

        Task<PutResult> IDynamoClient.OverwriteAsync(
            DynamoKey key, ReadOnlyMemory<byte> value, RequestSettings? settings, CancellationToken cancellation) =>
            throw Unused;

        Task<DynamoResult<PutResult>> IDynamoClient.TryOverwriteAsync(
            DynamoKey key, ReadOnlyMemory<byte> value, RequestSettings? settings, CancellationToken cancellation) =>
            throw Unused;

        Task<bool> IDynamoClient.RemoveAsync(
            DynamoKey key, RequestSettings? settings, CancellationToken cancellation) =>
            throw Unused;

        Task<DynamoResult<GetResult>> IDynamoClient.TryGetAsync(
            DynamoKey key, RequestSettings? settings, CancellationToken cancellation) =>
            throw Unused;

        Task<DynamoResult<PutResult>> IDynamoClient.TryPutAsync(
            DynamoKey key, ReadOnlyMemory<byte> value, DynamoContext context, RequestSettings? settings,
            CancellationToken cancellation) =>
            throw Unused;

        Task<DynamoResult<PutResult>> IDynamoClient.TryDeleteAsync(
            DynamoKey key, DynamoContext context, RequestSettings? settings, CancellationToken cancellation) =>
            throw Unused;

        Task<DynamoResult<PutResult>> IDynamoClient.TryPutIfAbsentAsync(
            DynamoKey key, ReadOnlyMemory<byte> value, RequestSettings? settings, CancellationToken cancellation) =>
            throw Unused;

        Task<DynamoResult<PutResult>> IDynamoClient.TryPutIfUnchangedAsync(
            DynamoKey key, ReadOnlyMemory<byte> value, DynamoContext context, RequestSettings? settings,
            CancellationToken cancellation) =>
            throw Unused;

        Task<DynamoResult<PutResult>> IDynamoClient.TryDeleteIfUnchangedAsync(
            DynamoKey key, DynamoContext context, RequestSettings? settings, CancellationToken cancellation) =>
            throw Unused;

        Task<DynamoResult<PutResult>> IDynamoClient.TryApplyAsync(
            DynamoKey key, DynamoUpdate update, RequestSettings? settings, CancellationToken cancellation) =>
            throw Unused;

        IAsyncEnumerable<DynamoKey> IDynamoClient.ListAsync(
            string bucket, ReadOnlyMemory<byte> prefix, RequestSettings? settings, CancellationToken cancellation) =>
            throw Unused;

        Task<ListPage> IDynamoClient.ListPageAsync(
            string bucket, ReadOnlyMemory<byte> prefix, string token, int max, RequestSettings? settings,
            CancellationToken cancellation) =>
            throw Unused;

        IAsyncEnumerable<string> IDynamoClient.ListBucketsAsync(
            RequestSettings? settings, CancellationToken cancellation) =>
            throw Unused;
    }
}
