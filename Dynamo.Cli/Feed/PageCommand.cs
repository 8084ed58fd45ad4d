using System.ComponentModel;
using System.Diagnostics;
using Dynamo.Cli.Shared;

namespace Dynamo.Cli.Feed;

/// <summary>The shell command of `dynamo watch --exec`. It gets a page on stdin, and shares stdout and stderr.</summary>
internal sealed class PageCommand(string command)
{
    // Half of the time that Docker gives a container before it kills it.
    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan SignalLag = TimeSpan.FromSeconds(1);

    /// <exception cref="FailedException">The command could not start, or did not exit with 0.</exception>
    public async Task RunAsync(IEnumerable<string> lines, CancellationToken cancellation)
    {
        using var process = Start();
        try
        {
            await WriteAsync(process.StandardInput, lines).WaitAsync(cancellation);
            await process.WaitForExitAsync(cancellation);
        }
        catch (OperationCanceledException)
        {
            await ProcessTree.StopAsync(process, StopTimeout);
            throw;
        }
        cancellation.ThrowIfCancellationRequested();
        if (process.ExitCode == 0) return;
        // Ctrl-C reaches the command too, which may end before this process has handled its own signal.
        await Task.Delay(SignalLag, cancellation);
        throw new FailedException($"the command of --exec exited with {process.ExitCode}, so the cursor stays before its page");
    }

    private static async Task WriteAsync(StreamWriter input, IEnumerable<string> lines)
    {
        try
        {
            await using (input)
            {
                foreach (var line in lines) await input.WriteLineAsync(line);
            }
        }
        catch (IOException)
        {
            // A command need not read its input. Its exit status decides.
        }
    }

    private Process Start()
    {
        try
        {
            return UserShell.Start(command);
        }
        catch (Win32Exception e)
        {
            throw new FailedException($"--exec cannot start a shell: {e.Message}");
        }
    }
}
