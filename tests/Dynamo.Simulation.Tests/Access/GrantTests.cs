using Dynamo.Actors.Access;
using Dynamo.Client;
using Dynamo.Core.Access;
using Dynamo.Core.Errors;
using Dynamo.Simulation.Tests.World;
using Dynamo.Tests.Checker;

namespace Dynamo.Simulation.Tests.Access;

[Trait("Level", "Quick")]
public sealed class GrantTests
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(2);
    private static readonly Grant Own = new(Tenant.Credential, AccessRight.Write, "own");

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_node_that_missed_a_revocation_serves_nothing_under_the_former_grant(bool losesDisk)
    {
        using var run = new ScriptedRun(Scenario.Usual, new(Nodes: 3));
        var (admin, contact, absent) = (run.Cluster.Admin("granter"), run.Nodes[0].Address, run.Nodes[2]);
        var tenant = run.Cluster.Client(Tenant.Name, resendsPuts: false);
        run.Await(admin.GrantAsync(contact, Own, Timeout));
        run.Await(tenant.PutAsync(new("k", Own.Name), new byte[1], DynamoContext.None));
        run.Kill(absent);
        if (losesDisk) absent.Disk.Wipe();
        Assert.Equal([absent.Id], run.Await(admin.RevokeAsync(contact, Own, Timeout)).Unreached);

        foreach (var peer in run.Nodes[..2]) run.Cluster.World.Network.Cut(Tenant.Name, peer.Id.Name);
        run.Cluster.Start(absent);
        var access = AccessControl.Of(absent.Process.System!);
        var gets = new List<Task<DynamoResult<GetResult>>>();
        for (var i = 0; i < 400; i++, run.Pass(0.02))
        {
            gets.Add(tenant.TryGetAsync(new("k", Own.Name), new(R: 1)));
            // What HTTP goes by.
            if (access.WhenCurrent.IsCompleted) Assert.False(access.Policy.RightsOf(Own.Credential)?.Sees(Own.Name));
        }
        var results = run.Await(Task.WhenAll(gets));
        Assert.DoesNotContain(results, result => result.IsDone);
        Assert.Equal(FailureCodes.Forbidden, results[^1].Error?.Code);
    }

    [Fact]
    public void A_new_grant_brings_the_options_of_its_bucket_and_survives_a_crash_of_all_nodes()
    {
        using var run = new ScriptedRun(Scenario.Usual, new(Nodes: 3));
        var (admin, contact) = (run.Cluster.Admin("granter"), run.Nodes[0].Address);
        run.Await(admin.SetDenyByDefaultAsync(contact, denies: true, Timeout));
        var tenant = run.Cluster.Client(Tenant.Name, resendsPuts: false);
        Assert.Empty(Buckets());

        run.Await(admin.GrantAsync(contact, Own with { Name = Workload.Plain }, Timeout));
        run.Pass(1);
        run.Await(tenant.GetAsync(new("k", Workload.Plain)));
        run.Pass(1);
        Assert.Equal([Workload.Plain], Buckets());

        run.Await(admin.RevokeAllAsync(contact, Tenant.Credential, Timeout));
        run.Kill(run.Nodes);
        run.Start(run.Nodes[2]);
        Assert.Equal(
            AccessRight.None, Assert.Single(run.Await(admin.GrantsAsync(run.Nodes[2].Address, Timeout)).Grants).Right);

        IEnumerable<string> Buckets() => run.Await(tenant.FirstSiteAsync(default).AsTask()).State.Buckets.Keys;
    }

    [Fact]
    public void Grants_wait_for_the_feature_level()
    {
        using var run = new ScriptedRun(Scenario.Usual, new(Nodes: 3, Overrides: "dynamo.cluster.hold-feature-level = on\n"));
        var granting = run.Cluster.Admin("granter").GrantAsync(run.Nodes[0].Address, Own, Timeout);
        Assert.Equal(FailureCodes.Unsupported, Assert.Throws<DynamoBadRequestException>(() => run.Await(granting)).Code);
    }
}
