namespace Dynamo.Tests.Checker;

/// <summary>A way into the cluster: the client library or HTTP. It records each response in its operation.</summary>
public interface IEndpoint
{
    bool Supports(Verb verb);

    /// <param name="operations">One operation, or a batch of gets or of puts in one bucket.</param>
    Task SendAsync(IReadOnlyList<Operation> operations);
}
