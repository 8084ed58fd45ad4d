using System.Text;
using Dynamo.Client;
using Dynamo.Client.Admin;
using Dynamo.Core.Buckets;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;
using Dynamo.Simulation.Tests.World;

namespace Dynamo.Simulation.Tests.Members;

/// <summary>Keys stay readable while their primaries change. Anti-entropy is too slow to hide a miss.</summary>
public sealed class ResizeTests
{
    private const int Keys = 120;
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(60);

    [Theory]
    [InlineData(3, 1, 3)]
    [InlineData(3, 3, 1)]
    [InlineData(5, 1, 5)]
    [InlineData(6, 5, 2)]
    public void Keys_stay_readable_and_end_on_exactly_the_new_primaries(int nodes, int from, int to)
    {
        using var run = new Run(nodes, from);
        // Before N is lowered, a node misses all writes.
        if (to < from) run.Cluster.Kill(run.Cluster.Nodes[1], losesTail: false);
        run.Fill();
        if (to < from) run.Cluster.Start(run.Cluster.Nodes[1]);
        run.Pass(5);

        run.SetN(to);
        Assert.StartsWith("backfilling bucket default", run.Warnings()[0], StringComparison.Ordinal);
        run.Pass(4);
        Assert.Equal(Keys, run.CountListed());
        run.ReadSlowly();

        Assert.Empty(run.Warnings());
        Assert.Equal(Keys * to, run.Copies);
    }

    [Theory]
    [InlineData(1, 3)]
    [InlineData(3, 1)]
    public void A_coordinator_that_has_not_heard_of_the_change_reads_new_writes(int from, int to)
    {
        using var run = new Run(3, from);
        var reader = run.Cluster.Client("c2", resendsPuts: false);
        run.Cluster.World.Network.Cut("c2", "n1");
        for (var i = 0; i < Keys; i++) run.Await(reader.GetAsync($"key-{i}"));

        run.SetN(to);

        for (var i = 0; i < Keys; i++)
        {
            run.Put(i);
            Assert.Single(run.Await(reader.GetAsync($"key-{i}")).Values);
        }
    }

    [Fact]
    public void A_change_survives_a_second_change_and_a_crash_of_all_nodes()
    {
        using var run = new Run(5, n: 1);
        run.Fill();
        run.SetN(3);
        run.Pass(2);
        run.SetN(5);
        run.Pass(5);

        foreach (var node in run.Cluster.Nodes) run.Cluster.Kill(node, losesTail: false);
        foreach (var node in run.Cluster.Nodes) run.Cluster.Start(node);
        run.Pass(30);

        Assert.Equal(Keys * 5, run.Copies);
        Assert.Empty(run.Warnings());
    }

    [Fact]
    public void N_goes_from_1_to_3_to_2_beside_a_join_and_a_crash()
    {
        using var run = new Run(4, n: 1, spares: 1);
        var (contact, victim, spare) = (run.Cluster.Nodes[0].Address, run.Cluster.Nodes[1], run.Cluster.Nodes[4]);
        run.Cluster.Start(spare);
        run.Fill();

        run.SetN(3);
        run.Await(run.Admin.StageAsync(contact, spare.Id, ChangeKind.Join, null, Limit));
        run.Await(run.Admin.CommitAsync(contact, run.Await(run.Admin.PlanAsync(contact, Limit)), Limit));
        run.Cluster.Kill(victim, losesTail: false);
        run.SetN(2);
        run.Pass(15);
        // Keys that only the victim holds are unavailable, but never absent.
        for (var i = 0; i < Keys; i += 4) Assert.True(Xunit.Record.Exception(() => run.Read(i)) is null or DynamoException);
        run.Cluster.Start(victim);
        run.Pass(5);

        Assert.Equal(Keys, run.CountListed());
        run.ReadSlowly();
        Assert.Empty(run.Warnings());
        Assert.Equal(Keys * 2, run.Copies);
        Assert.NotEqual(0, spare.Engine!.Figures.Keys);
    }

    [Fact]
    public void Empty_new_replicas_do_not_report_the_keys_of_a_dead_node_as_absent()
    {
        using var run = new Run(3, n: 1);
        run.Fill();
        var dead = run.Cluster.Nodes[1];
        var held = dead.Engine!.Figures.Keys;
        run.Cluster.Kill(dead, losesTail: false);
        run.SetN(3);
        run.Pass(40);

        var failures = Enumerable.Range(0, Keys).Select(i => Xunit.Record.Exception(() => run.Read(i)))
            .OfType<Exception>().ToArray();

        Assert.Equal(held, failures.Length);
        Assert.All(failures, e => Assert.Contains("N is changing", e.Message, StringComparison.Ordinal));
        Assert.ThrowsAny<DynamoException>(() => run.CountListed());
        run.Cluster.Start(dead);
        run.Pass(5);
        run.ReadSlowly();
        Assert.Empty(run.Warnings());
    }

    [Fact]
    public void Former_primaries_stay_current_and_stand_in_for_a_dead_new_one()
    {
        using var run = new Run(3, n: 3);
        // The dead node keeps the change from completing.
        run.Cluster.Kill(run.Cluster.Nodes[2], losesTail: false);
        run.SetN(1);
        run.Pass(30);
        run.Fill();
        run.Pass(1);

        run.Cluster.Kill(run.Cluster.Nodes[1], losesTail: false);
        run.Pass(30);

        Assert.Equal(Keys, run.CountListed());
        run.ReadSlowly();
    }

    [Fact]
    public void A_bucket_with_one_replica_stays_readable_while_one_of_three_nodes_leaves()
    {
        using var run = new Run(3, n: 1);
        run.Fill();
        var contact = run.Cluster.Nodes[0].Address;

        run.Await(run.Admin.LeaveAsync(contact, new NodeId("n2"), Limit));
        run.Await(run.Admin.CommitAsync(contact, run.Await(run.Admin.PlanAsync(contact, Limit)), Limit));

        run.ReadSlowly();
        Assert.Equal((Keys, 0), (run.Copies, run.Cluster.Nodes[1].Engine!.Figures.Keys));
    }

    private sealed class Run : IDisposable
    {
        private readonly DynamoClient _client;

        public Run(int nodes, int n, int spares = 0)
        {
            const string overrides = "dynamo.anti-entropy.interval = 60s\ndynamo.hints.interval = 60s\n";
            Cluster = new SimCluster(new SimWorld(1, keepLog: false), new SimOptions(nodes, spares, Overrides: overrides));
            (Admin, _client) = (Cluster.Admin("admin"), Cluster.Client("c1", resendsPuts: true));
            Pass(5);
            SetN(n);
            Pass(20);
        }

        public SimCluster Cluster { get; }

        public DynamoAdmin Admin { get; }

        public long Copies => Cluster.Nodes.Sum(node => node.Engine!.Figures.Keys);

        public T Await<T>(Task<T> task) => Cluster.Run(task, Limit);

        public void Pass(double seconds) => Cluster.World.RunFor(TimeSpan.FromSeconds(seconds));

        // R is 1 for an even N, so that a single lagging replica could answer.
        public void SetN(int n) => Await(Admin.SetBucketAsync(
            Cluster.Nodes[0].Address, StorageKey.DefaultBucket,
            BucketOptions.Default with { Quorum = new(n, (n + 1) / 2, (n / 2) + 1) }, TimeSpan.FromSeconds(2)));

        public void Put(int i) => Await(_client.PutAsync($"key-{i}", Encoding.UTF8.GetBytes($"{i}"), DynamoContext.None));

        public void Fill()
        {
            Pass(10);
            for (var i = 0; i < Keys; i++) Put(i);
        }

        public void Read(int i) =>
            Assert.Equal($"{i}", Encoding.UTF8.GetString(Assert.Single(Await(_client.GetAsync($"key-{i}")).Values).Span));

        // Each key once, because a get repairs it.
        public void ReadSlowly()
        {
            for (var i = 0; i < Keys; i++)
            {
                Read(i);
                Pass(0.3);
            }
        }

        public int CountListed() => Await(_client.ListAsync(StorageKey.DefaultBucket).CountAsync().AsTask());

        public string[] Warnings() =>
            [.. Cluster.Nodes.SelectMany(node => Await(Admin.StatusAsync(node.Address, Limit)).Warnings)];

        public void Dispose() => Cluster.Dispose();
    }
}
