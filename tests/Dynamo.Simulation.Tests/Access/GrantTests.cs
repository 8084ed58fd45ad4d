using Akka.Configuration;
using Dynamo.Actors.Access;
using Dynamo.Actors.Settings;
using Dynamo.Client;
using Dynamo.Client.Admin;
using Dynamo.Core.Access;
using Dynamo.Core.Errors;
using Dynamo.Core.Membership;
using Dynamo.Protocol;
using Dynamo.Simulation.Tests.Links;
using Dynamo.Tests.Checker;

namespace Dynamo.Simulation.Tests.Access;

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
        var unfinished = Assert.Throws<DynamoUnavailableException>(() => run.Await(admin.RevokeAsync(contact, Own, Timeout)));
        Assert.StartsWith($"not reached: {absent.Id};", unfinished.Message, StringComparison.Ordinal);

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
        var tenant = run.Cluster.Client(Tenant.Name, resendsPuts: false);
        Assert.Empty(Buckets());
        var refusal = run.Await(tenant.TryGetAsync(new("k", "a b"))).Error;
        Assert.EndsWith($"dynamo admin grant {Tenant.Credential} read --bucket \"a b\"", refusal?.Message, StringComparison.Ordinal);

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
    public void A_listing_beside_a_change_names_no_healthy_node_as_unreached()
    {
        using var run = new ScriptedRun(Scenario.Usual, new(Nodes: 3));
        var (granter, reader) = (run.Cluster.Admin("granter"), run.Cluster.Admin("reader"));
        run.Await(granter.GrantAsync(run.Nodes[0].Address, Own, Timeout));

        var listings = new List<Task<GrantReport>>();
        for (var i = 0; i < 20; i++)
        {
            var change = granter.GrantAsync(run.Nodes[0].Address, Own with { Name = $"bucket{i}" }, Timeout);
            for (; !change.IsCompleted; run.Pass(0.002)) listings.Add(reader.GrantsAsync(run.Nodes[1].Address, Timeout));
            run.Await(Task.WhenAll(listings));
        }

        Assert.NotEmpty(listings);
        Assert.Empty(run.Await(Task.WhenAll(listings)).SelectMany(listing => listing.Unreached));
    }

    [Theory]
    [InlineData("", null)]
    [InlineData("transport-class = \"Akka.Remote.Transport.DotNetty.TcpTransport, Akka.Remote\"", "stock transport")]
    [InlineData("ssl.use-roles = off", "use-roles")]
    [InlineData("ssl.require-mutual-authentication = off", "mutual")]
    [InlineData("ssl.suppress-validation = on", "suppress-validation")]
    public void A_node_names_the_setting_that_keeps_it_from_enforcing_grants(string setting, string? cause)
    {
        var own = $"akka.remote.dot-netty.tcp {{\nenable-ssl = on\nssl.certificate.path = n1\n{setting}\n}}";
        var found = AccessWarnings.WhyUnenforced(
            ConfigurationFactory.ParseString(own).WithFallback(DynamoSettings.Reference).WithFallback(WireConfig.Fallback));
        if (cause is null) Assert.Null(found);
        else Assert.Contains(cause, found, StringComparison.Ordinal);
    }

    [Fact]
    public void Linked_sites_compare_their_defaults() => TwoSites.Run(s =>
    {
        s.Link();
        Assert.Empty(Compare());
        s.Finish(s.West.Admin.SetDenyByDefaultAsync(s.West.Contact, denies: false, TwoSites.Limit));
        Assert.Contains("is deny in east, and allow in west", Assert.Single(Compare()), StringComparison.Ordinal);

        IReadOnlyList<string> Compare()
        {
            var warnings = s.East.Admin.CompareDefaultAccessAsync(s.East.Contact, TwoSites.Limit, default);
            s.Finish(warnings);
            return warnings.Result;
        }
    });

    [Fact]
    public void A_linked_site_warns_once_it_has_grants()
    {
        using var run = new ScriptedRun(Scenario.Usual, new(Nodes: 3));
        var site = new Datacenter(1, LinkStatus.Active, "east", new(1, []));
        var linked = ClusterState.Empty.With(LinkState.Empty.With("east", site).With("west", site));
        Assert.Empty(Warnings());
        run.Await(run.Cluster.Admin("granter").GrantAsync(run.Nodes[0].Address, Own, Timeout));
        Assert.Matches("^grants hold only in east: .* valid in west", Warnings().Last());

        IEnumerable<string> Warnings() => AccessWarnings.Of(run.Nodes[1].Process.System!, linked, "east");
    }
}
