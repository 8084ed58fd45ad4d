using Dynamo.Core.Indexes;
using Dynamo.Simulation.Tests.Swarm;
using Dynamo.Tests.Checker;

namespace Dynamo.Simulation.Tests.Indexes;

/// <summary>Gives a run its <see cref="IndexUser"/>, with three more instances or with an operator.</summary>
internal static class IndexUsers
{
    public const string Sweeper = "sweeper", Finder = "finder";

    public static Application In(SimSite site)
    {
        var (cluster, scenario) = (site.Cluster, site.Scenario);
        site.KeepSiblingsIn(IndexUser.Bucket);
        PrepareEntries(site);
        // Short enough for cursors to expire during the faults.
        cluster.Finish(site.Admin.SetFeedAsync(
            cluster.Members.First().Address, IndexUser.Bucket, TimeSpan.FromSeconds(10), TimeSpan.FromSeconds(5)));
        var majority = (cluster.Shape.Default.Quorum.N / 2) + 1;
        var user = new IndexUser(
            site.Workload, cluster.Client(Finder, resendsPuts: false), cluster.Stream("index"),
            () => site.Chaos.MayHaveLostMajority(IndexUser.Bucket, null) || site.Chaos.MayHaveLostMajority(IndexBucket.Of(cluster.Name), null))
        {
            IsDeclared = scenario.IsIndexDeclared,
            Majority = new(PR: majority, PW: majority),
        };
        var admin = user.IsDeclared ? new IndexOperator(cluster, site.Workload, cluster.Stream("index operator")) : null;
        return new(
            user.IsDeclared ? Feature.DeclaredIndex : Feature.FunctionIndex,
            () => Task.WhenAll(admin?.RunAsync() ?? RunInstancesAsync(), user.RunAsync()),
            () => admin?.CheckAsync(user) ?? user.CheckAsync(),
            () => user.Violations)
        {
            CheckLinkedAsync = CheckLinkedAsync,
            // The backup may have fallen between a drop of the index and its next declaration.
            CheckRestoredAsync = (restored, backup) => user.IsDeclared && backup.Indexes is not [_, ..] ? Task.CompletedTask
                : user.CheckRestoredAsync(restored.Client(Finder, resendsPuts: false)),
        };

        Task CheckLinkedAsync(SimSite linked)
        {
            if (scenario.LocalBuckets.Contains(IndexUser.Bucket)) return Task.CompletedTask;
            PrepareEntries(linked);
            return user.CheckLinkedAsync(linked.Cluster.Client(Finder, resendsPuts: false));
        }

        Task RunInstancesAsync() => Task.WhenAll(new[] { "follower1", "follower2", Sweeper }.Select(name =>
            user.RunInstanceAsync(cluster.Client(name, resendsPuts: name == "follower2"), follows: name != Sweeper)));
    }

    // A declaration does this by itself.
    private static void PrepareEntries(SimSite site)
    {
        if (!site.Scenario.IsIndexDeclared) site.KeepSiblingsIn(IndexBucket.Of(site.Cluster.Name));
    }
}
