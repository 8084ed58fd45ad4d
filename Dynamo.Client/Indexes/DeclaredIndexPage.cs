using Dynamo.Core.Indexes;

namespace Dynamo.Client.Indexes;

/// <summary>The result of <see cref="IDynamoClient.FindPageAsync"/>.</summary>
/// <param name="Items">Each has all siblings of its key, of which at least one matches.</param>
/// <param name="Next">The token of the next page; null: this is the last one.</param>
/// <param name="Declaration">The index's declaration, by which a typed lookup checks a resolved value.</param>
public sealed record DeclaredIndexPage(IReadOnlyList<DynamoItem> Items, string? Next, IndexDeclaration Declaration)
{
    /// <inheritdoc cref="IndexPage{T}.MayBeStale"/>
    public bool MayBeStale { get; init; }

    /// <inheritdoc cref="QueryPage.Examined"/>
    public long Examined { get; init; }
}
