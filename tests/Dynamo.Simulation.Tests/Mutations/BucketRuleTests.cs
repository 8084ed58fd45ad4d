using System.Collections.Immutable;
using Dynamo.Client;
using Dynamo.Client.Admin;
using Dynamo.Core.Buckets;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;
using Dynamo.Protocol;
using Dynamo.Simulation.Tests.Backups;
using Dynamo.Simulation.Tests.World;
using Dynamo.Tests.Checker;

namespace Dynamo.Simulation.Tests.Mutations;

/// <summary>Changes of a bucket that seeds rarely reach, judged by the checker with and without a mutation.</summary>
public sealed class BucketRuleTests
{
    private const int Keys = 16;

    [Theory]
    [InlineData(3, 1, WireMutation.None)]
    [InlineData(5, 5, WireMutation.None)]
    [InlineData(3, 1, WireMutation.PagesIgnorePR)]
    [InlineData(5, 5, WireMutation.PagesIgnorePR)]
    public void Strict_pages_need_a_majority_under_the_former_N(int nodes, int newN, WireMutation mutation)
    {
        using var run = new Run(nodes, n: 3, mutation);
        var stale = run.Cluster.Nodes[2];
        run.Kill(stale);
        Key[] items = [.. Enumerable.Range(0, Keys).Select(i => new Key(Workload.Plain, $"c{i}/a"))];
        foreach (var item in items) Assert.True(run.Send(new Operation(Verb.Put, item)).IsOk);
        // The coordinators give up on the third copy.
        run.Pass(6);
        run.Start(stale);
        run.SetN(newN);
        run.Kill(run.Cluster.Nodes[0], run.Cluster.Nodes[1]);
        Assert.InRange(stale.Engine!.Figures.Keys, 0, Keys / 4);

        var bucket = new Key(Workload.Plain, "");
        foreach (var item in items) run.Send(new Operation(Verb.Query, bucket) { Selection = new(item.Collection) });
        run.Send(new Operation(Verb.List, bucket));
        if (mutation == WireMutation.None) run.Send(new Operation(Verb.List, bucket) { SpansBuckets = true });
        run.AssertBreaks(HistoryChecker.Check(run.Workload.History), Rule.CompleteListing, Rule.CompleteQueries);
    }

    [Theory]
    [InlineData(WireMutation.None)]
    [InlineData(WireMutation.RestoresIgnoreMoves)]
    public void An_undelete_needs_a_majority_under_the_former_N(WireMutation mutation)
    {
        using var run = new Run(nodes: 3, n: 1, mutation);
        var (restores, nodes) = (new RestoreOperator(run.Cluster, run.Workload, new Random(1)), run.Cluster.Nodes);
        run.Cluster.Finish(restores.ReplaceAsync(Keys));
        run.SetN(3);
        run.Kill(nodes[2]);
        Assert.Equal(Keys, nodes.Sum(node => node.Engine!.Figures.Keys));

        var puts = run.Cluster.Run(restores.RestoreAsync(nodes[0], null, undeletes: true), TimeSpan.FromMinutes(1));
        run.Start(nodes[2]);
        foreach (var put in puts.Where(put => put.Key.Sort is null)) Assert.True(run.Send(new Operation(Verb.Get, put.Key)).IsOk);
        run.AssertBreaks(restores.Check(), Rule.RestoreHolds);
    }

    [Theory]
    [InlineData(WireMutation.None)]
    [InlineData(WireMutation.RefusedPatchesApply)]
    public void A_refused_patch_sets_no_TTL(WireMutation mutation)
    {
        using var run = new Run(nodes: 3, n: 3, mutation);
        run.Cluster.Finish(run.Operator.ToggleTtlAsync());
        for (var i = 0; i < 6; i++)
        {
            run.Cluster.Finish(run.Operator.SendBadPatchAsync());
            run.Pass(1);
        }
        new Convergence(run.Cluster, run.Workload.History, reaps: false).ReadAll();
        run.AssertBreaks(HistoryChecker.Check(run.Workload.History), Rule.OptionsHold);
    }

    [Fact]
    public void A_strict_listing_of_names_does_not_skip_a_bucket_whose_only_replica_is_down()
    {
        using var run = new Run(nodes: 3, n: 3, WireMutation.None);
        run.SetN(1);
        run.Kill(run.Cluster.Nodes[2]);
        var client = run.Cluster.Client("exporter", resendsPuts: false);
        run.Cluster.Finish(client.ListBucketsAsync().CountAsync().AsTask());
        Assert.Throws<DynamoQuorumException>(() => run.Cluster.Finish(client.ListBucketsAsync(new(PR: 1)).CountAsync().AsTask()));
    }

    [Fact]
    public void Several_nodes_are_staged_together_and_a_failure_midway_names_the_staged_ones()
    {
        using var run = new Run(nodes: 5, n: 3, WireMutation.None);
        var (admin, contact) = (run.Cluster.Admin("operator"), run.Cluster.Nodes[0]);
        Assert.Throws<DynamoBadRequestException>(() => Leave(new("n4"), new("n9")));
        run.Pass(1);
        Assert.Empty(contact.State.Staged);

        run.Cluster.World.Arrived += (_, message) =>
        {
            if (message is ChangeAccepted) contact.Process.Pause();
        };
        var failure = Assert.Throws<DynamoUnavailableException>(() => Leave(new("n4"), new("n5")));
        Assert.EndsWith("already in effect: the staged leave of n4", failure.Message, StringComparison.Ordinal);

        void Leave(params NodeId[] nodes) => run.Cluster.Finish(CommandSteps.RunAsync(async steps =>
        {
            await admin.StageAllAsync(contact.Address, nodes, ChangeKind.Leave, steps, TimeSpan.FromSeconds(2));
            return steps;
        }));
    }

    private sealed class Run : IDisposable
    {
        public Run(int nodes, int n, WireMutation mutation, string settings = "")
        {
            // Neither repair nor the backfill brings a write to another replica.
            var slow = settings + "dynamo { hints.max = 0, transfers.drop-delay = 5m }\n";
            var (world, options) = (new SimWorld(1) { Mutation = mutation }, BucketOptions.Default with { Quorum = Majority(n) });
            var buckets = Workload.BucketsOf(() => options).ToImmutableSortedDictionary();
            Cluster = new(world, new SimOptions(Overrides: slow) { Shape = new(nodes, 0, 16, options) { Buckets = buckets } });
            Pass(5);
            Cluster.MakeBuckets();
            world.StallsRepair = true;
            var history = new History(buckets, () => world.Now.TotalSeconds) { Nodes = nodes };
            Workload = new(history, [Simulation.Endpoint(1, Cluster, Scenario.Usual)], world.Delay);
            Operator = Simulation.BucketOperatorOf(Cluster, Workload, Scenario.Usual);
        }

        public SimCluster Cluster { get; }

        public Workload Workload { get; }

        public BucketOperator Operator { get; }

        public void Pass(double seconds) => Cluster.World.RunFor(TimeSpan.FromSeconds(seconds));

        public void Kill(params SimNode[] nodes)
        {
            foreach (var node in nodes) Cluster.Kill(node, losesTail: false);
            Pass(20);
        }

        public void Start(SimNode node)
        {
            Cluster.Start(node);
            Pass(10);
        }

        public void SetN(int n)
        {
            Cluster.Finish(Operator.SetQuorumAsync(Majority(n), Workload.Plain));
            Assert.True(Workload.History.Operations[^1] is { IsOk: true, Names: [] });
        }

        public Operation Send(Operation request) =>
            Cluster.Run(Workload.SendAsync(Workload.Endpoints[0], isStrict: true, request), TimeSpan.FromMinutes(1));

        /// <summary>A mutant breaks exactly these rules, and the product none.</summary>
        public void AssertBreaks(IEnumerable<Violation> found, params Rule[] rules) => Assert.Equal(
            Cluster.World.Mutation == WireMutation.None ? [] : rules, found.Select(v => v.Rule).Distinct().Order());

        public void Dispose() => Cluster.Dispose();

        private static QuorumRules Majority(int n) => new(n, (n / 2) + 1, (n / 2) + 1);
    }
}
