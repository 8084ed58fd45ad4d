using Dynamo.Client.Indexes;

namespace Dynamo.Client;

// Programs reach these through DeclaredIndex. Only mocks and decorators need them by name.
public sealed partial class DynamoClient
{
    Task<DeclaredIndexPage> IDynamoClient.FindPageAsync(
        string bucket, string index, IndexQuery query, string token, CancellationToken cancellation) =>
        DeclaredLookups.Of(this, bucket, index).ReadPageAsync(query, token, async (read, declaration) =>
        {
            var (items, next) = await read().ConfigureAwait(false);
            return new DeclaredIndexPage(items, next, declaration);
        }, cancellation);

    Task<IndexStatus> IDynamoClient.IndexStatusAsync(string bucket, string index, CancellationToken cancellation) =>
        DeclaredLookups.Of(this, bucket, index).StatusAsync(cancellation);
}
