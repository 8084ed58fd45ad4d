namespace Dynamo.Client.Typed;

/// <summary>An item that a query of a typed bucket has found.</summary>
/// <param name="Sort">Its sort key.</param>
/// <param name="Value">The value, or what the resolver made of the siblings.</param>
/// <param name="Context">Has seen all siblings, so that a put with it replaces them.</param>
/// <param name="Siblings">How many siblings there were.</param>
/// <typeparam name="T">The type of the value.</typeparam>
public sealed record VersionedItem<T>(DynamoSortKey Sort, T Value, DynamoContext Context, int Siblings)
{
    /// <inheritdoc cref="GetResult.MayBeStale"/>
    public bool MayBeStale { get; init; }
}

/// <inheritdoc cref="QueryPage"/>
/// <typeparam name="T">The type of the values.</typeparam>
public sealed record VersionedPage<T>(IReadOnlyList<VersionedItem<T>> Items, string? Next)
{
    /// <inheritdoc cref="QueryPage.MayBeStale"/>
    public bool MayBeStale { get; init; }
}

/// <summary>The outcome for one item of several.</summary>
/// <param name="Sort">The item's sort key.</param>
/// <param name="Value">The result; null: the request failed.</param>
/// <param name="Error">Why it failed; null: it succeeded.</param>
/// <typeparam name="T">The type of the result.</typeparam>
public sealed record ItemResult<T>(DynamoSortKey Sort, T? Value, DynamoException? Error) : DynamoResult<T>(Value, Error)
    where T : class;
