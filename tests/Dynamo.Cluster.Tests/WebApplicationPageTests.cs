using System.Diagnostics;

namespace Dynamo.Cluster.Tests;

/// <summary>docs/learn/web-application.md, pasted by a reader: its projects, its responses and its own tests.</summary>
[Collection(Crowd.Nodes)]
public sealed class WebApplicationPageTests : IDisposable
{
    private static readonly string[] Packages =
        ["Core", "Remoting", "Protocol", "Storage", "Client", "Actors", "Testing"];
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(1);

    private readonly Cli _dynamo = new();
    private Process? _shop;

    [Fact]
    public async Task The_page_does_what_it_says()
    {
        var port = Cli.FreePorts(4);
        var up = await _dynamo.RunAsync("up", "--nodes", "3", "-d", "--engine", "memory", "--port", $"{port}");
        Assert.True(up.Status == 0, up.Errors);
        var address = $"127.0.0.1:{port + 3}";
        var page = (await File.ReadAllTextAsync(Path.Combine(TutorialTests.RootOf(), "docs/learn/web-application.md")))
            .Replace("127.0.0.1:5000", address, StringComparison.Ordinal)
            .Replace(
                "127.0.0.1:7100,127.0.0.1:7101,127.0.0.1:7102",
                $"{string.Join(',', await _dynamo.AddressesAsync())},Timeout=30s",
                StringComparison.Ordinal);
        var (commands, transcripts) = (TutorialTests.Blocks(page, "sh"), TutorialTests.Blocks(page, "console"));
        await CreateProjectsAsync(page, commands[0]);

        _shop = _dynamo.Start(
            ["-c", $"cd web/shop && exec bin/Debug/net10.0/shop --urls http://{address} >../shop.log"], "bash");
        var logged = TutorialTests.Blocks(page, "text").Single().Split('\n', StringSplitOptions.RemoveEmptyEntries);
        await Waiting.UntilAsync(() => HasLoggedAsync(logged), Limit);
        await ReplayAsync(transcripts[0]);
        await PasteAsync($"cd web && {commands[1]}");
        await Waiting.UntilAsync(async () => await PasteAsync($"curl -s {address}/health") == "Healthy", Limit);
        await ReplayAsync(transcripts[1]);
        Assert.False(_shop.HasExited);

        Assert.Contains("Passed!", await PasteAsync($"cd web && {commands[2].TrimEnd()} --no-build"));
    }

    public void Dispose()
    {
        _shop?.Kill();
        _shop?.Dispose();
        _dynamo.Dispose();
    }

    private async Task CreateProjectsAsync(string page, string commands)
    {
        // The solution is built.
        foreach (var name in Packages)
        {
            var project = Path.Combine(TutorialTests.RootOf(), $"Dynamo.{name}");
            await PasteAsync($"dotnet pack {project} -c {Programs.Configuration} --no-build -v q -o packages");
        }
        await PasteAsync($"""
            mkdir cart && cd cart
            echo "<configuration><packageSources><add key='akkadynamo' value='$PWD/../packages' /></packageSources></configuration>" > nuget.config
            {commands}
            """);
        foreach (var block in TutorialTests.Blocks(page, "csharp").Concat(TutorialTests.Blocks(page, "json")))
            await File.WriteAllTextAsync(
                Path.Combine(_dynamo.Folder, "web", block["// ".Length..block.IndexOf('\n')]), block);
        await PasteAsync("dotnet build web/shop.tests -v q -warnaserror -p:NuGetAudit=false");
    }

    private async Task<bool> HasLoggedAsync(string[] lines)
    {
        var file = Path.Combine(_dynamo.Folder, "web/shop.log");
        var log = File.Exists(file) ? await File.ReadAllTextAsync(file) : "";
        return lines.Append("Now listening").All(line => log.Contains(line, StringComparison.Ordinal));
    }

    // Each command has one line of output.
    private async Task ReplayAsync(string transcript)
    {
        foreach (var step in transcript.Split('\n', StringSplitOptions.RemoveEmptyEntries).Chunk(2))
            Assert.Equal(step[1], await PasteAsync(step[0]["$ ".Length..]));
    }

    // Packages of another build with the same version may be in the user's own folder, so the new ones go elsewhere.
    private async Task<string> PasteAsync(string lines)
    {
        var outcome = await _dynamo.PasteAsync($"""
            export NUGET_FALLBACK_PACKAGES="{TutorialTests.DefaultPackages()}" NUGET_PACKAGES="{Path.Combine(_dynamo.Folder, "nuget")}"
            {lines}
            """);
        Assert.True(outcome.Status == 0, $"{outcome.Output}{outcome.Errors}");
        return outcome.Output;
    }
}
