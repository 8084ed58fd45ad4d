using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using Dynamo.Client;
using Dynamo.Tests.Support;

namespace Dynamo.Cluster.Tests;

/// <summary>Ctrl-C ends a command and the script around it. Bash goes on unless the command dies of the signal.</summary>
[Collection(Crowd.Nodes)]
public sealed class InterruptTests : IDisposable
{
    private const string NextLine = "the script went on";

    // Below the 30 s after which the signal ends a command that ignores its cancellation.
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(25);
    private readonly Cli _dynamo = new();
    private readonly List<Process> _scripts = [];

    public static TheoryData<string> Lines => [.. CommandTable.Rows.Select(row => row.Line).Distinct()];

    public void Dispose()
    {
        foreach (var script in _scripts)
        {
            script.Kill(entireProcessTree: true);
            script.Dispose();
        }
        _dynamo.Dispose();
    }

    [Theory]
    [MemberData(nameof(Lines))]
    public async Task A_command_that_waits_for_its_contact_dies_of_the_signal(string line)
    {
        using var silent = new TcpListener(IPAddress.Loopback, 0);
        silent.Start();
        var contact = $"{silent.LocalEndpoint}";
        await File.WriteAllTextAsync(Path.Combine(_dynamo.Folder, "rows.csv"), "id,name\nimported,Ada\n");
        var words = line.Split(' ').Select(word => word switch
        {
            "{context}" => $"{DynamoContext.None}",
            "{backups}" => Versions.At("dab1e58a", "deltas"),
            ['{', ..] => contact,
            _ => word,
        });

        var script = StartScript([.. words, "--contact", contact, "--timeout", "5m"]);
        using var connection = await silent.AcceptTcpClientAsync().WaitAsync(Limit);

        await InterruptAsync(script);
    }

    [Fact]
    public async Task A_cluster_in_the_foreground_is_stopped_before_the_command_dies()
    {
        var script = StartScript("up", "--nodes", "1", "--port", $"{Cli.FreePorts(1)}");
        await ReadUntilAsync(script, "Ctrl-C stops the cluster");
        var node = Assert.Single(_dynamo.Processes());

        await InterruptAsync(script);

        Assert.False(Directory.Exists($"/proc/{node}"));
    }

    [Fact]
    public async Task Commands_that_have_begun_their_work_die_of_the_signal()
    {
        Assert.Equal(0, (await _dynamo.RunAsync("up", "--detach", "--nodes", "1", "--port", $"{Cli.FreePorts(1)}")).Status);
        var setUp = await _dynamo.RunOnAsync(["admin bucket default --feed 1h", "put cart apple"], "shell", "--timeout", "1m");
        Assert.True(setUp.Status == 0, setUp.Errors);

        Assert.Contains("interrupted", await RunAsync("cart", "watch", "--until-caught-up", "--exec", "cat; exec sleep 600"));
        await RunAsync("cart", "watch");
        await RunAsync("n1", "admin", "status", "--watch");

        async Task<string> RunAsync(string firstOutput, params string[] words)
        {
            var script = StartScript(words);
            await ReadUntilAsync(script, firstOutput);
            return await InterruptAsync(script);
        }
    }

    [Fact]
    [Trait("Level", "Gate")]
    public async Task A_shell_that_waits_for_its_next_line_dies_of_the_signal()
    {
        var script = StartScript("shell");
        await script.StandardInput.WriteLineAsync("help use");
        await ReadUntilAsync(script, "sets the bucket");

        await InterruptAsync(script);
    }

    private static async Task ReadUntilAsync(Process script, string text)
    {
        using var limit = new CancellationTokenSource(TimeSpan.FromMinutes(2));
        while (await script.StandardOutput.ReadLineAsync(limit.Token) is { } line)
            if (line.Contains(text, StringComparison.Ordinal)) return;
        Assert.Fail($"the command has ended without '{text}': {await script.StandardError.ReadToEndAsync(limit.Token)}");
    }

    /// <summary>Signals the script's process group, as a terminal does.</summary>
    /// <returns>The command's standard error.</returns>
    private static async Task<string> InterruptAsync(Process script)
    {
        Cli.Signal(-script.Id, "INT");
        Assert.DoesNotContain(NextLine, await script.StandardOutput.ReadToEndAsync().WaitAsync(Limit), StringComparison.Ordinal);
        await script.WaitForExitAsync();
        Assert.Equal(130, script.ExitCode);
        return await script.StandardError.ReadToEndAsync();
    }

    // A test that runs as a background job would pass an ignored SIGINT on.
    private Process StartScript(params string[] words)
    {
        string[] bash = ["bash", "-c", $"\"$0\" \"$@\"; echo {NextLine}", _dynamo.Program, .. words];
        var script = _dynamo.Start(["--default-signal=INT", "setsid", .. bash], program: "env", readsInput: true);
        _scripts.Add(script);
        return script;
    }
}
