using System.Diagnostics.CodeAnalysis;
using Dynamo.Client;
using Dynamo.Http.Documents;

namespace Dynamo.Http.Errors;

/// <summary>
/// A result, or the problem to answer with. Misses, failed conditions and overload are ordinary outcomes, and an exception
/// would cost more than the request.
/// </summary>
internal readonly record struct OrProblem<T>(T? Value, Problem? Problem)
    where T : class
{
    [MemberNotNullWhen(true, nameof(Value))]
    [MemberNotNullWhen(false, nameof(Problem))]
    public bool IsDone => Problem is null;

    public static implicit operator OrProblem<T>(T value) => new(value, null);

    public static implicit operator OrProblem<T>(Problem problem) => new(null, problem);

    /// <exception cref="DynamoException">The failure is a fault of this program.</exception>
    public static implicit operator OrProblem<T>(DynamoResult<T> result) =>
        result.IsDone ? new(result.Value, null) : new(null, Problems.Of(result.Error) ?? throw result.Error);
}
