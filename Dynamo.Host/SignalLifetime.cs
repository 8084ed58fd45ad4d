using System.Runtime.InteropServices;
using Dynamo.Http;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Hosting.Systemd;
using Microsoft.Extensions.Logging;

namespace Dynamo.Host;

/// <summary>Ends the host on a signal, and tells systemd when the node has started and when it stops.</summary>
/// <param name="log">Null: the host belongs to its terminal. Otherwise only SIGTERM ends it, and SIGHUP opens its log again.</param>
internal sealed partial class SignalLifetime(
    IHostApplicationLifetime application, RunningHttp http, ILogger<SignalLifetime> logger, LogFile? log)
    : IHostLifetime, IDisposable
{
    private const int SigHup = 1;
    private const nint DefaultAction = 0;
    private readonly List<IDisposable> _signals = [];

    // Registered before the node reports that it is up, since it may be told to stop from then on.
    public Task WaitForStartAsync(CancellationToken cancellationToken)
    {
        _signals.Add(PosixSignalRegistration.Create(PosixSignal.SIGTERM, Stop));
        _signals.Add(PosixSignalRegistration.Create(PosixSignal.SIGINT, log is null ? Stop : Ignore));
        // .NET installs no handler for a signal that the process inherited as ignored, as it does under nohup.
        if (log is not null && !OperatingSystem.IsWindows()) _ = SetSignalAction(SigHup, DefaultAction);
        _signals.Add(PosixSignalRegistration.Create(PosixSignal.SIGHUP, log is null ? Stop : Reopen));
        if (OperatingSystem.IsWindows()) _signals.Add(StopPipe.Listen(application.StopApplication));
        var systemd = new SystemdNotifier();
        _signals.Add(application.ApplicationStarted.Register(() => Notify(systemd, ServiceState.Ready)));
        _signals.Add(application.ApplicationStopping.Register(() => Notify(systemd, ServiceState.Stopping)));
        return Task.CompletedTask;
    }

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public void Dispose()
    {
        foreach (var signal in _signals) signal.Dispose();
    }

    // The send blocks while systemd does not read its socket.
    private static void Notify(SystemdNotifier systemd, ServiceState state) => _ = Task.Run(() => systemd.Notify(state));

    private static void Ignore(PosixSignalContext context) => context.Cancel = true;

    private void Stop(PosixSignalContext context)
    {
        context.Cancel = true;
        // A second signal ends only the delay: the drain and the handoff still follow.
        if (application.ApplicationStopping.IsCancellationRequested) _ = http.Hurry.CancelAsync();
        else application.StopApplication();
    }

    private void Reopen(PosixSignalContext context)
    {
        context.Cancel = true;
        try
        {
            log!.Reopen();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            IsNotReopened(e.Message);
        }
    }

    [LoggerMessage(1, LogLevel.Error, "cannot reopen the log; continuing in the current file: {Reason}")]
    private partial void IsNotReopened(string reason);

    [LibraryImport("libc", EntryPoint = "signal")]
    private static partial nint SetSignalAction(int signal, nint action);
}
