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
        var (program, shown) = (Blocks(page, "csharp").Single(), Blocks(page, ""));

        // The solution is built. Packages of another build with the same version may be in the user's own folder, so the new ones go elsewhere.
        var packages = Path.Combine(_dynamo.Folder, "nuget");
        await PasteAsync($"""
            export NUGET_FALLBACK_PACKAGES="{DefaultPackages()}" NUGET_PACKAGES="{packages}"
            mkdir clone && cd clone
            {Replaced(commands[0], "dotnet pack AkkaDynamo.sln -c Release", $"dotnet pack {root}/AkkaDynamo.sln -c {Programs.Configuration} --no-build -v q")}
            {Replaced(Replaced(commands[1], "mkdir ../cart && cd ../cart", "cd .."), "--detach", $"--detach --port {port}")}
            {commands[2]}
            cat > Program.cs <<'END'
            {program}
            END
            dotnet build -v q
            """);
        Assert.Equal(Expected(shown[0]), await PasteAsync("dotnet run --no-build"));
        Cli.Kill(_dynamo.Processes()[0]);
        Assert.Equal(Expected(shown[1]), await PasteAsync("dotnet run --no-build"));
        await PasteAsync("clone/artifacts/tools/dynamo up --detach");

        foreach (var sequel in await Task.WhenAll(
            PageAsync("learn/data-modelling.md"), PageAsync("use/function-indexes.md"), PageAsync("use/leases.md")))
        {
            await File.WriteAllTextAsync(Path.Combine(_dynamo.Folder, "Program.cs"), string.Concat(Blocks(sequel, "csharp")));
            await PasteAsync($"""
                export PATH="$PWD/clone/artifacts/tools:$PATH"
                {Blocks(sequel, "sh")[0].Replace("\n", " --timeout 30s\n", StringComparison.Ordinal)}
                dotnet build --no-restore -v q -warnaserror
                """);
            Assert.Equal(string.Concat(Blocks(sequel, "text")), await PasteAsync("dotnet run --no-build"));
        }

        async Task<string> PageAsync(string name)
        {
            var text = await File.ReadAllTextAsync(Path.Combine(root, "docs", name));
            // The rest of that page is for other languages.
            text = text.Split("\n## By hand\n")[0];
            text = Port().Replace(text, m => $"127.0.0.1:{port + int.Parse(m.Groups[1].Value)}");
            // On a machine that runs other tests, compiling the client can outlast its default timeout.
            return Replaced(text, $":{port + 2}\")", $":{port + 2},Timeout=30s\")");
        }
    }

    public void Dispose() => _dynamo.Dispose();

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

    [GeneratedRegex(@"127\.0\.0\.1:710(\d)")]
    private static partial Regex Port();
}
