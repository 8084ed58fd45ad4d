using System.Diagnostics.CodeAnalysis;
using System.Runtime.ExceptionServices;

namespace Dynamo.Client;

/// <summary>The outcome of a request that reports its failure in place of throwing it.</summary>
/// <param name="Value">The result; null: the request failed.</param>
/// <param name="Error">Why it failed; null: it succeeded.</param>
/// <typeparam name="T">The type of the result.</typeparam>
public record DynamoResult<T>(T? Value, DynamoException? Error)
    where T : class
{
    /// <summary>True when the request succeeded.</summary>
    [MemberNotNullWhen(true, nameof(Value))]
    [MemberNotNullWhen(false, nameof(Error))]
    public bool IsDone => Error is null;

    /// <summary>The result. An error keeps the stack trace that it may have.</summary>
    internal T OrThrow()
    {
        if (!IsDone) ExceptionDispatchInfo.Throw(Error);
        return Value;
    }
}

internal static class DynamoResult
{
    public static async Task<DynamoResult<T>> OfAsync<T>(Task<T> request)
        where T : class
    {
        // A failure is looked at, not thrown again: under overload there are many, and each throw costs more than a request.
        await ((Task)request).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return request.Exception?.InnerException is DynamoException e ? new DynamoResult<T>(null, e) : new DynamoResult<T>(await request.ConfigureAwait(false), null);
    }
}
