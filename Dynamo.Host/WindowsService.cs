using System.Runtime.Versioning;
using Dynamo.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Hosting.WindowsServices;

namespace Dynamo.Host;

/// <summary>Runs the host under the Windows service control manager.</summary>
internal static class WindowsService
{
    [SupportedOSPlatformGuard("windows")]
    public static bool IsCurrent { get; } = WindowsServiceHelpers.IsWindowsService();

    [SupportedOSPlatform("windows")]
    public static IHostLifetime Lifetime(IServiceProvider services)
    {
        var service = ActivatorUtilities.CreateInstance<WindowsServiceLifetime>(services);
        (service.ServiceName, service.AutoLog) = ("dynamo-host", false);
        // The manager reads this code, not the process's, and restarts after any but 0. A removed node must stay stopped.
        services.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping.Register(() =>
            service.ExitCode = services.GetRequiredService<RunningNode>().Failed is null ? ExitCodes.Stopped : ExitCodes.Failed);
        return service;
    }
}
