using System.ComponentModel;
using System.Diagnostics;
using System.Runtime.InteropServices;

namespace Dynamo.Bench.Processes;

/// <summary>Holds servers that are programs of their own: they do not watch this program's input, so that a process in between ends them with it.</summary>
internal static class Servers
{
    /// <summary>Prints the servers' process ids and addresses, waits for the end of the input, and ends them.</summary>
    /// <param name="start">Starts them in the temporary folder, enters each in the list, and returns their addresses when all are ready.</param>
    /// <param name="restart">Carries out an order, which is a line of the input: starts one more server in that folder, or one of them again. Its process id and address are printed.</param>
    /// <param name="shutDown">Lets a server clean up before it is killed.</param>
    public static async Task HoldAsync(
        Func<string, List<Process>, Task<IEnumerable<string>>> start, TextReader input, TextWriter output,
        Func<string, string, Task<(Process Server, string Address)>>? restart = null, Action<Process>? shutDown = null)
    {
        // The terminal's Ctrl-C is for the driver; this process ends with its input, after the servers.
        using var interrupt = PosixSignalRegistration.Create(PosixSignal.SIGINT, signal => signal.Cancel = true);
        using var hangUp = PosixSignalRegistration.Create(PosixSignal.SIGHUP, signal => signal.Cancel = true);
        using var terminate = PosixSignalRegistration.Create(PosixSignal.SIGTERM, signal => signal.Cancel = true);
        var folder = Directory.CreateTempSubdirectory("dynamo-bench-").FullName;
        var servers = new List<Process>();
        try
        {
            var addresses = await start(folder, servers);
            await output.WriteLineAsync($"{string.Join(',', servers.Select(s => s.Id))} {string.Join(' ', addresses)}");
            while (await input.ReadLineAsync() is { } order)
            {
                if (restart is null) throw new BenchException($"these servers take no order '{order}'");
                var (server, address) = await restart(folder, order);
                servers.Add(server);
                await output.WriteLineAsync($"{server.Id} {address}");
            }
        }
        finally
        {
            if (shutDown is not null) servers.ForEach(shutDown);
            EndAll(servers);
            Directory.Delete(folder, recursive: true);
        }
    }

    /// <exception cref="BenchException">There is no such program, or it may not be run.</exception>
    public static Process Start(ProcessStartInfo start)
    {
        try
        {
            return Process.Start(start)!;
        }
        catch (Win32Exception e)
        {
            throw new BenchException($"{start.FileName} does not start: {e.Message}");
        }
    }

    public static void EndAll(List<Process> servers)
    {
        foreach (var server in servers) End(server);
        servers.Clear();
    }

    private static void End(Process server)
    {
        try
        {
            server.Kill(entireProcessTree: true);
            server.WaitForExit(5000);
        }
        catch (Exception e) when (e is InvalidOperationException or Win32Exception)
        {
            // Already ended.
        }
        server.Dispose();
    }
}
