using System.ComponentModel;
using System.Diagnostics;
using System.Runtime.InteropServices;
using Dynamo.Cli.Shared;
using Dynamo.Host;

namespace Dynamo.Cli.Local;

/// <summary>Starts and stops the host processes of a local cluster.</summary>
internal static class NodeProcesses
{
    private const string HostSays = "dynamo-host: ";

    // .NET reads this size, in hex, only from the environment. By default it collects every 6 MB: under load several times a second, when most writes of that time
    // are still held.
    private const string YoungestGeneration = "DOTNET_GCgen0size";
    private const string YoungestBytes = "0x4000000";

    // In a node with the memory engine large values stay: .NET's own size from which they are old at once, in place of the program's (Directory.Build.targets).
    private const string OldFrom = "DOTNET_GCLOHThreshold";
    private const string OldFromBytes = "0x14C08";
    private const int LastLines = 20;
    private static readonly TimeSpan StopLimit = TimeSpan.FromSeconds(10);

    /// <summary>Starts a node in the background: it writes to its log and ignores the terminal's signals.</summary>
    public static LocalNode Start(ClusterFolder folder, LocalNode node, string engine)
    {
        var info = HostProgram("--config", folder.ConfigOf(node.Name), "--log", folder.LogOf(node.Name));
        // As for the check of its configuration: files are found from there, wherever 'dynamo up' is started next time.
        info.WorkingDirectory = Path.GetFullPath(folder.Path);
        if (engine == "memory") info.Environment.TryAdd(OldFrom, OldFromBytes);
        // Or the node would hold open the pipe of a script that reads this program's output.
        info.InheritedHandles = [];
        try
        {
            using var process = Process.Start(info) ?? throw new FailedException($"node {node.Name}: its process did not start");
            process.StandardInput.Close();
            return node with
            {
                ProcessId = process.Id,
                StartedAt = process.StartTime.Ticks,
                StartedAtUtc = process.StartTime.ToUniversalTime().Ticks,
                StartedAfterBoot = StatOf(process.Id)?.StartedAfterBoot,
            };
        }
        catch (Win32Exception e)
        {
            throw new FailedException($"node {node.Name}: could not start {info.FileName}: {e.Message}");
        }
    }

    /// <summary>Lets the node's program check a configuration text. Includes and other files are relative to the folder, if it exists.</summary>
    /// <returns>The node that the text makes; if it is invalid, the reason, which begins with a colon and may name line and column.</returns>
    public static async Task<(bool IsValid, string Said)> CheckAsync(string text, string folder, CancellationToken cancellation)
    {
        var info = HostProgram("--config", "-", "--check");
        if (Directory.Exists(folder)) info.WorkingDirectory = folder;
        try
        {
            using var process = Process.Start(info) ?? throw new FailedException($"could not start {info.FileName}");
            var (said, refused) = (process.StandardOutput.ReadToEndAsync(cancellation), process.StandardError.ReadToEndAsync(cancellation));
            await process.StandardInput.WriteAsync(text.AsMemory(), cancellation);
            process.StandardInput.Close();
            await process.WaitForExitAsync(cancellation);
            return process.ExitCode == 0 ? (true, (await said).Trim()) : (false, (await refused).Trim().Replace("dynamo-host: standard input", ""));
        }
        catch (Win32Exception e)
        {
            throw new FailedException($"could not start {info.FileName}: {e.Message}");
        }
    }

    public static bool IsRunning(LocalNode node)
    {
        using var process = Find(node);
        return process is not null;
    }

    /// <summary>The processor time that the node has used; zero if it does not run.</summary>
    public static TimeSpan WorkOf(LocalNode node)
    {
        using var process = Find(node);
        try
        {
            return process?.TotalProcessorTime ?? TimeSpan.Zero;
        }
        catch (Exception e) when (e is InvalidOperationException or Win32Exception)
        {
            // It has just ended.
            return TimeSpan.Zero;
        }
    }

    /// <summary>Asks all nodes to shut down cleanly, and kills those that have not stopped within 10 s.</summary>
    /// <returns>The names of the killed nodes.</returns>
    public static async Task<IReadOnlyList<string>> StopAsync(IEnumerable<LocalNode> nodes)
    {
        var running = nodes.Select(n => (Node: n, Process: Find(n))).Where(n => n.Process is not null).ToArray();
        foreach (var (_, process) in running) Terminate(process!);
        var ended = new List<string>();
        using var limit = new CancellationTokenSource(StopLimit);
        foreach (var (node, process) in running)
        {
            using (process)
            {
                try
                {
                    await process!.WaitForExitAsync(limit.Token);
                }
                catch (OperationCanceledException)
                {
                    process!.Kill();
                    ended.Add(node.Name);
                }
            }
        }
        return ended;
    }

    /// <summary>The line of a dead node's log that says why it ended.</summary>
    public static string LastWords(ClusterFolder folder, string node)
    {
        var log = folder.LogOf(node);
        if (!File.Exists(log)) return $"it could not write its log {log}";
        string[] last = [.. File.ReadLines(log).Where(l => l.Trim().Length > 0).TakeLast(LastLines)];
        if (last.Length == 0) return $"its log is empty (see {log})";
        // What the host says is the reason; the actor system may still log its end after it.
        return ReasonIn(last) ?? last[^1];
    }

    /// <summary>The host's reason for ending, among the lines of its output; null: it gave none.</summary>
    public static string? ReasonIn(IEnumerable<string> lines) =>
        lines.LastOrDefault(l => l.StartsWith(HostSays, StringComparison.Ordinal))?[HostSays.Length..];

    // Built and published programs are executables. A .NET tool is for any system, so its package has none, and the runtime is named.
    public static ProcessStartInfo HostProgram(params string[] arguments)
    {
        var folder = Path.Combine(AppContext.BaseDirectory, "host");
        var (program, library) = (Path.Combine(folder, Executable("dynamo-host")), Path.Combine(folder, "dynamo-host.dll"));
        string[] command = File.Exists(program) ? [program]
            : File.Exists(library) ? [Path.GetFullPath(Path.Combine(RuntimeEnvironment.GetRuntimeDirectory(), "..", "..", "..", Executable("dotnet"))), library]
            : throw new FailedException($"the node's program is missing: {program}");
        var start = new ProcessStartInfo(command[0], [.. command[1..], .. arguments])
        {
            UseShellExecute = false,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            StandardInputEncoding = Utf8Console.Encoding,
            StandardOutputEncoding = Utf8Console.Encoding,
            StandardErrorEncoding = Utf8Console.Encoding,
            // Gives the node a hidden console of its own: Windows ends every process of a console that is closed.
            CreateNoWindow = true,
        };
        start.Environment.TryAdd(YoungestGeneration, YoungestBytes);
        return start;
    }

    private static string Executable(string name) => OperatingSystem.IsWindows() ? $"{name}.exe" : name;

    private static Process? Find(LocalNode node)
    {
        if (node.ProcessId == 0) return null;
        try
        {
            var process = Process.GetProcessById(node.ProcessId);
            if (!process.HasExited && Runs(process, node)) return process;
            process.Dispose();
        }
        catch (Exception e) when (e is ArgumentException or InvalidOperationException or Win32Exception)
        {
            // No such process, or it has just ended.
        }
        return null;
    }

    private static bool Runs(Process process, LocalNode node)
    {
        var stat = StatOf(process.Id);
        // A killed process whose parent is gone may stay in the process table until it is reaped.
        if (OperatingSystem.IsLinux() && stat is not { IsZombie: false }) return false;
        if (node.StartedAfterBoot is { } started) return started == stat?.StartedAfterBoot;
        var apart = (process.StartTime.ToUniversalTime().Ticks - node.StartedAtUtc) ?? (process.StartTime.Ticks - node.StartedAt);
        // Start times by the clock are read with clock-tick precision; within a tenth of a second it is the same process.
        return Math.Abs(apart) < TimeSpan.TicksPerSecond / 10;
    }

    /// <returns>Null: the system is not Linux, or the process is gone.</returns>
    public static (bool IsZombie, int Parent, long StartedAfterBoot)? StatOf(int processId)
    {
        if (!OperatingSystem.IsLinux()) return null;
        try
        {
            // Fields 3, 4 and 22 of proc_pid_stat(5). The second one is a name in parentheses, which may have spaces.
            var stat = File.ReadAllText($"/proc/{processId}/stat");
            var fields = stat[(stat.LastIndexOf(')') + 2)..].Split(' ');
            return (fields[0] == "Z", int.Parse(fields[1]), long.Parse(fields[19]));
        }
        catch (IOException)
        {
            return null;
        }
    }

    public static void Terminate(Process process)
    {
        if (!OperatingSystem.IsWindows()) _ = process.Signal(PosixSignal.SIGTERM);
        else if (!StopPipe.TrySignal(process.Id)) process.Kill();
    }
}
