using Dynamo.Client.Indexes;

namespace Dynamo.Client;

public sealed partial class DynamoClient
{
    /// <summary>Reads one page of a lookup in a declared index.</summary>
    /// <inheritdoc cref="IDynamoClient.FindPageAsync" path="/param"/>
    /// <inheritdoc cref="DeclaredIndex.FindAsync" path="/exception"/>
    public Task<DeclaredIndexPage> FindPageAsync(
        string bucket, string index, IndexQuery query, string token = "", CancellationToken cancellation = default)
    {
        ArgumentNullException.ThrowIfNull(index);
        return DeclaredLookups.Of(this, bucket, index).ReadPageAsync(query, token, async (read, declaration) =>
        {
            var page = await read().ConfigureAwait(false);
            return new DeclaredIndexPage(page.Items, page.Next, declaration) { MayBeStale = page.MayBeStale };
        }, cancellation);
    }

    // Programs reach this through DeclaredIndex. Only mocks and decorators need it by name.
    Task<IndexStatus> IDynamoClient.IndexStatusAsync(string bucket, string index, CancellationToken cancellation) =>
        DeclaredLookups.Of(this, bucket, index).StatusAsync(cancellation);
}
