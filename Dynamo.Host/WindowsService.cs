using System.Runtime.Versioning;
using Dynamo.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Hosting.WindowsServices;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Dynamo.Host;

/// <summary>Runs the host under the Windows service control manager.</summary>
internal static class WindowsService
{
    [SupportedOSPlatformGuard("windows")]
    public static bool IsCurrent { get; } = WindowsServiceHelpers.IsWindowsService();

    [SupportedOSPlatform("windows")]
    public static IHostLifetime Lifetime(IServiceProvider services)
    {
        var service = ActivatorUtilities.CreateInstance<PendingUntilStarted>(services);
        (service.ServiceName, service.AutoLog) = ("dynamo-host", false);
        // The manager reads this code, not the process's, and restarts after any but 0. A removed node must stay stopped.
        services.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping.Register(() =>
            service.ExitCode = services.GetRequiredService<RunningNode>().Failed is null ? ExitCodes.Stopped : ExitCodes.Failed);
        return service;
    }

    /// <summary>Keeps the service "start pending" until the store is open and the node listens.</summary>
    [SupportedOSPlatform("windows")]
    private sealed class PendingUntilStarted : WindowsServiceLifetime
    {
        private static readonly TimeSpan ProgressInterval = TimeSpan.FromSeconds(1);
        private static readonly TimeSpan WaitHint = TimeSpan.FromSeconds(30);
        private readonly CancellationToken _started;
        private volatile bool _isStopped;

        public PendingUntilStarted(
            IHostEnvironment environment, IHostApplicationLifetime host, ILoggerFactory log, IOptions<HostOptions> options)
            : base(environment, host, log, options) => _started = host.ApplicationStarted;

        // The base method lets the host start.
        protected override void OnStart(string[] args)
        {
            base.OnStart(args);
            do RequestAdditionalTime(WaitHint);
            while (!_started.WaitHandle.WaitOne(ProgressInterval));
        }

        protected override void OnStop()
        {
            _isStopped = true;
            if (_started.IsCancellationRequested) base.OnStop();
        }

        // A host whose start fails is disposed without being stopped.
        protected override void Dispose(bool disposing)
        {
            if (disposing && !_isStopped && !_started.IsCancellationRequested)
            {
                ExitCode = ExitCodes.CouldNotStart;
                Stop();
            }
            base.Dispose(disposing);
        }
    }
}
