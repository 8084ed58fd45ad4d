using Dynamo.Core.Buckets;
using Dynamo.Core.Membership;
using Dynamo.Core.Replicas;
using Dynamo.Protocol;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Dynamo.Client.Schema;

/// <summary>
/// Compares the declared buckets with the client's directory, for the health check and the log. The client keeps its
/// directory current anyway, so a check sends nothing, never waits, and needs no right.
/// </summary>
/// <param name="buckets">All declarations.</param>
/// <param name="findClient">Returns null if the program has only a mock.</param>
/// <param name="log">Gets each finding once.</param>
internal sealed class SchemaCheck(IReadOnlyList<DeclaredBucket> buckets, Func<DynamoClient?> findClient, ILogger log)
    : BackgroundService, IHealthCheck
{
    private const string AllMet = "the cluster meets the needs of all declared buckets";
    private const string HiddenHint = " (unless this certificate lacks a grant on the bucket, which hides its options)";
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);

    public Task<HealthCheckResult> CheckHealthAsync(
        HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        var findings = Check().Findings;
        var worst = findings.Min(finding => finding.Status);
        return Task.FromResult(
            new HealthCheckResult(worst, string.Join('\n', findings.Select(finding => finding.Text))));
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        // The client connects during the first interval.
        _ = Check();
        using var timer = new PeriodicTimer(Interval);
        Finding[] logged = [];
        var warned = new HashSet<string>(StringComparer.Ordinal);
        while (await timer.WaitForNextTickAsync(stoppingToken).ConfigureAwait(false))
        {
            var (findings, cluster) = Check();
            foreach (var (status, text) in findings.Except(logged)) log.Log(LevelOf(status), "{Finding}", text);
            logged = findings;
            if (cluster is not null) WarnOfMissingResolvers(cluster, warned);
        }
    }

    // A declared option that rules siblings out has a finding of its own while the bucket lacks it.
    private static bool NeedsResolver(DeclaredBucket bucket, ClusterDirectory cluster) =>
        bucket is { LacksResolver: true, Needs: { Linearizable: false, Conflicts: not ConflictMode.LastWriteWins } }
        && !cluster.State.IsLinearizable(bucket.Name)
        && cluster.State.OptionsOf(bucket.Name, cluster.Defaults).Conflicts == ConflictMode.Siblings;

    // The program works until two writes meet, so the health check stays as it is.
    private void WarnOfMissingResolvers(ClusterDirectory cluster, HashSet<string> warned)
    {
        foreach (var bucket in buckets.Where(bucket => NeedsResolver(bucket, cluster)))
        {
            if (!warned.Add(bucket.Name)) continue;
            log.LogWarning(
                "bucket {Bucket} keeps siblings and has no conflict resolver, so the gets of a key fail after "
                + "concurrent writes; pass a resolver to AddDynamoBucket, or ConflictResolver.Refuse to accept that",
                bucket.Name);
        }
    }

    private static LogLevel LevelOf(HealthStatus status) => status switch
    {
        HealthStatus.Unhealthy => LogLevel.Error,
        HealthStatus.Degraded => LogLevel.Warning,
        _ => LogLevel.Information,
    };

    // An exception would end the host, and the program's own function for the client's options may throw any.
    private Comparison Check()
    {
        try
        {
            return Compare(findClient());
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            return Unchecked(e.Message);
        }
    }

    private Comparison Compare(DynamoClient? client)
    {
        if (client is null) return Unchecked("no DynamoClient is registered");
        if (client.KnownDirectory is not { } cluster) return Unchecked("no node has responded yet");
        if (!Completeness.IsFormed(cluster.State))
            return Unchecked($"node {cluster.Node} has not met its cluster yet");
        Finding[] findings =
        [
            .. from bucket in buckets
               from need in UnmetNeed.Of(bucket, cluster)
               let mayBeHidden = client.HasCertificate && !cluster.State.BucketTable.Records.ContainsKey(bucket.Name)
               let hint = mayBeHidden ? HiddenHint : ""
               let status = need.AffectsWrites ? HealthStatus.Unhealthy : HealthStatus.Degraded
               select new Finding(status, $"{need.Difference}{hint}"),
        ];
        return new(findings.Length > 0 ? findings : [new(HealthStatus.Healthy, AllMet)], cluster);
    }

    private static Comparison Unchecked(string reason) =>
        new([new(HealthStatus.Degraded, $"the declared buckets are not checked: {reason}")], Cluster: null);

    /// <param name="Findings">At least one.</param>
    /// <param name="Cluster">Null: the buckets were not compared.</param>
    private readonly record struct Comparison(Finding[] Findings, ClusterDirectory? Cluster);

    private readonly record struct Finding(HealthStatus Status, string Text);
}
