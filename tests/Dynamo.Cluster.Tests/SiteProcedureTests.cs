using Dynamo.Cluster.Tests.Faults;

namespace Dynamo.Cluster.Tests;

/// <summary>The procedures of docs/operate/datacenters.md, with two sites of two nodes.</summary>
[Collection(Crowd.Clusters)]
public sealed class SiteProcedureTests : IAsyncLifetime, IDisposable
{
    private const string Settings = """
        dynamo { bucket { n = 2, r = 2, w = 2 }, ring.partitions = 16, cluster.secret = "the first secret of both sites" }
        """;

    private readonly Manual _manual = new("datacenters.md");
    private readonly WiredCluster _east = new(2, $"{Settings}\ndynamo.cluster.name = east", Machine.Plain);
    private readonly WiredCluster _west = new(2, $"{Settings}\ndynamo.cluster.name = west", Machine.Plain);

    private WiredNode East => _east.Nodes[0];

    private WiredNode West => _west.Nodes[0];

    public async Task InitializeAsync()
    {
        _manual.Names["east1:7100"] = $"{East.Address}";
        _manual.Names["west1:7100"] = $"{West.Address}";
        await Task.WhenAll(_east.StartAsync(), _west.StartAsync());
        await _manual.DoneAsync(East, "dynamo put early apple");
        await FollowAsync(_manual.StepsOf("Setup"));
    }

    public Task DisposeAsync() => Task.CompletedTask;

    // Unlike DisposeAsync, this also runs after a start that has failed.
    public void Dispose()
    {
        _manual.Dispose();
        _east.Dispose();
        _west.Dispose();
    }

    [Fact]
    public async Task A_lost_site_is_given_up_and_filled_again()
    {
        var steps = _manual.StepsOf("Losing a data centre");
        foreach (var node in _east.Nodes) node.Kill();
        foreach (var node in _east.Nodes) node.LoseDisk();
        await _manual.UntilStatusHasAsync(West, "link to east: east does not respond");

        await FollowAsync(steps[..1]);
        await StartAsync(_east);
        var tooEarly = await _manual.RunAsync(West, steps[^1].Line);
        await FollowAsync(steps[1..]);

        Assert.Matches("waits for a cluster.*dynamo admin init", tooEarly.Errors);
        Assert.Equal("apple\n", await _manual.DoneAsync(East, "dynamo get early"));
    }

    [Fact]
    public async Task Writers_fail_over_while_the_secret_rotates_and_a_site_retires()
    {
        await FollowAsync(_manual.StepsOf("Waiting for other data centres"));
        await FollowAsync(_manual.StepsOf("Planned failover and failback"));
        Assert.Equal("apple\npaid\n", await _manual.DoneAsync(West, "dynamo get early; dynamo get order:7"));

        await RotateAsync(_east);
        await _manual.DoneAsync(West, "dynamo put late pear");
        await RotateAsync(_west);
        await FollowAsync(_manual.StepsOf("Rotating the secret"));
        Assert.Equal("pear\n", await _manual.DoneAsync(East, "dynamo get late"));

        await FollowAsync(_manual.StepsOf("Buckets that stay in some data centres"));
        await _manual.DoneAsync(East, "dynamo put home fig --bucket B; dynamo put last plum");
        Assert.NotEqual(0, (await _manual.RunAsync(West, "dynamo put away fig --bucket B")).Status);

        await FollowAsync(_manual.StepsOf("Retiring a data centre"));
        Assert.Equal("plum\n", await _manual.DoneAsync(West, "dynamo get last"));
    }

    [Fact]
    public async Task A_site_is_recovered_from_copies()
    {
        foreach (var node in _east.Nodes) await node.StopAsync();
        await _manual.DoneAsync(West, "dynamo put only-west pear");
        foreach (var node in _west.Nodes) await node.StopAsync();
        foreach (var node in _west.Nodes) await File.WriteAllTextAsync(Path.Combine(node.DataDir, "is-a-copy"), "");
        await StartAsync(_west);
        await _manual.DoneAsync(West, "dynamo admin init --from-copies");
        await StartAsync(_east);
        await _manual.UntilStatusLacksAsync(West, "refilling");

        await FollowAsync(_manual.StepsOf("Recovering a data centre from copies"));

        Assert.Equal("apple\npear\n", await _manual.DoneAsync(East, "dynamo get early; dynamo get only-west"));
    }

    private static Task StartAsync(WiredCluster site) => Task.WhenAll(site.Nodes.Select(node => node.StartAsync()));

    private async Task RotateAsync(WiredCluster site)
    {
        foreach (var node in site.Nodes) await node.StopAsync();
        foreach (var node in site.Nodes) node.Settings += "\ndynamo.cluster.secret = \"the second secret of both sites\"";
        await StartAsync(site);
        await _manual.RepeatAsync(site.Nodes[0], "dynamo get early");
    }

    // The page runs its commands in east unless a prompt says otherwise.
    private async Task FollowAsync(ManualStep[] steps)
    {
        Assert.NotEmpty(steps);
        foreach (var (site, line) in steps) await _manual.DoneAsync(site == "west" ? West : East, line);
    }
}
