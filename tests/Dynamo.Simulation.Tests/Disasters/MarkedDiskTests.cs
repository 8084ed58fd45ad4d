using Dynamo.Client;
using Dynamo.Client.Admin;
using Dynamo.Core.Buckets;
using Dynamo.Core.Membership;
using Dynamo.Simulation.Tests.World;

namespace Dynamo.Simulation.Tests.Disasters;

/// <summary>What a marked disk brings into a cluster with another id.</summary>
public sealed class MarkedDiskTests
{
    private const string Bucket = "shop";
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5), Limit = DisasterSite.Limit;
    private static readonly BucketOptions Usual = BucketOptions.Default;

    [Fact]
    public void A_ttl_that_the_operator_has_removed_stays_removed() => Run(stage =>
    {
        foreach (var ttlMs in (long[])[86_400_000, 3_600_000, 3000]) stage.Set(Usual with { TtlMs = ttlMs });
        stage.Rebuild();
        stage.Set(Usual with { TtlMs = 3000 });
        stage.Set(Usual);

        stage.JoinOriginal();

        Assert.Equal(Usual, stage.Options);
        Assert.DoesNotContain("--ttl", stage.Status, StringComparison.Ordinal);
    });

    [Fact]
    public void Status_names_the_command_for_a_ttl_and_an_n_until_the_operator_has_decided() => Run(stage =>
    {
        stage.Set(Usual with { TtlMs = 3000, Quorum = Usual.Quorum with { N = 2 }, WarnSiblings = 7 });
        stage.Rebuild();

        stage.JoinOriginal();

        Assert.Equal(Usual with { WarnSiblings = 7 }, stage.Options);
        Assert.Contains("'dynamo admin bucket shop --n 2 --ttl 3000ms'", stage.Status, StringComparison.Ordinal);

        stage.Set(stage.Options);

        Assert.DoesNotContain("--ttl", stage.Status, StringComparison.Ordinal);
    });

    [Fact]
    public void A_disk_brings_no_link() => Run(stage =>
    {
        var west = new SimCluster(stage.Cluster.World, OptionsOf("west"));
        west.AwaitFounding();
        stage.Cluster.Finish(stage.Admin.LinkAsync(stage.Contact, west.Nodes[0].Address, Limit));
        stage.Wait(10);
        stage.Rebuild();

        stage.JoinOriginal();
        // The store must have forgotten the link too.
        stage.Cluster.SwapDisks([stage.Cluster.Nodes[2]], _ => { });
        stage.Wait(10);

        Assert.Empty(stage.State.Links.Datacenters);
        Assert.All(stage.Cluster.Members, node =>
            Assert.Null(stage.Cluster.Run(stage.Admin.Nodes.WhyUnreadyAsync(node.Address, Timeout, default), Limit)));
    });

    [Fact]
    public void Status_counts_the_keys_with_two_winners_until_they_are_resolved() => Run(stage =>
    {
        Claim("original", ["ann", "bob", "only-there"]);
        stage.Rebuild();
        Claim("stopgap", ["ann", "bob", "only-here"]);

        stage.JoinOriginal();
        Assert.Contains("2 keys of the linearizable bucket names have two winners", stage.Status, StringComparison.Ordinal);

        stage.Cluster.SwapDisks([.. stage.Cluster.Members], _ => { });
        stage.Wait(20);
        stage.AcceptLosses();
        var client = stage.Cluster.Client("resolver", resendsPuts: false);
        Resolve("ann");
        Assert.Contains("1 keys of the linearizable bucket names have two winners", stage.Status, StringComparison.Ordinal);

        Resolve("bob");
        Assert.DoesNotContain("two winners", stage.Status, StringComparison.Ordinal);

        void Claim(string writer, string[] names)
        {
            stage.Cluster.Finish(stage.Admin.SetLinearizableAsync(stage.Contact, "names", isLinearizable: true, Timeout));
            var claimer = stage.Cluster.Client(writer, resendsPuts: false);
            foreach (var name in names) stage.Cluster.Finish(claimer.PutIfAbsentAsync(new DynamoKey(name, "names"), new byte[1]));
        }

        void Resolve(string name)
        {
            var key = new DynamoKey(name, "names");
            var read = stage.Cluster.Run(client.GetAsync(key), Limit);
            stage.Cluster.Finish(client.PutAsync(key, new byte[2], read.Context));
            stage.Wait(20);
        }
    });

    [Fact]
    public void A_bucket_that_the_disk_makes_linearizable_keeps_its_keys_and_status_counts_their_siblings() => Run(stage =>
    {
        var (plain, raced) = (new DynamoKey("plain", "names"), new DynamoKey("raced", "names"));
        stage.Cluster.Finish(stage.Admin.SetLinearizableAsync(stage.Contact, "names", isLinearizable: true, Timeout));
        stage.Rebuild();
        var client = stage.Cluster.Client("stopgap", resendsPuts: false);
        foreach (var (index, key) in new[] { plain, raced, raced }.Index())
            stage.Cluster.Finish(client.PutAsync(key, new byte[index + 1], DynamoContext.None));

        stage.JoinOriginal();

        Assert.Contains("1 keys of the linearizable bucket names have two winners", stage.Status, StringComparison.Ordinal);
        Assert.Equal(2, stage.Cluster.Run(client.GetAsync(raced), Limit).Values.Count);
        var read = stage.Cluster.Run(client.GetAsync(plain), Limit);
        Assert.Single(read.Values);
        Assert.False(stage.Cluster.Run(client.TryPutIfAbsentAsync(plain, new byte[1]), Limit).IsDone);
        Assert.True(stage.Cluster.Run(client.TryPutIfUnchangedAsync(plain, new byte[1], read.Context), Limit).IsDone);
        Assert.False(stage.Cluster.Run(client.TryPutIfUnchangedAsync(plain, new byte[1], read.Context), Limit).IsDone);
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_copy_from_before_a_new_conflict_mode_joins_the_recovery(bool isLate) => Run(stage =>
    {
        var (cluster, older) = (stage.Cluster, stage.Cluster.Nodes[2]);
        var attachSnapshot = older.Disk.Copy(isMarked: true);
        stage.Set(Usual with { Conflicts = ConflictMode.LastWriteWins });
        cluster.SwapDisks([.. cluster.Members], node => (node == older ? attachSnapshot : node.Disk.Copy(isMarked: true))());
        stage.Wait(3);
        if (isLate) cluster.Kill(older, losesTail: false);

        var recovered = cluster.Run(stage.Admin.InitFromCopiesAsync(stage.Contact, acceptsAbsent: isLate, Timeout), Limit);
        if (isLate) cluster.Start(older);
        stage.Wait(isLate ? 10 : 1);

        Assert.All(cluster.Members, node => Assert.Equal(recovered.Id, node.ClusterId));
        Assert.Equal(ConflictMode.LastWriteWins, stage.Options.Conflicts);
    });

    [Fact]
    public void A_copy_with_a_newer_conflict_mode_than_the_recovery_waits_and_init_says_why() => Run(stage =>
    {
        var (cluster, newer) = (stage.Cluster, stage.Cluster.Nodes[2]);
        var snapshots = cluster.Members.ToDictionary(node => node, node => node.Disk.Copy(isMarked: true));
        stage.Set(Usual with { Conflicts = ConflictMode.LastWriteWins });
        snapshots[newer] = newer.Disk.Copy(isMarked: true);
        cluster.SwapDisks([.. cluster.Members], node => snapshots[node]());
        stage.Wait(3);
        cluster.Kill(newer, losesTail: false);
        cluster.Finish(stage.Admin.InitFromCopiesAsync(stage.Contact, acceptsAbsent: true, Timeout));
        cluster.Start(newer);
        stage.Wait(10);

        var refusal = Assert.Throws<DynamoUnavailableException>(
            () => cluster.Finish(stage.Admin.InitFromCopiesAsync(stage.Contact, acceptsAbsent: true, Timeout)));

        Assert.Null(newer.ClusterId);
        Assert.Contains("dynamo admin bucket shop --conflicts last-write-wins", refusal.Message, StringComparison.Ordinal);
    });

    private static SimOptions OptionsOf(string site) => DisasterSite.OptionsOf(nodes: 3, hasSingle: false) with { Site = site };

    [Fact]
    public void A_mark_outlasts_a_crash_before_the_node_has_started() => Run(stage =>
    {
        stage.Rebuild();

        stage.JoinOriginal(crashesAtFirstStart: true);
    });

    private static void Run(Action<Stage> test) => OwnThread.Run(() =>
    {
        using var cluster = new SimCluster(new SimWorld(1), OptionsOf("east"));
        test(new Stage(DisasterSite.Open(cluster)));
    });

    private sealed class Stage(DisasterSite site)
    {
        private readonly DisasterOperator _operator = new(site);
        private Action? _attachOriginal;

        public SimCluster Cluster => site.Cluster;

        public DynamoAdmin Admin => _operator.Admin;

        public NodeAddress Contact => Cluster.Nodes[0].Address;

        public string Status => _operator.Status;

        public ClusterState State => Cluster.Run(Admin.DirectoryAsync(Contact, Timeout), Limit).State;

        public BucketOptions Options => State.OptionsOf(Bucket, Usual);

        public void AcceptLosses() => _operator.AcceptLosses();

        public void Wait(int seconds) => site.Wait(seconds);

        public void Set(BucketOptions options)
        {
            Cluster.Finish(Admin.SetBucketAsync(Contact, Bucket, options, Timeout));
            Wait(3);
        }

        /// <summary>All nodes start empty, and form a new cluster.</summary>
        public void Rebuild()
        {
            Wait(2);
            _attachOriginal = Cluster.Nodes[2].Disk.Copy(isMarked: true);
            Cluster.StartEmpty([.. Cluster.Members]);
            Cluster.Init();
            Wait(4);
        }

        public void JoinOriginal(bool crashesAtFirstStart = false)
        {
            Cluster.SwapDisks([Cluster.Nodes[2]], _ => _attachOriginal!());
            if (crashesAtFirstStart) Cluster.SwapDisks([Cluster.Nodes[2]], _ => { });
            Wait(30);
            Assert.Equal(Cluster.Nodes[0].ClusterId, Cluster.Nodes[2].ClusterId);
        }
    }
}
