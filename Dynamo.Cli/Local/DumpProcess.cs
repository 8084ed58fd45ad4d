using System.Diagnostics;
using Dynamo.Cli.Shared;
using Dynamo.Core.Backup;

namespace Dynamo.Cli.Local;

/// <summary>Lets the host program, which has the storage engines, read the store of a stopped node.</summary>
internal static class DumpProcess
{
    private static readonly TimeSpan StopLimit = TimeSpan.FromSeconds(10);

    /// <param name="read">Reads the <see cref="StoreDump"/>.</param>
    /// <exception cref="FailedException">The store cannot be read to its end.</exception>
    public static async Task<T> ReadAsync<T>(string dataDir, Func<Stream, Task<T>> read, CancellationToken cancellation)
    {
        var info = NodeProcesses.HostProgram(StoreDump.Command, "--", dataDir);
        using var process = Process.Start(info) ?? throw new FailedException($"could not start {info.FileName}");
        var errors = process.StandardError.ReadToEndAsync(cancellation);
        try
        {
            return await read(process.StandardOutput.BaseStream);
        }
        // The writer of a part takes this for a failure of its own file.
        catch (Exception e) when (e.GetBaseException() is EndOfStreamException)
        {
            await process.WaitForExitAsync(cancellation);
            var reason = NodeProcesses.ReasonIn((await errors).Split('\n', StringSplitOptions.TrimEntries))
                ?? $"dynamo-host ended with status {process.ExitCode}";
            throw new FailedException($"nothing was salvaged: {reason}", e);
        }
        finally
        {
            process.StandardInput.Close();
            process.StandardOutput.Close();
            if (!process.WaitForExit(StopLimit)) process.Kill();
        }
    }
}
