using System.Runtime.CompilerServices;
using System.Text.RegularExpressions;

namespace Dynamo.Cluster.Tests;

/// <summary>The tutorial and the pages that build on it, pasted by a reader: their packages, programs and output.</summary>
[Collection(Crowd.Nodes)]
public sealed partial class TutorialTests : IDisposable
{
    private readonly Cli _dynamo = new();

    [Fact]
    public async Task The_tutorial_does_what_it_says()
    {
        var root = RootOf();
        var port = Cli.FreePorts(3);
        var page = await PageAsync("learn/tutorial.md");
        var commands = Blocks(page, "sh");
        var (programs, shown) = (Blocks(page, "csharp"), Blocks(page, ""));
        var readme = await PageAsync("../README.md");

        // The solution is built. Packages of another build with the same version may be in the user's own folder, so the new ones go elsewhere.
        var packages = Path.Combine(_dynamo.Folder, "nuget");
        await PasteAsync($"""
            export NUGET_FALLBACK_PACKAGES="{DefaultPackages()}" NUGET_PACKAGES="{packages}"
            mkdir clone && cd clone
            {Replaced(commands[0], "dotnet pack AkkaDynamo.sln -c Release", $"dotnet pack {root}/AkkaDynamo.sln -c {Programs.Configuration} --no-build -v q")}
            {Replaced(Replaced(commands[1], "mkdir ../cart && cd ../cart", "cd .."), "--detach", $"--detach --port {port}")}
            {commands[2]}
            """);
        foreach (var transcript in shown[..3]) await ReplayAsync(transcript);
        Assert.Equal("apple\n", await RunAsync(Blocks(readme, "csharp").Single()));
        Assert.Equal(Expected(shown[3]), await RunAsync(programs[0]));
        Assert.Equal(Expected(shown[4]), await RunAsync(programs[1]));
        await ReplayAsync(Blocks(readme, "").Single());
        Assert.Equal(Expected(shown[5]), await PasteAsync("dotnet run --no-build"));
        await PasteAsync("clone/artifacts/tools/dynamo up --detach");

        foreach (var sequel in await Task.WhenAll(
            PageAsync("learn/data-modelling.md"), PageAsync("learn/time-series.md"),
            PageAsync("use/indexes.md", start: "## Indexes by a C# function"), PageAsync("use/leases.md")))
        {
            await FollowAsync(sequel);
        }
        await ReplayAsync(Blocks(await PageAsync("use/totals.md"), "console").Single());
        await FollowAsync(await PageAsync("use/totals.md", start: "## C#"));

        async Task FollowAsync(string sequel)
        {
            await File.WriteAllTextAsync(Path.Combine(_dynamo.Folder, "Program.cs"), string.Concat(Blocks(sequel, "csharp")));
            await PasteAsync($"""
                export PATH="$PWD/clone/artifacts/tools:$PATH"
                {Blocks(sequel, "sh")[0].Replace("\n", " --timeout 30s\n", StringComparison.Ordinal)}
                dotnet build --no-restore -v q -warnaserror
                """);
            Assert.Equal(string.Concat(Blocks(sequel, "text")), await PasteAsync("dotnet run --no-build"));
        }

        async Task<string> PageAsync(string name, string start = "")
        {
            var text = await File.ReadAllTextAsync(Path.Combine(root, "docs", name));
            text = text[text.IndexOf(start, StringComparison.Ordinal)..];
            text = Port().Replace(text, m => $"127.0.0.1:{port + int.Parse(m.Groups[1].Value)}");
            // On a machine that runs other tests, compiling the client can outlast its default timeout.
            return Replaced(text, $":{port + 2}\")", $":{port + 2},Timeout=30s\")");
        }
    }

    public void Dispose() => _dynamo.Dispose();

    private async Task<string> RunAsync(string program)
    {
        await File.WriteAllTextAsync(Path.Combine(_dynamo.Folder, "Program.cs"), program);
        await PasteAsync("dotnet build --no-restore -v q -warnaserror");
        return await PasteAsync("dotnet run --no-build");
    }

    // Which nodes take a put, and the order of siblings, depend on the cluster.
    private async Task ReplayAsync(string transcript)
    {
        foreach (var step in transcript.Split("$ ", StringSplitOptions.RemoveEmptyEntries).Select(step => step.Split('\n', 2)))
        {
            if (step[0] == "kill -9 PROCESS") Cli.Kill(_dynamo.Processes()[0]);
            if (!step[0].StartsWith("dynamo ", StringComparison.Ordinal)) continue;
            Assert.Equal(LinesOf(step[1]), LinesOf(await PasteAsync($"clone/artifacts/tools/{step[0]} --timeout 30s")));
        }

        static string[] LinesOf(string output) => [.. Receipt().Replace(output, "stored").Split('\n').Order(StringComparer.Ordinal)];
    }

    private async Task<string> PasteAsync(string lines)
    {
        var outcome = await _dynamo.PasteAsync(lines);
        Assert.True(outcome.Status == 0, $"{outcome.Output}{outcome.Errors}");
        return outcome.Output;
    }

    private static string Replaced(string text, string old, string by)
    {
        Assert.Contains(old, text, StringComparison.Ordinal);
        return text.Replace(old, by, StringComparison.Ordinal);
    }

    // The output of the last command of a transcript.
    private static string Expected(string transcript) => transcript[(transcript.IndexOf("dotnet run\n", StringComparison.Ordinal) + "dotnet run\n".Length)..];

    internal static string[] Blocks(string page, string language) =>
        [.. Block().Matches(page).Where(m => m.Groups[1].Value == language).Select(m => m.Groups[2].Value)];

    internal static string DefaultPackages() =>
        Environment.GetEnvironmentVariable("NUGET_PACKAGES") ?? Path.Combine(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile), ".nuget", "packages");

    internal static string RootOf([CallerFilePath] string here = "") =>
        Path.GetFullPath(Path.Combine(Path.GetDirectoryName(here)!, "..", ".."));

    [GeneratedRegex(@"^```(\w*)\n(.*?)^```$", RegexOptions.Multiline | RegexOptions.Singleline)]
    private static partial Regex Block();

    [GeneratedRegex("stored: .* took it")]
    private static partial Regex Receipt();

    [GeneratedRegex(@"127\.0\.0\.1:710(\d)")]
    private static partial Regex Port();
}
