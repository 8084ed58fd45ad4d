using Dynamo.Core.Access;
using Dynamo.Simulation.Tests.Swarm;
using Dynamo.Tests.Checker;

namespace Dynamo.Simulation.Tests.Access;

/// <summary>Gives a run its <see cref="Tenant"/>.</summary>
internal static class Tenants
{
    public static Application In(SimSite site)
    {
        var (cluster, workload) = (site.Cluster, site.Workload);
        foreach (var bucket in Tenant.Buckets) site.KeepSiblingsIn(bucket);
        var (admin, random) = (cluster.Admin("granter"), cluster.Stream("tenant"));
        // The tenant is confined before its first directory.
        cluster.Finish(admin.GrantAsync(
            cluster.Nodes[0].Address, new(Tenant.Credential, AccessRight.Read, "unused"), TimeSpan.FromSeconds(5)));
        var tenant = new Tenant(
            workload, cluster.Client(Tenant.Name, resendsPuts: false), cluster.Client("landlord", resendsPuts: false), admin,
            () => random.GetItems([.. cluster.Members], 1)[0].Address, random);
        cluster.Finish(tenant.SetUpAsync());
        return new(Feature.Grants, tenant.RunAsync, tenant.CheckAsync, () => tenant.Violations)
        {
            CheckRestoredAsync = (restored, _) => tenant.CheckRestoredAsync(restored.Client(Tenant.Name, resendsPuts: false)),
        };
    }
}
