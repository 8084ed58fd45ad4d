using Dynamo.Simulation.Tests.Journals;
using Dynamo.Simulation.Tests.Swarm;

namespace Dynamo.Simulation.Tests;

/// <summary>Gives a run its <see cref="JournalUsers"/>.</summary>
internal static class JournalApplication
{
    public static Application In(SimSite site)
    {
        site.KeepSiblingsIn(JournalUsers.Bucket);
        // A changed N needs a majority of up to three nodes.
        var users = new JournalUsers(site.Cluster, site.Workload, site.Scenario is { ChangesN: true, MinNodes: >= 3 })
        {
            IsCompacting = site.Scenario.IsSwarm && site.Cluster.Stream("compaction").Next(3) > 0,
        };
        return new(Feature.Journal, users.RunAsync, users.CheckAsync, () => users.Violations)
        {
            CheckLinkedAsync = linked => users.CheckCopyAsync(linked.Cluster, isRestored: false),
            CheckRestoredAsync = (restored, _) => users.CheckCopyAsync(restored, isRestored: true),
        };
    }
}
