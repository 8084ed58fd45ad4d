using Dynamo.Client.Telemetry;
using Dynamo.Client.Timing;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Dynamo.Client.Processors;

/// <summary>What an instance knows of a feed processor, whichever instance runs it. It is a metric until it is disposed.</summary>
internal sealed class ProcessorHealth : IHealthCheck, IDisposable
{
    // An idle feed is caught up every ten seconds, and a takeover needs the lease's TTL.
    private static readonly TimeSpan MaxLag = TimeSpan.FromMinutes(1);

    private static readonly LagGauge<ProcessorHealth> Running = new(
        "dynamo.client.feed.lag", "Time since a feed processor was caught up, in any instance.", health => health.Lag);

    private readonly ClientClock _clock;
    private volatile Known _known;

    public ProcessorHealth(ClientClock clock, string bucket, string name)
    {
        _clock = clock;
        _known = new(clock.UtcNow, "has not started", IsFailing: true);
        Running.Add(this, [new("bucket", bucket), new("processor", name)]);
    }

    public TimeSpan Lag => TimeSpan.FromTicks(Math.Max(0, (_clock.UtcNow - _known.CaughtUp).Ticks));

    public void Runs(DateTimeOffset caughtUp) => _known = new(caughtUp, "runs in this instance", IsFailing: false);

    /// <param name="caughtUp">Null: no cursor is saved yet.</param>
    public void Waits(DateTimeOffset? caughtUp) => _known = new(caughtUp ?? _known.CaughtUp, "runs in another instance", IsFailing: false);

    public void Resumes(DateTimeOffset caughtUp) => _known = _known with { CaughtUp = caughtUp };

    public void Fails(string reason) => _known = _known with { State = $"has failed, and retries: {reason}", IsFailing = true };

    public Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        var (known, lag) = (_known, Lag);
        var status = known.IsFailing || lag > MaxLag ? HealthStatus.Degraded : HealthStatus.Healthy;
        return Task.FromResult(new HealthCheckResult(status, $"the processor is {lag.TotalSeconds:0} s behind, and {known.State}"));
    }

    public void Dispose() => Running.Remove(this);

    private sealed record Known(DateTimeOffset CaughtUp, string State, bool IsFailing);
}
