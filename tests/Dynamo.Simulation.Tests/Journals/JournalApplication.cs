using Dynamo.Simulation.Tests.Swarm;

namespace Dynamo.Simulation.Tests.Journals;

/// <summary>Gives a run its <see cref="JournalUsers"/>.</summary>
internal static class JournalApplication
{
    public static Application In(SimSite site)
    {
        site.KeepSiblingsIn(JournalUsers.Bucket);
        // A changed N needs a majority of up to three nodes.
        var changesN = site.Scenario is { ChangesN: true, MinNodes: >= 3 };
        var hasSequencer = !site.Scenario.IsSwarm || site.Cluster.Stream("sequencer").Next(2) == 0;
        var users = new JournalUsers(site.Cluster, site.Workload, changesN, hasSequencer)
        {
            IsCompacting = site.Cluster.Stream("compaction").Next(3) > (site.Scenario.IsSwarm ? 0 : 1),
        };
        return new(Feature.Journal, users.RunAsync, users.CheckAsync, () => users.Violations)
        {
            CheckLinkedAsync = linked => users.CheckCopyAsync(linked.Cluster, isRestored: false),
            CheckRestoredAsync = (restored, _) => users.CheckCopyAsync(restored, isRestored: true),
        };
    }
}
