using System.Collections.Concurrent;
using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Text;
using System.Text.Json;
using Dynamo.Client;
using Dynamo.Core.Membership;

[assembly: CollectionBehavior(MaxParallelThreads = 2)] // See Crowd.

namespace Dynamo.Cluster.Tests;

/// <summary>The output of the built `dynamo`, and its exit status.</summary>
public sealed record Outcome(int Status, string Output, string Errors);

/// <summary>The built CLI in a folder of its own; every process that it started ends with the test.</summary>
public sealed class Cli : IDisposable
{
    // Only a command that hangs takes so long: transfers yield to requests, and a busy machine leaves them little.
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(5);
    private static readonly HashSet<int> Given = [];

    // `dynamo up` lets the nodes serve HTTP so many ports above.
    public const int HttpPorts = 1000;
    private readonly string _folder = Directory.CreateTempSubdirectory("dynamo-cluster-test-").FullName;

    // The commands that are awaited, by process id.
    private readonly ConcurrentDictionary<int, Process> _running = [];

    public string Folder => _folder;

    public string Cache => Path.Combine(_folder, ".cache");

    /// <summary>The program that is run; nodes that it starts are of its version.</summary>
    public string Program { get; set; } = Programs.Cli;

    /// <summary>Environment variables of the commands.</summary>
    public IReadOnlyDictionary<string, string> Variables { get; set; } = new Dictionary<string, string>();

    public Task<Outcome> RunAsync(params string[] arguments) => RunAsync(Start(arguments));

    /// <summary>Runs a command that reads lines from a pipe.</summary>
    public Task<Outcome> RunOnAsync(IEnumerable<string> lines, params string[] arguments)
    {
        var process = Start(arguments, readsInput: true);
        foreach (var line in lines) process.StandardInput.WriteLine(line);
        process.StandardInput.Close();
        return RunAsync(process);
    }

    /// <summary>In the processes that the command starts, a write beyond the limit of file sizes fails, and does not kill the process.</summary>
    public Task<Outcome> RunIgnoringFileLimitAsync(params string[] arguments) =>
        RunAsync(Start(["-c", "trap '' XFSZ; exec \"$0\" \"$@\"", Program, .. arguments], "sh"));

    /// <summary>Runs lines of a shell as a user who pastes them; it ends at the first that fails.</summary>
    public Task<Outcome> PasteAsync(string lines) => RunAsync(Start(["-ec", lines], "bash"));

    private async Task<Outcome> RunAsync(Process started)
    {
        using var process = started;
        _running[process.Id] = process;
        using var limit = new CancellationTokenSource(Limit);
        var (output, errors) = (process.StandardOutput.ReadToEndAsync(limit.Token), process.StandardError.ReadToEndAsync(limit.Token));
        try
        {
            await process.WaitForExitAsync(limit.Token);
        }
        finally
        {
            _running.TryRemove(process.Id, out _);
        }
        return new Outcome(process.ExitCode, await output, await errors);
    }

    /// <summary>The first lines of a command that does not end by itself; it is killed then.</summary>
    public async Task<IReadOnlyList<string>> LinesAsync(int count, params string[] arguments)
    {
        using var process = Start(arguments);
        using var limit = new CancellationTokenSource(Limit);
        try
        {
            var lines = new List<string>();
            while (lines.Count < count && await process.StandardOutput.ReadLineAsync(limit.Token) is { } line) lines.Add(line);
            return lines;
        }
        finally
        {
            process.Kill();
        }
    }

    /// <summary>Reads a number of lines and closes the pipe, as `head` does; the command must end by itself.</summary>
    public async Task<int> HeadAsync(int lines, params string[] arguments)
    {
        using var process = Start(arguments);
        using var limit = new CancellationTokenSource(Limit);
        try
        {
            for (var i = 0; i < lines; i++) Assert.NotNull(await process.StandardOutput.ReadLineAsync(limit.Token));
            process.StandardOutput.Close();
            await process.WaitForExitAsync(limit.Token);
            Assert.Equal("", await process.StandardError.ReadToEndAsync(limit.Token));
            return process.ExitCode;
        }
        finally
        {
            if (!process.HasExited) process.Kill();
        }
    }

    /// <summary>The processes of the folder's cluster, by its own list.</summary>
    public IReadOnlyList<int> Processes(string site = "")
    {
        var file = Path.Combine(_folder, ".dynamo", site, "cluster.json");
        if (!File.Exists(file)) return [];
        using var json = JsonDocument.Parse(File.ReadAllText(file));
        return [.. json.RootElement.GetProperty("nodes").EnumerateArray().Select(n => n.GetProperty("processId").GetInt32()).Where(p => p > 0)];
    }

    /// <summary>The addresses of the folder's nodes.</summary>
    public async Task<IReadOnlyList<string>> AddressesAsync()
    {
        using var json = JsonDocument.Parse(await File.ReadAllTextAsync(Path.Combine(_folder, ".dynamo", "cluster.json")));
        return [.. json.RootElement.GetProperty("nodes").EnumerateArray().Select(n => n.GetProperty("address").GetString()!)];
    }

    /// <summary>Where the first node serves HTTP.</summary>
    public async Task<string> HttpAsync()
    {
        var address = (await AddressesAsync())[0].Split(':');
        return $"http://{address[0]}:{int.Parse(address[1]) + HttpPorts}";
    }

    public static void Kill(int process)
    {
        try
        {
            using var found = Process.GetProcessById(process);
            found.Kill();
        }
        catch (Exception e) when (e is ArgumentException or InvalidOperationException)
        {
            // It has already ended.
        }
    }

    /// <summary>TERM, STOP, CONT.</summary>
    /// <param name="process">A negative number names a process group.</param>
    public static void Signal(int process, string signal)
    {
        // Without "--", procps reads only the first digit of a negative number, and -1 means all processes.
        using var kill = Process.Start("kill", [$"-{signal}", "--", $"{process}"]);
        kill.WaitForExit();
        Assert.Equal(0, kill.ExitCode);
    }

    /// <summary>A client with a long timeout that retries on another node: none of these tests is about time.</summary>
    public static Task<DynamoClient> ConnectAsync(params IEnumerable<string> contacts) =>
        DynamoClient.ConnectAsync(new DynamoClientOptions { Contacts = [.. contacts.Select(NodeAddress.Parse)], Timeout = Limit, ResendsPuts = true });

    /// <summary>A client whose requests have a short timeout. To connect may take a busy machine longer than that.</summary>
    public static async Task<DynamoClient> ConnectAsync(DynamoClientOptions options)
    {
        for (var clock = Stopwatch.StartNew(); ;)
        {
            try
            {
                return await DynamoClient.ConnectAsync(options);
            }
            catch (DynamoUnavailableException) when (clock.Elapsed < Limit)
            {
                // Each try has waited for the options' timeout.
            }
        }
    }

    /// <summary>
    /// The first of a number of consecutive ports that are free. They are below those that the system gives to connections, so that none takes the port of a
    /// node that is down for a while. No port is given twice, since its node may not have begun to listen.
    /// </summary>
    public static int FreePorts(int count)
    {
        lock (Given)
        {
            while (true)
            {
                var port = Random.Shared.Next(10_000, 31_000);
                int[] ports = [.. Enumerable.Range(port, count), .. Enumerable.Range(port + HttpPorts, count)];
                if (ports.Any(Given.Contains) || !ports.All(IsFree)) continue;
                Given.UnionWith(ports);
                return port;
            }
        }
    }

    public void Dispose()
    {
        foreach (var command in _running.Keys) Kill(command);
        foreach (var process in Processes().Concat(Processes("east")).Concat(Processes("west"))) Kill(process);
        Directory.Delete(_folder, recursive: true);
    }

    public Process Start(string[] arguments, string? program = null, bool readsInput = false)
    {
        var info = new ProcessStartInfo(program ?? Program) { WorkingDirectory = _folder, RedirectStandardOutput = true, RedirectStandardError = true, RedirectStandardInput = readsInput, UseShellExecute = false };
        info.StandardOutputEncoding = info.StandardErrorEncoding = Encoding.UTF8;
        info.Environment["XDG_CACHE_HOME"] = Cache;
        foreach (var (name, value) in Variables) info.Environment[name] = value;
        foreach (var argument in arguments) info.ArgumentList.Add(argument);
        return Process.Start(info)!;
    }

    private static bool IsFree(int port)
    {
        try
        {
            using var probe = new TcpListener(IPAddress.Loopback, port);
            probe.Start();
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }
}
