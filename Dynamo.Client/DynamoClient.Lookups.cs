using System.Collections.Concurrent;
using Dynamo.Client.Indexes;
using Dynamo.Client.Proxy;

namespace Dynamo.Client;

public sealed partial class DynamoClient
{
    internal ConcurrentDictionary<(SiteConnection Site, string Bucket, string Index), OpenGeneration> OpenGenerations { get; } = [];

    /// <summary>Reads one page of a lookup in a declared index.</summary>
    /// <inheritdoc cref="IDynamoClient.FindPageAsync" path="/param"/>
    /// <inheritdoc cref="DeclaredIndex.FindAsync" path="/exception"/>
    public async Task<DeclaredIndexPage> FindPageAsync(
        string bucket, string index, IndexQuery query, string token = "", CancellationToken cancellation = default)
    {
        var lookup = new DeclaredLookup(this, bucket, NotNull.Of(index), NotNull.Of(query), NotNull.Of(token), cancellation);
        var page = await lookup.RunAsync().ConfigureAwait(false);
        return new(page.Items, page.Next, lookup.Definition.Declaration) { MayBeStale = page.MayBeStale, Examined = page.Examined };
    }

    // Programs reach this through DeclaredIndex. Only mocks and decorators need it by name.
    async Task<IndexStatus> IDynamoClient.IndexStatusAsync(string bucket, string index, CancellationToken cancellation)
    {
        DeclaredLookup.CheckNames(bucket, index);
        var open = await OpenGeneration.OpenAsync(this, bucket, index, isFresh: false, party: null, cancellation).ConfigureAwait(false);
        return await open.Reader.StatusAsync(cancellation).ConfigureAwait(false);
    }
}
