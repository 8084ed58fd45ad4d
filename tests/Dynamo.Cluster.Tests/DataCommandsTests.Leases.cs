namespace Dynamo.Cluster.Tests;

/// <summary>The scripts of samples/leases.md, on the shared cluster.</summary>
public sealed partial class DataCommandsTests
{
    [Theory]
    [InlineData("## In the shell")]
    [InlineData("## Over HTTP")]
    public async Task A_lease_is_taken_renewed_lost_and_released_as_the_manual_says(string heading)
    {
        var page = (await File.ReadAllTextAsync($"{TutorialTests.RootOf()}/samples/leases.md"))
            .Replace("http://127.0.0.1:8100", await nodes.Cli.HttpAsync(), StringComparison.Ordinal);

        var ran = await nodes.Cli.PasteAsync($$"""
            export no_proxy='*'
            dynamo() { '{{nodes.Cli.Program}}' "$@" --timeout 30s; }
            { {{TutorialTests.Blocks(page, "sh")[0]}} } >&2
            {{TutorialTests.Blocks(page.Split(heading)[1], "sh")[0]}}
            {{(heading == "## In the shell" ? "! renew worker-9 '{}' && ! renew worker-9 ' '" : "")}}
            """);

        Assert.True(ran.Status == 0, ran.Errors);
        Assert.Equal(TutorialTests.Blocks(page, "text")[^1], ran.Output);
        Assert.Equal(1, (await nodes.Cli.RunAsync("get", "report-job", "--bucket", "leases")).Status);
    }
}
