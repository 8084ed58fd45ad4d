using System.Diagnostics;
using System.Text;
using System.Threading.Channels;
using Dynamo.Client;
using Dynamo.Client.Admin;
using Dynamo.Core.Membership;

namespace Dynamo.Cluster.Tests;

/// <summary>One node in a process of the built dynamo-host, with a folder of its own; it ends with the test.</summary>
public sealed class HostProcess : IDisposable
{
    public const string StandardOutput = "/proc/self/fd/1";
    private const string ErrorPrefix = "dynamo-host: ";
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(1);
    private readonly string _folder = Directory.CreateTempSubdirectory("dynamo-host-test-").FullName;
    private Process? _process;
    private string _early = "";
    private Channel<string> _lines = Channel.CreateUnbounded<string>();
    private Task<string> _output = Task.FromResult("");
    private Task<string> _errors = Task.FromResult("");
    private volatile Task _reading = Task.CompletedTask;
    private string[] _logOption = [];

    public string Address { get; } = $"127.0.0.1:{Cli.FreePorts(1)}";

    /// <summary>Variables for the process that is started next.</summary>
    public IReadOnlyDictionary<string, string> Variables { get; set; } = new Dictionary<string, string>();

    /// <summary>The dynamo-host that is started next.</summary>
    public string Program { get; set; } = Programs.Host;

    /// <summary>Gets each line of the standard output, over all starts.</summary>
    public Action<string>? OnLine { get; set; }

    /// <summary>False: of a started node's output, only the errors stay in memory.</summary>
    public bool KeepsOutput { get; set; } = true;

    public string DataDir => At("data");

    public string Store => Path.Combine(DataDir, "store.db");

    public string At(string name) => Path.Combine(_folder, name);

    /// <summary>The process that was started last.</summary>
    public Process Process => _process!;

    /// <summary>Of the process that was started last. 0: there is none, or it was killed.</summary>
    public int ProcessId { get; private set; }

    /// <summary>Starts the node and waits until it reports that it is up.</summary>
    public async Task StartAsync(string hocon = "")
    {
        var failure = await TryStartAsync(hocon);
        Assert.True(failure is null, failure);
    }

    /// <summary>Like <see cref="StartAsync"/>, but returns what a node says that ends before it is up.</summary>
    public async Task<string?> TryStartAsync(string hocon = "")
    {
        _process = Start(hocon);
        ProcessId = _process.Id;
        _lines = Channel.CreateUnbounded<string>();
        using var limit = new CancellationTokenSource(Limit);
        // Log lines of its actor system come first.
        string? said;
        _early = "";
        do
        {
            said = await _process.StandardOutput.ReadLineAsync(limit.Token);
            _early += said + Environment.NewLine;
            if (said is not null) OnLine?.Invoke(said);
        }
        while (said?.Contains(" is up at ", StringComparison.Ordinal) == false);
        if (said is null) return await _process.StandardError.ReadToEndAsync(limit.Token) + LoggedErrors(_early);
        _output = CollectAsync(_process.StandardOutput, _lines.Writer);
        _errors = _process.StandardError.ReadToEndAsync(CancellationToken.None);
        return null;
    }

    /// <summary>Creates the cluster that the started node waits for.</summary>
    public async Task InitAsync()
    {
        await using var admin = DynamoAdmin.Open();
        await admin.InitAsync(NodeAddress.Parse(Address), Limit);
    }

    /// <summary>Waits until the started node has printed a line with this text.</summary>
    public async Task AwaitLineAsync(string text)
    {
        if (_early.Contains(text, StringComparison.Ordinal)) return;
        using var limit = new CancellationTokenSource(Limit);
        while (await _lines.Reader.WaitToReadAsync(limit.Token))
            while (_lines.Reader.TryRead(out var line))
                if (line.Contains(text, StringComparison.Ordinal)) return;
        Assert.Fail($"no line with '{text}': {await EndAsync()}");
    }

    /// <summary>Gives the node a --log, which is a symbolic link. A running node follows it after SIGHUP.</summary>
    public void LinkLogTo(string target)
    {
        var link = At("node.log");
        File.Delete(link);
        File.CreateSymbolicLink(link, target);
        _logOption = ["--log", link];
    }

    /// <summary>Stops reading the standard output after the next line.</summary>
    /// <returns>What resumes it.</returns>
    public Action PauseOutput()
    {
        var resumed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _reading = resumed.Task;
        return resumed.SetResult;
    }

    /// <summary>Kills a started node; returns its output.</summary>
    public Task<Outcome> KilledAsync()
    {
        _process!.Kill();
        return EndAsync();
    }

    /// <summary>Waits for a started node to end by itself; returns its output.</summary>
    public async Task<Outcome> EndAsync()
    {
        using var limit = new CancellationTokenSource(Limit);
        await _process!.WaitForExitAsync(limit.Token);
        var output = _early + await _output;
        return new Outcome(_process.ExitCode, output, await _errors + LoggedErrors(output));
    }

    /// <summary>Starts a node that is expected to end by itself.</summary>
    public async Task<Outcome> RunAsync(string hocon = "")
    {
        using var process = Start(hocon);
        using var limit = new CancellationTokenSource(Limit);
        try
        {
            var (output, errors) = (process.StandardOutput.ReadToEndAsync(limit.Token), process.StandardError.ReadToEndAsync(limit.Token));
            await process.WaitForExitAsync(limit.Token);
            return new Outcome(process.ExitCode, await output, await errors);
        }
        finally
        {
            if (!process.HasExited) process.Kill();
        }
    }

    public Task<DynamoClient> ConnectAsync() => Cli.ConnectAsync(Address);

    /// <summary>Limits the size of the files that it writes, as on a full disk; null: no limit.</summary>
    public void LimitFiles(long? bytes) => LimitFiles(_process!.Id, bytes);

    public static void LimitFiles(int process, long? bytes)
    {
        using var prlimit = Process.Start("prlimit", ["--pid", $"{process}", $"--fsize={bytes?.ToString() ?? "unlimited"}:unlimited"]);
        prlimit.WaitForExit();
        Assert.Equal(0, prlimit.ExitCode);
    }

    public void Kill()
    {
        if (!_process!.HasExited) _process.Kill();
        _process.WaitForExit();
        _process.Dispose();
        _process = null;
        ProcessId = 0;
    }

    public void Dispose()
    {
        if (_process is not null) Kill();
        Directory.Delete(_folder, recursive: true);
    }

    // With --log, the errors are among the other lines.
    private string LoggedErrors(string output) => _logOption.Length == 0 ? ""
        : string.Join('\n', output.Split('\n').Where(line => line.StartsWith(ErrorPrefix, StringComparison.Ordinal)));

    private async Task<string> CollectAsync(StreamReader from, ChannelWriter<string> lines)
    {
        var all = new StringBuilder();
        while (await from.ReadLineAsync() is { } line)
        {
            await _reading;
            if (line.Length == 0) continue;
            if (KeepsOutput || line.StartsWith(ErrorPrefix, StringComparison.Ordinal))
            {
                all.AppendLine(line);
                lines.TryWrite(line);
            }
            OnLine?.Invoke(line);
        }
        lines.Complete();
        return all.ToString();
    }

    private Process Start(string hocon)
    {
        File.WriteAllText(At("node.conf"), $$"""
            dynamo.bucket { n = 1, r = 1, w = 1 }
            dynamo { node.name = n1, storage.data-dir = "{{DataDir.Replace('\\', '/')}}" }
            akka.remote.dot-netty.tcp { hostname = "127.0.0.1", port = {{Address[(Address.LastIndexOf(':') + 1)..]}} }
            {{hocon}}
            """);
        // A write beyond the file size limit must fail, not kill the process.
        string[] command = OperatingSystem.IsWindows() ? [Program] : ["sh", "-c", "trap '' XFSZ; exec \"$0\" \"$@\"", Program];
        var info = new ProcessStartInfo(command[0], [.. command[1..], "--config", At("node.conf"), .. _logOption])
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            UseShellExecute = false,
        };
        foreach (var (name, value) in Variables) info.Environment[name] = value;
        return Process.Start(info)!;
    }
}
