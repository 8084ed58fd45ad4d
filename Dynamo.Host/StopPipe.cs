using System.IO.Pipes;

namespace Dynamo.Host;

/// <summary>
/// Stands in for SIGTERM on Windows: a connection to a process's named pipe asks it to drain and stop. Only the same
/// user can connect. The CLI compiles this file too.
/// </summary>
internal static class StopPipe
{
    private const PipeOptions Options = PipeOptions.CurrentUserOnly | PipeOptions.Asynchronous;

    public static IDisposable Listen(Action stop)
    {
        var pipe = new NamedPipeServerStream(
            NameOf(Environment.ProcessId), PipeDirection.InOut, 1, PipeTransmissionMode.Byte, Options);
        pipe.WaitForConnectionAsync().ContinueWith(
            _ => stop(), CancellationToken.None, TaskContinuationOptions.OnlyOnRanToCompletion, TaskScheduler.Default);
        return pipe;
    }

    /// <returns>False: the process does not listen.</returns>
    public static bool TrySignal(int processId)
    {
        try
        {
            using var pipe = new NamedPipeClientStream(".", NameOf(processId), PipeDirection.InOut, Options);
            pipe.Connect(TimeSpan.FromSeconds(1));
            return true;
        }
        catch (Exception e) when (e is TimeoutException or IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }

    private static string NameOf(int processId) => $"dynamo-host-{processId}";
}
