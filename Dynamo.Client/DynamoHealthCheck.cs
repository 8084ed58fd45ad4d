using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Dynamo.Client;

/// <summary>Healthy when a get is answered within the check's timeout: what counts is whether the program's own requests would be.</summary>
internal sealed class DynamoHealthCheck(DynamoClient dynamo) : IHealthCheck
{
    private static readonly DynamoKey Key = "health-check";

    public async Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        var got = await dynamo.TryGetAsync(Key, cancellation: cancellationToken).ConfigureAwait(false);
        return got.IsDone ? HealthCheckResult.Healthy($"{got.Value.Answered} replicas answered") : new HealthCheckResult(context.Registration.FailureStatus, got.Error.Message, got.Error);
    }
}
