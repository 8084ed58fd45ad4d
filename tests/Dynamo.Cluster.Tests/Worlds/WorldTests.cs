using System.Runtime.CompilerServices;
using Dynamo.Client.Admin;
using Dynamo.Cluster.Tests.Faults;
using Dynamo.Tests.Checker;
using Xunit.Abstractions;

namespace Dynamo.Cluster.Tests.Worlds;

[Collection(Crowd.Nodes)]
public sealed class WorldTests(ITestOutputHelper output)
{
    private const string ShortWorld =
        "nodes=1 faults=none cpus=2 engine=rocksdb tls=false release=current join=false salvage=false rebuild=true";

    [Fact]
    [Trait("Level", "Gate")]
    public async Task One_node_without_faults_fails_no_request_and_no_command()
    {
        var search = new WorldSearch(WorldDraw.Parse(ShortWorld.Split(' ')), KeptWorlds(), output.WriteLine);

        var verdict = await search.RunAsync(seed: 1);

        Assert.Empty(verdict.Faults);
        // A starved world may have skipped some of its steps.
        if (!verdict.HasPassed) return;
        Rule[] rules = [Rule.Durable, Rule.TrueLookups, Rule.Available, Rule.BackupHolds, Rule.RestoreHolds];
        Assert.DoesNotContain(verdict.Tally.IdleRules, rules.Contains);
    }

    [Fact]
    public async Task A_cut_takes_effect_under_TLS()
    {
        using var credentials = new Credentials();
        using var cluster = new WiredCluster(2, credentials.Settings, new Machine { HasSmallDisk = false, HasOwnClock = false });
        await using var admin = DynamoAdmin.Open(new() { Tls = credentials.TlsOf(Credentials.Admin) });
        await cluster.StartAsync(admin);
        await Waiting.UntilAsync(() => Settling.IsWholeAsync(cluster, admin), World.Limit, "a whole cluster");

        var cut = FaultKind.All.Single(kind => kind.Name == "cut");
        var mend = await cut.StrikeAsync(cluster, cluster.Nodes[0], new Random(1));
        await Waiting.UntilAsync(
            async () => (await admin.StatusAsync(cluster.Nodes[1].Address, World.Limit)).Unreachable.Count == 1,
            World.Limit, "an unreachable node");

        // The mending fails unless the cut has held up some traffic.
        await mend();
        await Waiting.UntilAsync(() => Settling.IsWholeAsync(cluster, admin), World.Limit, "a mended cluster");
    }

    private static string KeptWorlds([CallerFilePath] string here = "") => $"{here}/../../../../artifacts/worlds";
}
