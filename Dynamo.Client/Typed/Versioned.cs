using System.Diagnostics.CodeAnalysis;

namespace Dynamo.Client.Typed;

/// <summary>A value with the context for its next put.</summary>
/// <param name="IsFound">False: the key has no value.</param>
/// <param name="Value">The value, or what the resolver made of the siblings; the default when there is none.</param>
/// <param name="Context">Has seen all siblings, so that a put with it replaces them. A deleted key has a context too.</param>
/// <param name="Siblings">How many siblings there were.</param>
/// <typeparam name="T">The type of the value.</typeparam>
public sealed record Versioned<T>([property: MemberNotNullWhen(true, "Value")] bool IsFound, T? Value, DynamoContext Context, int Siblings)
{
    /// <inheritdoc cref="GetResult.MayBeStale"/>
    public bool MayBeStale { get; init; }

    /// <summary>The time until the value expires, with siblings the last of them. Null: never, or there is no value.</summary>
    public TimeSpan? Ttl { get; init; }
}

/// <summary>What became of one key of several.</summary>
/// <param name="Key">The key.</param>
/// <param name="Value">The result; null: the request failed.</param>
/// <param name="Error">Why it failed; null: it succeeded.</param>
/// <typeparam name="T">The type of the result.</typeparam>
public sealed record KeyResult<T>(string Key, T? Value, DynamoException? Error) : DynamoResult<T>(Value, Error)
    where T : class;
