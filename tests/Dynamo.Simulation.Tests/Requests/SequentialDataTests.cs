using Dynamo.Client;
using Dynamo.Client.DataTypes;
using Dynamo.Core.DataTypes;
using Dynamo.Simulation.Tests.World;

namespace Dynamo.Simulation.Tests.Requests;

/// <summary>
/// One client updates and deletes values of all types while one node after the other is down and returns stale.
/// With R + W > N each value must equal its <see cref="DataModel"/>.
/// </summary>
[Trait("Kind", "Seeded")]
public sealed class SequentialDataTests
{
    private const int Keys = 30;

    // Background repair would hide the lag.
    private const string Settings = "dynamo { anti-entropy.interval = 60s, hints.interval = 60s }\n";
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(1);
    private static readonly DataKind[] Kinds = Enum.GetValues<DataKind>();

    [Fact]
    public void Updates_take_effect_in_the_order_of_their_acknowledgements() =>
        Assert.All(Simulation.FewSeeds(3), seed => Assert.Empty(Faults(seed, WireMutation.None)));

    [Fact]
    public void Updates_that_do_not_read_first_are_caught() =>
        Assert.NotEmpty(Faults(3, WireMutation.UpdatesDoNotRead));

    [Theory]
    [InlineData(null)]
    [InlineData(60)]
    public void An_update_keeps_the_expiry_of_the_first(int? seconds)
    {
        using var cluster = new SimCluster(new SimWorld(1, keepLog: false), new SimOptions(Nodes: 3));
        var client = cluster.Client("c1", resendsPuts: false);
        Assert.Equal([1, 2, 1], new[] { IncrementLater(8), IncrementLater(seconds), IncrementLater(seconds) });

        long? IncrementLater(int? ttl)
        {
            cluster.World.RunFor(TimeSpan.FromSeconds(5));
            var settings = new RequestSettings(Ttl: ttl * TimeSpan.FromSeconds(1));
            return cluster.Run(client.ApplyAsync("hits", DynamoUpdate.Increment().KeepTtl(), settings), Limit).Counter;
        }
    }

    private static List<string> Faults(int seed, WireMutation mutation) => OwnThread.Run(() =>
    {
        var (world, random) = (new SimWorld(seed, keepLog: false) { Mutation = mutation }, new Random(seed));
        using var cluster = new SimCluster(world, new SimOptions(Nodes: 3 + (seed % 3), Overrides: Settings));
        var client = cluster.Client("c1", resendsPuts: false);
        var (models, faults) = (new DataModel?[Keys], new List<string>());
        world.RunFor(TimeSpan.FromSeconds(5));
        foreach (var node in cluster.Nodes)
        {
            cluster.Kill(node, losesTail: false);
            world.RunFor(TimeSpan.FromSeconds(5));
            for (var key = 0; key < Keys; key++) Step(key);
            cluster.Start(node);
            world.RunFor(TimeSpan.FromSeconds(5));
        }
        for (var key = 0; key < Keys; key++) Step(key);
        return faults;

        void Step(int key)
        {
            if (models[key] is not null && random.Next(4) == 0)
            {
                cluster.Run(client.DeleteAsync($"k{key}", Get(key).Context), Limit);
                models[key] = null;
                return;
            }
            var kind = Kinds[key % Kinds.Length];
            var model = models[key] ??= new DataModel(kind);
            cluster.Run(client.ApplyAsync($"k{key}", model.Next(random)), Limit);
            if (Get(key).Data is not [var data] || !model.Matches(data)) faults.Add($"{kind} k{key} at {world.Now}");
        }

        GetResult Get(int key) => cluster.Run(client.GetAsync($"k{key}", new RequestSettings(PR: 2)), Limit);
    });
}
