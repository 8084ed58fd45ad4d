using System.Diagnostics;

namespace Dynamo.Cluster.Tests;

/// <summary>docs/learn/web-application.md, pasted by a reader: its projects, its responses and its own tests.</summary>
[Collection(Crowd.Nodes)]
public sealed partial class WebApplicationPageTests : IDisposable
{
    private static readonly string[] Packages =
        ["Core", "Remoting", "Protocol", "Storage", "Client", "Actors", "Testing"];
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(1);

    private readonly Cli _dynamo = new();
    private readonly List<Process> _shops = [];

    [Fact]
    public async Task The_page_does_what_it_says()
    {
        var address = $"127.0.0.1:{Cli.FreePorts(1)}";
        var page = (await StartClusterAsync()).Replace("127.0.0.1:5000", address, StringComparison.Ordinal);
        var (commands, transcripts) = (TutorialTests.Blocks(page, "sh"), TutorialTests.Blocks(page, "console"));
        await CreateProjectsAsync(page, commands[0]);

        var shop = StartShop("shop", address);
        var logged = TutorialTests.Blocks(page, "text").Single().Split('\n', StringSplitOptions.RemoveEmptyEntries);
        await Waiting.UntilAsync(() => HasLoggedAsync(logged), Limit);
        await ReplayAsync(transcripts[0]);
        await PasteAsync($"cd web && {commands[1]}");
        await Waiting.UntilAsync(async () => await PasteAsync($"curl -s {address}/health/ready") == "Healthy", Limit);
        await ReplayAsync(transcripts[1]);
        Assert.Equal(0, (await _dynamo.RunAsync("down")).Status);
        Assert.Equal("503", await PasteAsync($"curl -s -o /dev/null -w '%{{http_code}}' {address}/health/ready"));
        Assert.Equal("Healthy", await PasteAsync($"curl -s {address}/health/live"));
        Assert.False(shop.HasExited);

        Assert.Contains("Passed!", await PasteAsync($"cd web && {commands[2].TrimEnd()} --no-build"));
    }

    public void Dispose()
    {
        foreach (var shop in _shops)
        {
            shop.Kill();
            shop.Dispose();
        }
        _dynamo.Dispose();
    }

    /// <returns>The page, with the addresses of the nodes.</returns>
    private async Task<string> StartClusterAsync()
    {
        var up = await _dynamo.RunAsync("up", "--nodes", "3", "-d", "--engine", "memory", "--port", $"{Cli.FreePorts(3)}");
        Assert.True(up.Status == 0, up.Errors);
        var page = await File.ReadAllTextAsync(Path.Combine(TutorialTests.RootOf(), "docs/learn/web-application.md"));
        return page.Replace(
            "127.0.0.1:7100,127.0.0.1:7101,127.0.0.1:7102",
            $"{string.Join(',', await _dynamo.AddressesAsync())},Timeout=30s",
            StringComparison.Ordinal);
    }

    private Process StartShop(string folder, string address)
    {
        var command = $"cd web/{folder} && exec bin/Debug/net11.0/shop --urls http://{address} >../{folder}.log";
        _shops.Add(_dynamo.Start(["-c", command], "bash"));
        return _shops[^1];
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
