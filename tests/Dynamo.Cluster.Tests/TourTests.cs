using System.Diagnostics;
using System.Text;
using System.Text.RegularExpressions;

namespace Dynamo.Cluster.Tests;

/// <summary>The tour of the Dynamo paper, typed into one shell on other ports. Each effect must show, also on the page.</summary>
[Collection(Crowd.Clusters)]
public sealed partial class TourTests : IDisposable
{
    private const int Nodes = 6;
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(2);
    private readonly Cli _dynamo = new();
    private readonly int _port = Cli.FreePorts(Nodes);
    private readonly Process _shell;
    private readonly Queue<(string Command, string Shown)> _steps;

    public TourTests()
    {
        var root = TutorialTests.RootOf();
        var hocon = Directory.CreateDirectory(Path.Combine(_dynamo.Folder, "hocon")).FullName;
        foreach (var file in Directory.GetFiles(Path.Combine(root, "hocon"), "cluster*.conf"))
            File.WriteAllText(Path.Combine(hocon, Path.GetFileName(file)), OnOwnPorts(File.ReadAllText(file)));
        var page = OnOwnPorts(File.ReadAllText(Path.Combine(root, "docs", "learn", "dynamo.md")));
        _steps = new(
            from block in TutorialTests.Blocks(page, "console")
            from step in ("\n" + block).Split("\n$ ").Skip(1)
            let parts = step.Split('\n', 2)
            select (parts[0], parts.ElementAtOrDefault(1) ?? ""));
        _shell = _dynamo.Start([], "bash", readsInput: true);
    }

    [Fact]
    public async Task The_tour_shows_each_technique()
    {
        await TypeAsync($"exec 2>&1; export PATH='{Programs.Folder}':'{Programs.Folder}/host':$PATH");
        await StartFiveHostsAsync();
        await ShowConsistentHashingAsync();
        await ShowVectorClocksAsync();
        await ShowHintedHandoffAsync();
        await RepeatStartAsync();
        await OpenLivePagesAsync();
        await ShowGossipAsync();
        await ShowMerkleTreesAsync();
        await OnceAsync("kill");
        Assert.False(Directory.Exists(Path.Combine(_dynamo.Folder, "data")));
        await OnceAsync("unset");
        Assert.Empty(_steps);
    }

    public void Dispose()
    {
        _shell.Kill(entireProcessTree: true);
        _shell.WaitForExit();
        _shell.Dispose();
        _dynamo.Dispose();
    }

    private async Task StartFiveHostsAsync()
    {
        foreach (var command in (string[])["mkdir", "start()", "for", "export"]) await OnceAsync(command);
        await UntilAsync("dynamo admin init", "cluster");
        await UntilAsync("dynamo admin status", @"epoch 1, .*(up +│ by all +│ +15[34] │.*){5}");
    }

    private async Task ShowConsistentHashingAsync()
    {
        await OnceAsync("dynamo put cart:1", "stored: .* 2 needed");
        await UntilAsync("dynamo explain cart:1", $"partition 217.*{Holds("n3")}.*{Holds("n4")}.*{Holds("n5")}");
        await OnceAsync("seq", "1000 imported");
        await OnceAsync("start 6");
        const string Met = "dynamo admin status n6 | grep -q 'joining.*by all'";
        await Waiting.UntilAsync(async () => (await TypeAsync(Met)).Status == 0, Limit);
        await OnceAsync("dynamo admin join", "n6 joins");
        await OnceAsync("dynamo admin plan", @"(128 │ 16\.7 % │ +0 │.*){5}n6 +│ join +│ +0 │ +128 │ 16\.7 % │ +128 │");
        await OnceAsync("dynamo admin commit", "epoch 2, 128 replicas moved");
    }

    private async Task ShowVectorClocksAsync()
    {
        await OnceAsync("dynamo put cart:2 apple --if-absent", "stored");
        await OnceAsync("dynamo admin drain n6", "n6 is drained");
        await OnceAsync("dynamo put cart:2 pear --blind", "stored");
        await OnceAsync("dynamo admin drain n6 --off", "n6 coordinates");
        const string Entry = @"[0-9a-f]{16}\.\d+:1";
        const string TwoSiblingsAndEntries = $@"│ primary │ up +│ +2 │[^\n]*\{{{Entry} {Entry}\}}";
        await UntilAsync("dynamo explain cart:2", $"({TwoSiblingsAndEntries}.*){{3}}All replicas are equal");
        await OnceAsync("dynamo get cart:2", "^2 siblings.*\n(apple\npear|pear\napple)$");
        await OnceAsync("dynamo put cart:2", "stored");
        await OnceAsync("dynamo get cart:2", "^apple, pear$");
    }

    private async Task ShowHintedHandoffAsync()
    {
        await OnceAsync("kill -9");
        // The reader waits five seconds.
        foreach (var killed in (string[])["n4", "n6"])
        {
            var unaware = $"grep -L '{killed} is believed down' data/n[1235].log | wc -l";
            await Waiting.UntilAsync(async () => (await TypeAsync(unaware)).Output.EndsWith('0'), Limit);
        }
        await OnceAsync("dynamo put cart:3", @"stored: [^\n]*n[235] \(for n[46]\)[^\n]* 2 needed");
        await UntilAsync("dynamo admin hints", @"(│ n[235] +│ n[46] +│ +1 │.*){2}2 hints in total", status: 3);
        await OnceAsync("start 4; start 6");
        await UntilAsync("dynamo admin hints", "^0 hints in total$");
        // Once one of the two has its hint, anti-entropy may bring the value to the other first.
        await UntilAsync("dynamo explain cart:3", $"^(?=.*ago, hint).*{Holds("n4")}.*{Holds("n6")}.*{Holds("n1")}");
    }

    private async Task RepeatStartAsync()
    {
        var (_, before) = await TypeAsync("echo ${pid[4]}");
        var (_, after) = await TypeAsync("start 4; echo ${pid[4]}");
        Assert.Equal(before, after);
    }

    private async Task OpenLivePagesAsync()
    {
        using var http = new HttpClient();
        for (var node = 0; node < Nodes; node++)
        {
            var page = await http.GetStringAsync($"http://127.0.0.1:{_port + Cli.HttpPorts + node}/");
            Assert.Contains("<title>AkkaDynamo</title>", page, StringComparison.Ordinal);
        }
    }

    private async Task ShowGossipAsync()
    {
        await UntilAsync("dynamo admin status n6", "epoch 2, .* 6 members.*│ n6 [^\n]*│ up ");
        await OnceAsync("grep", string.Join(".*", "1235".Select(n => $"n{n}.log:[^\n]*n4 is believed down")));
    }

    private async Task ShowMerkleTreesAsync()
    {
        await OnceAsync("dynamo put cart:4", @"stored: n\d took it, 1 needed");
        await UntilAsync("grep", "(1 of 1 compared keys differed[^\n]*48 hashes compared, 4 bytes of values moved.*){2}");
        await UntilAsync("dynamo explain cart:4", $"({Holds(@"n\d")}[^\n]*ago, anti-entropy.*){{2}}All replicas are equal");
    }

    // A row of 'dynamo explain'.
    private static string Holds(string node) => $"│ {node} +│ primary │ up +│ +1 │";

    private async Task OnceAsync(string start, string effect = "")
    {
        var (status, output) = await TypeAsync(NextCommand(start, effect));
        Assert.True(status == 0 && Shows(output, effect), $"{start}: status {status}, and no {effect} in\n{output}");
    }

    /// <summary>Repeats a command that changes nothing, where the reader would wait.</summary>
    private async Task UntilAsync(string start, string effect, int status = 0)
    {
        var command = NextCommand(start, effect);
        await Waiting.UntilAsync(
            async () => await TypeAsync(command) is var (ended, output) && ended == status && Shows(output, effect),
            Limit, $"{command}: {effect}");
    }

    private string NextCommand(string start, string effect)
    {
        var (command, shown) = _steps.Dequeue();
        Assert.StartsWith(start, command, StringComparison.Ordinal);
        Assert.True(Shows(shown.TrimEnd(), effect), $"the page does not show {effect} for {command}");
        // This test is not about time.
        return command.Contains("dynamo ", StringComparison.Ordinal) ? $"{command} --timeout 30s" : command;
    }

    private static bool Shows(string output, string effect) => Regex.IsMatch(output, effect, RegexOptions.Singleline);

    private async Task<(int Status, string Output)> TypeAsync(string command)
    {
        const string End = "exit status ";
        using var limit = new CancellationTokenSource(Limit);
        await _shell.StandardInput.WriteLineAsync($"{command}\necho \"{End}$?\"");
        var output = new StringBuilder();
        while (await _shell.StandardOutput.ReadLineAsync(limit.Token) is { } line)
        {
            if (line.StartsWith(End, StringComparison.Ordinal))
                return (int.Parse(line[End.Length..]), output.ToString().TrimEnd());
            output.Append(line).Append('\n');
        }
        throw new InvalidOperationException($"the shell has ended in {command}: {output}");
    }

    // The ports from 8100 keep their distance to those from 7100.
    private string OnOwnPorts(string text) =>
        Port().Replace(text, port => $"{_port + int.Parse(port.Value) - 7100}");

    [GeneratedRegex(@"(?<=127\.0\.0\.1:|port = )[78]10\d")]
    private static partial Regex Port();
}
