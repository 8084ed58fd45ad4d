using Dynamo.Client;
using Dynamo.Core.Membership;
using Dynamo.Simulation.Tests.World;

namespace Dynamo.Simulation.Tests.Founders;

/// <summary>A running client whose cluster of five is replaced by a start from the copies of three nodes.</summary>
public sealed class ClientMoveTests
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(1);

    public static TheoryData<int> Seeds => [2, 3, 11];

    [Theory]
    [MemberData(nameof(Seeds))]
    public void No_get_fails_that_begins_right_after_the_init(int seed) => Run(seed, (cluster, client) =>
    {
        var gets = Enumerable.Range(0, 32).Select(i => client.TryGetAsync($"k{i}"));

        Assert.All(cluster.Run(Task.WhenAll(gets), Limit), get => Assert.True(get.IsDone, $"{get}"));
    });

    [Theory]
    [MemberData(nameof(Seeds))]
    public void An_idle_client_moves_before_its_next_request(int seed) => Run(seed, (cluster, client) =>
    {
        var options = new DynamoClientOptions();
        cluster.World.RunFor((2 * options.RefreshInterval) + (2 * options.AttemptTimeout));

        Assert.True(cluster.Run(client.GetAsync("k0"), options.AttemptTimeout / 2).IsFound);
    });

    private static void Run(int seed, Action<SimCluster, DynamoClient> test) => OwnThread.Run(() =>
    {
        using var cluster = new SimCluster(new SimWorld(seed), new(Nodes: 3, Spares: 2));
        cluster.AwaitFounding();
        var (founders, spares) = (cluster.Nodes.Take(3).ToArray(), cluster.Nodes.Skip(3).ToArray());
        var (client, admin) = (cluster.Client("app", resendsPuts: false), cluster.Admin("admin"));
        cluster.Run(client.OverwriteAsync("k0", new byte[1]), Limit);
        cluster.World.RunFor(TimeSpan.FromSeconds(1));
        var copies = Array.ConvertAll(founders, node => node.Disk.Copy());
        foreach (var spare in spares) cluster.Start(spare);
        cluster.World.RunFor(TimeSpan.FromSeconds(4));
        var contact = founders[0].Address;
        foreach (var spare in spares) cluster.Finish(admin.StageAsync(contact, spare.Id, ChangeKind.Join, null, Limit));
        cluster.Finish(admin.SubmitAsync(contact, cluster.Run(admin.PlanAsync(contact, Limit), Limit), Limit));
        cluster.World.RunFor(TimeSpan.FromSeconds(20));
        foreach (var node in cluster.Nodes) cluster.Kill(node, losesTail: false);
        foreach (var spare in spares) cluster.World.Network.Cut("app", spare.Id.Name);
        foreach (var attach in copies) attach();
        foreach (var node in founders) cluster.Start(node);
        cluster.Init(fromCopies: true);
        test(cluster, client);
    });
}
