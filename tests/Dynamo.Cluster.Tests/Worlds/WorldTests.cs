using System.Runtime.CompilerServices;
using Dynamo.Tests.Checker;
using Xunit.Abstractions;

namespace Dynamo.Cluster.Tests.Worlds;

[Collection(Crowd.Nodes)]
public sealed class WorldTests(ITestOutputHelper output)
{
    private const int Seed = 1;

    [Fact]
    [Trait("Level", "Gate")]
    public async Task One_node_without_faults_fails_no_request_and_no_command()
    {
        var verdict = await RunAsync("nodes=1 faults=none cpus=2 engine=rocksdb tls=false rebuild=true");

        Assert.Empty(verdict.Faults);
        if (!verdict.HasPassed) return;
        Rule[] rules = [Rule.Durable, Rule.TrueLookups, Rule.Available, Rule.BackupHolds, Rule.RestoreHolds];
        Assert.DoesNotContain(verdict.Tally.IdleRules, rules.Contains);
    }

    [Fact]
    public async Task A_cut_takes_effect_under_TLS()
    {
        var verdict = await RunAsync("nodes=2 faults=cut cpus=2 engine=rocksdb tls=true rebuild=false");

        Assert.Empty(verdict.Faults);
        Assert.DoesNotContain("traffic on a faulty link", string.Concat(verdict.Unjudged), StringComparison.Ordinal);
    }

    private Task<Verdict> RunAsync(string values, [CallerFilePath] string here = "")
    {
        var forced = WorldDraw.Parse($"{values} release=current join=false salvage=false".Split(' '));
        return new WorldSearch(forced, $"{here}/../../../../artifacts/worlds", output.WriteLine).RunAsync(Seed);
    }
}
