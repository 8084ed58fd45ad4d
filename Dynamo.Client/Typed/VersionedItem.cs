using System.Diagnostics.CodeAnalysis;
using System.Text;
using System.Text.Json.Serialization;

namespace Dynamo.Client.Typed;

/// <summary>An item that a query of a typed bucket has found.</summary>
/// <param name="Sort">Its sort key.</param>
/// <param name="Value">The value, or what the resolver made of the siblings.</param>
/// <param name="Context">Has seen all siblings, so that a put with it replaces them.</param>
/// <param name="Siblings">How many siblings there were.</param>
/// <typeparam name="T">The type of the value.</typeparam>
public sealed record VersionedItem<T>(DynamoSortKey Sort, T Value, DynamoContext Context, int Siblings)
{
    /// <summary>The value, or what the resolver made of the siblings.</summary>
    /// <exception cref="DynamoException">The <see cref="Error"/>, if there is one.</exception>
    public T Value { get => Error is { } error ? throw error : field; init; } = Value;

    /// <summary>Why the value cannot be read, with <see cref="DynamoQuery.ErrorsPerItem"/>; null: it can.</summary>
    [JsonIgnore]
    public DynamoException? Error { get; init; }

    /// <inheritdoc cref="GetResult.MayBeStale"/>
    public bool MayBeStale { get; init; }

    // The generated method would throw the error.
    [SuppressMessage("Style", "IDE0051", Justification = "The generated ToString calls it.")]
    private bool PrintMembers(StringBuilder text)
    {
        text.Append($"Sort = {Sort}, {(Error is null ? $"Value = {Value}" : $"Error = {Error.Message}")}, ")
            .Append($"Context = {Context}, Siblings = {Siblings}, MayBeStale = {MayBeStale}");
        return true;
    }
}

/// <inheritdoc cref="QueryPage"/>
/// <typeparam name="T">The type of the values.</typeparam>
public sealed record VersionedPage<T>(IReadOnlyList<VersionedItem<T>> Items, string? Next)
{
    /// <inheritdoc cref="QueryPage.MayBeStale"/>
    public bool MayBeStale { get; init; }

    /// <inheritdoc cref="QueryPage.Examined"/>
    public long Examined { get; init; }
}

/// <summary>The outcome for one item of several.</summary>
/// <param name="Sort">The item's sort key.</param>
/// <param name="Value">The result; null: the request failed.</param>
/// <param name="Error">Why it failed; null: it succeeded.</param>
/// <typeparam name="T">The type of the result.</typeparam>
public sealed record ItemResult<T>(DynamoSortKey Sort, T? Value, DynamoException? Error) : DynamoResult<T>(Value, Error)
    where T : class;
