using Dynamo.Simulation.Tests.World;
using Dynamo.Tests.Checker;

namespace Dynamo.Simulation.Tests.Indexes;

/// <summary>Gives a run its <see cref="IndexUser"/>, with three more instances or with an operator.</summary>
internal static class IndexUsers
{
    public const string Sweeper = "sweeper", Finder = "finder";

    public static (IndexUser? User, Task Running, Func<Task>? Check) Start(
        SimCluster cluster, Workload workload, Scenario scenario, Chaos chaos)
    {
        if (!scenario.HasIndex) return (null, Task.CompletedTask, null);
        // Short enough for cursors to expire during the faults.
        cluster.Finish(cluster.Admin("indexer").SetFeedAsync(
            cluster.Members.First().Address, IndexUser.Bucket, TimeSpan.FromSeconds(10), TimeSpan.FromSeconds(5)));
        var user = new IndexUser(
            workload, cluster.Client(Finder, resendsPuts: false), cluster.Stream("index"), chaos.MayHaveLostMajority)
        {
            IsDeclared = scenario.IsIndexDeclared,
        };
        if (user.IsDeclared)
        {
            var admin = new IndexOperator(cluster, workload, cluster.Stream("index operator"));
            return (user, Task.WhenAll(admin.RunAsync(), user.RunAsync()), () => admin.CheckAsync(user));
        }
        string[] others = ["follower1", "follower2", Sweeper];
        return (user, Task.WhenAll(others
            .Select(name => user.RunInstanceAsync(cluster.Client(name, resendsPuts: name == others[1]), follows: name != Sweeper))
            .Append(user.RunAsync())), () => user.CheckAsync());
    }
}
