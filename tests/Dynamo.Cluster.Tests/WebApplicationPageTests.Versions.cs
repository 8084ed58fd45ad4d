using System.Text.RegularExpressions;

namespace Dynamo.Cluster.Tests;

// "Deploying a new version" in docs/use/aspnet.md: its diffs make version 2 of the shop.
public sealed partial class WebApplicationPageTests
{
    [Fact]
    public async Task Two_versions_serve_side_by_side_through_a_new_a_changed_and_a_dropped_index()
    {
        var page = await StartClusterAsync();
        await CreateProjectsAsync(page, TutorialTests.Blocks(page, "sh")[0]);
        var steps = await DeploymentStepsAsync();
        await BuildSecondVersionAsync(TutorialTests.Blocks(steps, "diff"));
        using var first = new ShopVersion($"127.0.0.1:{Cli.FreePorts(1)}", isSecond: false);
        using var second = new ShopVersion($"127.0.0.1:{Cli.FreePorts(1)}", isSecond: true);
        var customers = new ShopCustomers();
        await SetUpAsync("shop");
        var firstProcess = StartShop("shop", first.Address);
        await Waiting.UntilAsync(() => first.AnswersAsync("/health/ready"), Limit);

        StartShop("shop2", second.Address);
        await customers.ShopDuringAsync(Waiting.UntilAsync(() => second.AnswersAsync("/health/live"), Limit), first);
        Assert.False(await second.AnswersAsync("/health/ready"));
        await customers.ShopDuringAsync(SetUpAsync("shop2"), first);
        await customers.ShopDuringAsync(Waiting.UntilAsync(() => second.AnswersAsync("/health/ready"), Limit), first);

        // A rollback would run this job, which must succeed and leave the indexes of version 2 alone.
        await customers.ShopDuringAsync(SetUpAsync("shop"), first, second);
        Assert.True(await first.AnswersAsync("/health/ready"));

        Cli.Signal(firstProcess.Id, "TERM");
        await customers.ShopDuringAsync(firstProcess.WaitForExitAsync().WaitAsync(Limit), second);
        await customers.ShopDuringAsync(DropAsync(TutorialTests.Blocks(steps, "sh").Single()), second);
        await customers.ShopDuringAsync(SetUpAsync("shop2"), second);
        Assert.True(await second.AnswersAsync("/health/ready"));
        var indexes = (await _dynamo.RunAsync("admin", "index", "shop.users", "--timeout", "30s")).Output;
        Assert.Equal(["city-2", "name"], IndexName.Matches(indexes).Select(match => match.Value));
    }

    [GeneratedRegex(@"(?<=^index shop\.users/)\S+", RegexOptions.Multiline, Timeout.Infinite)]
    private static partial Regex IndexName { get; }

    private static async Task<string> DeploymentStepsAsync()
    {
        var page = await File.ReadAllTextAsync(Path.Combine(TutorialTests.RootOf(), "docs/use/aspnet.md"));
        var section = page.Split("\n## ")
            .Single(text => text.StartsWith("Deploying a new version", StringComparison.Ordinal));
        // The blocks are indented as parts of numbered steps.
        return section.Replace("\n   ", "\n", StringComparison.Ordinal);
    }

    private async Task BuildSecondVersionAsync(string[] diffs)
    {
        await PasteAsync("cd web && mkdir shop2 && cp shop/*.cs shop/*.csproj shop/appsettings.json shop2");
        var files = Directory.GetFiles(Path.Combine(_dynamo.Folder, "web/shop2"), "*.cs")
            .ToDictionary(path => path, File.ReadAllText);
        foreach (var diff in diffs)
        {
            var before = Without('+', diff);
            var (path, text) = Assert.Single(files, file => file.Value.Contains(before, StringComparison.Ordinal));
            files[path] = text.Replace(before, Without('-', diff), StringComparison.Ordinal);
        }
        foreach (var (path, text) in files) await File.WriteAllTextAsync(path, text);
        await PasteAsync("dotnet build web/shop2 -v q -warnaserror -p:NuGetAudit=false");

        static string Without(char sign, string diff)
        {
            var lines = diff.Split('\n', StringSplitOptions.RemoveEmptyEntries).Where(line => line[0] != sign);
            return string.Join('\n', lines.Select(line => line[1..]));
        }
    }

    private Task<string> SetUpAsync(string folder) => PasteAsync($"cd web/{folder} && bin/Debug/net11.0/shop set-up");

    private async Task DropAsync(string command)
    {
        var dropped = await _dynamo.RunAsync([.. command.Trim().Split(' ').Skip(1), "--timeout", "30s"]);
        Assert.True(dropped.Status == 0, dropped.Errors);
    }
}
