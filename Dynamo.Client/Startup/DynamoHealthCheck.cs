using Dynamo.Core.Errors;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Dynamo.Client.Startup;

/// <summary>Healthy when a get is answered within the check's timeout: what counts is whether the program's own requests would be.</summary>
/// <param name="dynamo">The program's client.</param>
/// <param name="bucket">Null: the default bucket, which the program need not have a grant on.</param>
internal sealed class DynamoHealthCheck(IDynamoClient dynamo, string? bucket = null) : IHealthCheck
{
    private const string Name = "health-check";

    public async Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        DynamoKey key = bucket is null ? Name : new DynamoKey(Name, bucket);
        var got = await dynamo.TryGetAsync(key, cancellation: cancellationToken).ConfigureAwait(false);
        if (got.IsDone) return HealthCheckResult.Healthy($"{got.Value.Answered} replicas answered");
        return bucket is null && got.Error.Code == FailureCodes.Forbidden
            ? HealthCheckResult.Healthy($"a node answered; no quorum was checked, because {got.Error.Message}")
            : new HealthCheckResult(context.Registration.FailureStatus, got.Error.Message, got.Error);
    }
}
