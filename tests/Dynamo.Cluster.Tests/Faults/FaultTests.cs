using Dynamo.Tests.Checker;
using Xunit.Abstractions;

namespace Dynamo.Cluster.Tests.Faults;

/// <summary>A short run of what `dotnet run --project tests/Dynamo.Cluster.Tests` does for as long as is asked (docs/internals/testing.md).</summary>
[Collection(Crowd.Nodes)]
public sealed class FaultTests(ITestOutputHelper output)
{
    [Fact]
    public async Task During_faults_clients_see_what_was_promised_and_a_loss_beyond_it_is_found()
    {
        await using var run = new FaultRun(nodes: 3);
        await run.StartAsync();
        var plan = new FaultPlan { Length = TimeSpan.FromSeconds(12), StruckAtOnce = 1, Workers = 12 };
        var round = await run.RoundAsync(plan);
        output.WriteLine($"{Availability.Of(round.History.Operations)}; {string.Join(", ", round.Struck)}");
        // Real processes cannot be replayed, so a failure prints the history of each key that a violation names.
        foreach (var operation in round.History.Operations)
        {
            if (round.Wrong.Any(violation => violation.Text.Contains($" {operation.Key} ", StringComparison.Ordinal)))
                output.WriteLine($"{operation}");
        }
        Assert.Empty(round.Wrong);
        Assert.NotEmpty(round.Struck);
        Assert.Contains(round.History.Operations, operation => operation is { Verb: Verb.Watch, IsOk: true });

        // W = 2: an acknowledged write survives the loss of one disk, not of all three.
        var beyond = await run.RoundAsync(
            plan with { Kinds = [AllDisksLost], MayLoseMajority = true, Length = TimeSpan.FromSeconds(3) });
        Assert.Contains(beyond.Wrong, fault => fault.Rule == Rule.Durable);
        // Even then, a consumer that starts over when its cursor expires ends up equal to the bucket.
        Assert.DoesNotContain(beyond.Wrong, fault => fault.Rule == Rule.FeedMirrors);
    }

    private static FaultKind AllDisksLost => new("all-disks-lost", async (cluster, _, _) =>
    {
        foreach (var node in cluster.Nodes) node.Kill();
        foreach (var node in cluster.Nodes) node.LoseDisk();
        await cluster.StartAsync();
        return () => Task.CompletedTask;
    }, LosesData: true);
}
