using System.Runtime.InteropServices;

namespace Dynamo.Cli.Shell;

/// <summary>
/// Cancels a command on SIGINT or SIGTERM, lets it clean up, and then lets the signal end the process. A shell goes on
/// with its script if an interrupted command exits by itself, whatever the status.
/// </summary>
internal static class StopSignals
{
    private const int SigIntStatus = 130;
    private const int SigTermStatus = 143;

    private static readonly TimeSpan CleanUpLimit = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan DeathLimit = TimeSpan.FromSeconds(3);

    /// <returns>The command's exit status, unless a signal ends the process.</returns>
    public static async Task<int> RunAsync(Func<CancellationToken, Task<int>> command)
    {
        // A handler may still run after this method has returned, so the source is never disposed.
        var stop = new CancellationTokenSource();
        var cleanedUp = new TaskCompletionSource();
        var signalStatus = 0;
        using var interrupt = PosixSignalRegistration.Create(PosixSignal.SIGINT, _ => Hold(SigIntStatus));
        using var terminate = PosixSignalRegistration.Create(PosixSignal.SIGTERM, _ => Hold(SigTermStatus));

        var status = await command(stop.Token);
        cleanedUp.SetResult();
        if (!stop.IsCancellationRequested) return status;

        // Only process 1 of a container outlives this delay, because the kernel drops its unhandled signals.
        await Task.Delay(DeathLimit, CancellationToken.None);
        return signalStatus;

        // Runs on a thread of its own. When it returns, the runtime takes the signal's default action.
        void Hold(int statusOfSignal)
        {
            signalStatus = statusOfSignal;
            _ = stop.CancelAsync();
            cleanedUp.Task.Wait(CleanUpLimit, CancellationToken.None);
        }
    }
}
