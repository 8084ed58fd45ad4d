namespace Dynamo.Cluster.Tests;

/// <summary>A `dynamo up` that was killed after it had started its nodes.</summary>
[Collection(Crowd.Nodes)]
public sealed class InterruptedUpTests : IDisposable
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(2);
    private readonly Cli _dynamo = new();
    private readonly string[] _up = ["up", "--detach", "--nodes", "1", "--port", $"{Cli.FreePorts(2)}", "--set", "dynamo.memory=256MiB"];

    public void Dispose() => _dynamo.Dispose();

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task The_next_one_creates_the_cluster(bool repeatsOptions)
    {
        await KillOnceStartedAsync(_up, site: "");

        await DoneAsync(repeatsOptions ? _up : ["up", "--detach"]);

        await DoneAsync("put", "k", "v", "--timeout", "30s");
        Assert.Equal(2, (await _dynamo.RunAsync("up", "--detach")).Status);
    }

    [Fact]
    public async Task The_next_one_links_the_data_centres()
    {
        string[] up = [.. _up, "--datacenters", "2"];
        await KillOnceStartedAsync(up, site: "west");

        await DoneAsync(up);

        await DoneAsync("put", "k", "v", "--wait-for", "all", "--dir", ".dynamo/west", "--timeout", "30s");
    }

    private async Task KillOnceStartedAsync(string[] up, string site)
    {
        using var first = _dynamo.Start(up);
        try
        {
            await Waiting.UntilAsync(() => Task.FromResult(_dynamo.Processes(site).Count > 0), Limit);
        }
        finally
        {
            first.Kill();
        }
        await first.WaitForExitAsync();
    }

    private async Task DoneAsync(params string[] arguments)
    {
        var outcome = await _dynamo.RunAsync(arguments);
        Assert.True(outcome.Status == 0, $"{string.Join(' ', arguments)}: {outcome}");
    }
}
