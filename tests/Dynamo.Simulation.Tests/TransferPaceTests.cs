using Dynamo.Client;
using Dynamo.Core.Membership;
using Dynamo.Simulation.Tests.World;

namespace Dynamo.Simulation.Tests;

/// <summary>A fourth node joins while there are requests, and then the others hand off what it has taken over.</summary>
public sealed class TransferPaceTests
{
    private const int Keys = 4000, ValueBytes = 1000;
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(2);

    [Fact]
    public void Without_a_spare_processor_a_chunk_and_a_page_take_half_a_second_each()
    {
        var (received, dropped, warnings) = KeysPerSecond(idle: 0);
        // A chunk has about 250 of these keys, and a page 200. The hand-off also waits for its partitions, one by one.
        Assert.InRange(received, 350, 600);
        Assert.InRange(dropped, 100, 550);
        Assert.Contains("dynamo.background.busy-pause", Assert.Single(warnings), StringComparison.Ordinal);
    }

    [Fact]
    public void With_one_they_are_much_quicker()
    {
        var (received, dropped, warnings) = KeysPerSecond(idle: 2);
        Assert.True(received > 1000 && dropped > 800, $"{received:0} keys a second were received, and {dropped:0} dropped");
        Assert.Empty(warnings);
    }

    /// <returns>The warnings are those of the new node while it receives. It has none in the end.</returns>
    private static (double Received, double Dropped, IReadOnlyList<string> Warnings) KeysPerSecond(double idle)
    {
        var world = new SimWorld(1, keepLog: false);
        using var cluster = new SimCluster(world, new SimOptions(Nodes: 3, Spares: 1, Overrides: "dynamo.transfers.drop-delay = 20s\n") { Processors = new(idle, All: 2) });
        var (client, admin) = (cluster.Client("c1", resendsPuts: false), cluster.Admin("operator"));
        var (old, joining) = (cluster.Nodes[0], cluster.Nodes[3]);
        cluster.Start(joining);
        world.RunFor(TimeSpan.FromSeconds(5));
        cluster.Run(Task.WhenAll(Enumerable.Range(0, Keys).Select(i => client.PutAsync($"key-{i}", new byte[ValueBytes], DynamoContext.None))), Limit);
        var asked = 0;
        Ask();
        cluster.Run(JoinAsync(), Limit);
        // From before the new node has requests of its own.
        var (received, warnings) = (Rate(() => joining.Engine!.Figures.Keys, from: 1, to: 2700), Warnings());
        var dropped = Rate(() => Keys - old.Engine!.Figures.Keys, from: 1, to: 850);
        Assert.Empty(Warnings());
        return (received, dropped, warnings);

        IReadOnlyList<string> Warnings() => cluster.Run(admin.StatusAsync(joining.Address, Limit), Limit).Warnings;

        async Task<bool> JoinAsync()
        {
            await admin.StageAsync(old.Address, joining.Id, ChangeKind.Join, null, Limit);
            return await admin.CommitAsync(old.Address, await admin.PlanAsync(old.Address, Limit), Limit);
        }

        double Rate(Func<long> keys, int from, int to)
        {
            Assert.True(world.RunUntil(() => keys() >= from, Limit));
            var (began, first) = (world.Now, keys());
            Assert.True(world.RunUntil(() => keys() >= to, Limit));
            return (keys() - first) / (world.Now - began).TotalSeconds;
        }

        void Ask() => world.At(TimeSpan.FromMilliseconds(20), () =>
        {
            _ = client.TryGetAsync($"key-{asked++ % 100}");
            Ask();
        });
    }
}
