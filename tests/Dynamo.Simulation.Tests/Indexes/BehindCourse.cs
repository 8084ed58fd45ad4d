using Dynamo.Client.Indexes;
using Dynamo.Client.Typed;
using Dynamo.Tests.Checker;

namespace Dynamo.Simulation.Tests.Indexes;

internal static class BehindCourse
{
    public const int SecondsUntilBehind = 40;

    /// <summary>No follower runs after a write, so the index is behind when the lookup comes.</summary>
    public static IEnumerable<Violation> LookUpWithoutFollower(ScriptedRun run)
    {
        const string Bucket = "customers";
        var cities = run.Cluster.Client(IndexUsers.Finder, resendsPuts: false).Bucket(Bucket, DynamoCodec.Text);
        var index = cities.Index("city", city => [city]);
        var admin = run.Cluster.Admin("clerk");
        run.Cluster.Finish(admin.SetFeedAsync(run.Nodes[0].Address, Bucket, TimeSpan.FromHours(1), TimeSpan.FromSeconds(5)));
        run.Pass(5);
        run.Cluster.Finish(index.CatchUpAsync());
        run.Cluster.Finish(cities.OverwriteAsync("ada", "Oslo"));
        run.Pass(SecondsUntilBehind);

        var page = run.Await(index.FindPageAsync("Oslo"));

        if (page.Matches.Count > 0 || page.MayBeStale) return [];
        return [new(Rule.TrueLookups, $"a lookup misses a write from {SecondsUntilBehind} s ago, and does not say so")];
    }
}
