using Dynamo.Client;
using Dynamo.Client.Typed;
using Dynamo.Core.Errors;
using Dynamo.Protocol;
using static Dynamo.Simulation.Tests.Linearizable.LinearizableStage;

namespace Dynamo.Simulation.Tests.Linearizable;

/// <summary>Requests that require a linearizable bucket.</summary>
public sealed class RequirementTests
{
    private static readonly RequestSettings Required = new() { RequireLinearizable = true };

    [Fact]
    public void An_ordinary_bucket_refuses_every_call_of_a_typed_bucket_until_it_is_switched() => Run(
        isOn: false, options: new(Nodes: 3, Partitions: 4), test: stage =>
    {
        var isSent = false;
        stage.Cluster.World.Arrived += (_, message) =>
            isSent |= message is ClientBatch batch && batch.Requests.Any(request => request.RequiresLinearizable);
        var names = stage.Client.Bucket(Bucket, DynamoCodec.Text).RequireLinearizable();
        Func<Task>[] calls =
        [
            () => names.GetAsync("ann"), () => names.PutIfAbsentAsync("ann", "1"),
            () => names.OverwriteAsync("ann", "1"),
            () => names.PutAsync("ann", "1", default), () => names.PutIfUnchangedAsync("ann", "1", default),
            () => names.DeleteAsync("ann", default), () => names.DeleteIfUnchangedAsync("ann", default),
            () => names.RemoveAsync("ann"), () => names.UpdateAsync("ann", _ => "1", new(R: 2)),
            () => names.UpdateIfAsync("ann", _ => false, _ => "1"), () => names.ListAsync().ToListAsync().AsTask(),
            () => names.Collection("ann").PutIfAbsentAsync("a", "1"), () => names.Collection("ann").QueryPageAsync(),
            () => names.WriteAllAsync(new KeyValuePair<string, string>[] { new("ann", "1") }.ToAsyncEnumerable()),
        ];

        Assert.All(calls, call => AssertRefused(stage.Fails<DynamoBadRequestException>(call())));

        Assert.All(stage.Cluster.Nodes, node => Assert.Equal(0, node.Engine!.Figures.Keys));
        stage.Switch(isOn: true);
        stage.Pass(3);
        stage.Await(names.PutIfAbsentAsync("ann", "1"));
        Assert.IsType<DynamoConditionException>(stage.Await(names.TryPutIfAbsentAsync("ann", "2")).Error);
        Assert.True(isSent);
    });

    [Fact]
    public void The_nodes_refuse_although_the_client_still_knows_the_bucket_as_linearizable() => Run(stage =>
    {
        stage.Pass(3);
        stage.Cluster.World.Network.Cut("client", "n1");
        stage.Cluster.World.Network.Cut("client", "n2");
        stage.Cluster.World.Network.Cut("client", "n3");
        stage.Switch(isOn: false);
        stage.Cluster.World.Network.Heal();

        var claim = stage.Await(stage.Client.TryPutIfAbsentAsync(KeyOf("ann"), Bytes("1"), Required));

        Assert.False(claim.IsDone);
        Assert.All(stage.RecordsOf("ann"), record => Assert.True(record.IsEmpty));
    });

    [Fact]
    public void A_wiped_founder_that_is_alone_grants_no_name_and_serves_no_stale_get() => Run(stage =>
    {
        stage.Claim("ann", "1");
        foreach (var node in stage.Cluster.Nodes) stage.Cluster.Kill(node, losesTail: false);
        stage.Cluster.Nodes[0].Disk.Wipe();
        stage.Cluster.Start(stage.Cluster.Nodes[0]);
        var newcomer = stage.Cluster.Client("newcomer", resendsPuts: false);
        stage.Pass(30);

        var claim = stage.Await(newcomer.TryPutIfAbsentAsync(KeyOf("ann"), Bytes("2"), Required with { R = 1, W = 1 }));
        var get = stage.Await(newcomer.TryGetAsync(KeyOf("ann"), Required with { AllowStale = true }));

        Assert.All([claim.Error, get.Error], error => Assert.False(error!.MayHaveTakenEffect));
        Assert.Equal(0, stage.Cluster.Nodes[0].Engine!.Figures.Keys);
    });

    [Fact]
    public void A_name_is_not_given_away_again_after_most_disks_are_lost_until_the_loss_is_accepted() => Run(stage =>
    {
        var cluster = stage.Cluster;
        stage.Claim("ann", "1");
        cluster.StartEmpty([.. cluster.Nodes.Skip(1)]);
        stage.Pass(30);
        var client = cluster.Client("newcomer", resendsPuts: false);

        var claim = stage.Await(client.TryPutIfAbsentAsync(KeyOf("bob"), Bytes("2"), Required));
        Assert.Contains("accept-losses", claim.Error?.Message, StringComparison.Ordinal);
        Assert.False(claim.Error!.MayHaveTakenEffect);
        Assert.False(stage.Await(client.TryGetAsync(KeyOf("ann"), Required)).IsDone);

        new Disasters.DisasterOperator(new(cluster)).AcceptLosses();
        Assert.True(stage.Await(client.TryPutIfAbsentAsync(KeyOf("bob"), Bytes("2"), Required)).IsDone);
    });

    [Fact]
    public void A_client_passes_over_a_wiped_founder_that_is_cut_off() => Run(stage =>
    {
        string[] names = [.. Enumerable.Range(0, 12).Select(i => $"name{i}")];
        foreach (var name in names) stage.Claim(name, "1");
        var founder = stage.Cluster.Nodes[0];
        stage.Cluster.Kill(founder, losesTail: false);
        founder.Disk.Wipe();
        stage.Cluster.World.Network.Cut("n1", "n2");
        stage.Cluster.World.Network.Cut("n1", "n3");
        stage.Cluster.Start(founder);
        stage.Pass(30);

        foreach (var name in names)
        {
            Assert.True(stage.Await(stage.Client.GetAsync(KeyOf(name), Required with { AllowStale = true })).IsFound);
            stage.Fails<DynamoConditionException>(stage.Client.PutIfAbsentAsync(KeyOf(name), Bytes("2"), Required));
        }
    });

    private static void AssertRefused(DynamoException? error)
    {
        Assert.Equal(FailureCodes.NotLinearizable, error?.Code);
        Assert.Contains($"the bucket {Bucket}", error!.Message);
        Assert.False(error.MayHaveTakenEffect);
    }
}
