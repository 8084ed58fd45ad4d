using Akka.Actor;
using Dynamo.Actors.Node;
using Dynamo.Actors.Settings;
using Dynamo.Core.Membership;
using Dynamo.Protocol;
using Microsoft.Extensions.Logging;

namespace Dynamo.Http;

/// <summary>Keeps a stopping node serving while it is not ready, so that load balancers leave it before its port closes.</summary>
internal static partial class ShutdownDelay
{
    /// <summary>The longest time that a stop takes after the delay: HTTP finishes its requests, and then the node stops.</summary>
    public static TimeSpan TimeAfter(DynamoSettings settings) =>
        settings.Request.Timeout + StopSequence.MaxDuration(settings.Request.Timeout);

    /// <param name="shutdownTimeout">After this time, the host skips the rest of the stop.</param>
    public static TimeSpan Within(TimeSpan shutdownTimeout, DynamoSettings settings)
    {
        var delay = settings.Http.ShutdownDelay;
        if (shutdownTimeout == Timeout.InfiniteTimeSpan) return delay;
        var spare = shutdownTimeout - TimeAfter(settings);
        return TimeSpan.FromTicks(Math.Clamp(spare.Ticks, 0, delay.Ticks));
    }

    /// <param name="end">Ends the delay early.</param>
    public static async Task RunAsync(
        ActorSystem system, NodeAddress self, DynamoSettings settings, TimeSpan shutdownTimeout, ILogger logger,
        CancellationToken end)
    {
        // A node that has failed or was removed serves nothing more.
        if (CoordinatedShutdown.Get(system).ShutdownReason is not null) return;
        var delay = Within(shutdownTimeout, settings);
        if (delay < settings.Http.ShutdownDelay) IsShortened(logger, delay.TotalSeconds, shutdownTimeout.TotalSeconds);
        if (delay == TimeSpan.Zero) return;
        StopSequence.BeginDelay(NodePaths.Of(system, self));
        HasBegun(logger, delay.TotalSeconds);
        await Task.WhenAny(Task.Delay(delay, end), system.WhenTerminated);
    }

    [LoggerMessage(1, LogLevel.Information,
        "the node is no longer ready, and serves for {Seconds} s before it stops (dynamo.http.shutdown-delay)")]
    private static partial void HasBegun(ILogger logger, double seconds);

    [LoggerMessage(2, LogLevel.Warning,
        "dynamo.http.shutdown-delay is cut to {Seconds} s, so that the stop fits HostOptions.ShutdownTimeout ({Limit} s)")]
    private static partial void IsShortened(ILogger logger, double seconds, double limit);
}
