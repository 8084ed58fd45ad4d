namespace Dynamo.Tests.Checker;

/// <summary>A way into the cluster: the client library or HTTP. It records each response in its operation.</summary>
public interface IEndpoint
{
    bool Supports(Verb verb);

    /// <param name="operations">One operation, a batch of gets or of puts in one bucket, or the writes of a bulk call.</param>
    Task SendAsync(IReadOnlyList<Operation> operations);
}
