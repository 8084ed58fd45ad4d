using Dynamo.Actors.Membership;
using Dynamo.Client;
using Dynamo.Core.Buckets;
using Dynamo.Core.Membership;
using Dynamo.Core.Patches;
using Dynamo.Core.Storage;
using Dynamo.Core.Versioning;
using Dynamo.Protocol;
using Dynamo.Simulation.Tests.Links;
using Dynamo.Simulation.Tests.World;
using static Dynamo.Simulation.Tests.Linearizable.LinearizableStage;

namespace Dynamo.Simulation.Tests.Linearizable;

/// <summary>Turning the option on and off, and the options that a linearizable bucket keeps.</summary>
public sealed class SwitchTests
{
    private static readonly BucketPatch On = new BucketPatch(Bucket).With(BucketOption.Linearizable, 1);

    [Fact]
    public void A_bucket_with_a_value_is_refused_and_stays_writable() => Run(isOn: false, test: stage =>
    {
        stage.Claim("ann", "1");

        var refusal = stage.Fails<DynamoBadRequestException>(stage.SwitchAsync(isOn: true));

        Assert.Contains("needs an empty bucket", refusal.Message);
        Assert.DoesNotContain(stage.Cluster.Nodes, node => node.State.Buckets.ContainsKey(Bucket));
        stage.Claim("bob", "2");
    });

    [Fact]
    public void A_value_that_is_only_in_a_hint_is_found() => Run(
        isOn: false, options: new(Nodes: 5, Partitions: 4, Overrides: "dynamo.hints.interval = 60s\n"), test: stage =>
    {
        var primaries = stage.PrimariesOf("ann");
        foreach (var node in primaries) stage.Cluster.Kill(node, losesTail: false);
        stage.Pass(8);
        Assert.Contains(Enumerable.Range(0, 4), _ => stage.Await(
            stage.Client.TryPutAsync(KeyOf("ann"), Bytes("1"), DynamoContext.None)).IsDone);
        // The coordinator gives up on the third copy, which a primary would otherwise get as it starts.
        stage.Pass(6);
        foreach (var node in primaries) stage.Cluster.Start(node);
        stage.Pass(8);
        Assert.All(stage.RecordsOf("ann"), record => Assert.True(record.IsEmpty));

        stage.Fails<DynamoBadRequestException>(stage.SwitchAsync(isOn: true));
    });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_write_that_races_with_the_switch_either_fails_or_makes_it_go_back(bool isOn)
    {
        var outcomes = new HashSet<bool>();
        Run(isOn: !isOn, test: stage =>
        {
            for (var delayMs = 0; delayMs < 60; delayMs += 2)
            {
                var switching = stage.SwitchAsync(isOn);
                stage.Pass(delayMs / 1000d);
                var put = stage.Await(DynamoResult.OfAsync(stage.ClaimAsync("ann", "1")));
                stage.Await(Task.WhenAny(switching));
                var isSwitched = switching.IsCompletedSuccessfully;
                Assert.Equal(isSwitched == isOn, stage.IsOn);
                outcomes.Add(isSwitched);
                // The write has the mode that the bucket has now.
                if (put.IsDone) Assert.Equal(stage.IsOn, stage.RecordsOf("ann").Any(IsMadeByRound));
                stage.Await(stage.Client.RemoveAsync(KeyOf("ann")));
                stage.Pass(1);
                stage.Switch(!isOn);
            }
        });
        Assert.Equal(2, outcomes.Count);

        static bool IsMadeByRound(VersionSet record) =>
            record.Siblings is [{ IsTombstone: false, Dot.Count: > 1_000_000 }];
    }

    [Theory]
    [InlineData(null)]
    [InlineData(0L)]
    public void A_switch_that_goes_back_changes_no_option(long? linearizable) => Run(isOn: false, test: stage =>
    {
        if (linearizable == 0) stage.Switch(isOn: false);
        var options = BucketOptions.Default with { Conflicts = ConflictMode.LastWriteWins, Quorum = new(3, 1, 1) };
        stage.Await(stage.Admin.SetBucketAsync(stage.Contact, Bucket, options, LinearizableStage.Timeout));
        var before = stage.Cluster.State.BucketTable[Bucket];
        var patch = On.With(BucketOption.Fields[0], 2).With(BucketOption.Feed, 60_000);

        var switching = stage.Admin.PatchBucketAsync(stage.Contact, patch, LinearizableStage.Timeout);
        StoreOnceTurningOn(stage.Cluster);

        Assert.Contains("needs an empty bucket", stage.Fails<DynamoBadRequestException>(switching).Message);
        Assert.All(stage.Cluster.Nodes, node =>
        {
            Assert.Equal(before, node.State.BucketTable[Bucket] with { Registers = before.Registers });
            Assert.Equal(linearizable, BucketOption.Linearizable.Get(node.State, Bucket));
        });
        stage.Switch(isOn: false);
        Assert.Equal(0, BucketOption.Linearizable.Get(stage.Cluster.State, Bucket));
    });

    [Fact]
    public void A_switch_that_goes_back_leaves_the_bucket_in_all_sites() => TwoSites.Run(sites =>
    {
        sites.Link();

        var switching = sites.East.Admin.PatchBucketAsync(sites.East.Contact, On, TwoSites.Limit);
        StoreOnceTurningOn(sites.East.Cluster);

        Assert.Throws<DynamoBadRequestException>(() => sites.Finish(switching));
        Assert.DoesNotContain(Bucket, sites.East.Info.Buckets.Keys);
        Assert.DoesNotContain(Bucket, sites.East.Cluster.State.Buckets.Keys);
    });

    [Fact]
    public void An_off_with_an_invalid_option_leaves_the_bucket_linearizable() => Run(stage =>
    {
        var patch = new BucketPatch(Bucket).With(BucketOption.Linearizable, 0).With(BucketOption.Fields[1], 7);

        stage.Fails<DynamoBadRequestException>(
            stage.Admin.PatchBucketAsync(stage.Contact, patch, LinearizableStage.Timeout));

        Assert.True(stage.IsOn);
    });

    [Fact]
    public void A_bucket_serves_although_an_older_node_has_finished_its_switch_without_options() => Run(
        isOn: false, test: stage =>
    {
        var on = new NamedRegister(Bucket, LinearizableBuckets.Register, new(1, $"{Linearizability.On}"));
        stage.Cluster.Nodes[0].Root.Tell(new ChangeState(state => state.With(on)), sender: null);
        stage.Pass(5);

        stage.Claim("ann", "1");

        Assert.Equal(new QuorumRules(3, 2, 2, 2, 2), stage.Cluster.State.Buckets[Bucket].Options.Quorum);
    });

    [Fact]
    public void The_switch_needs_every_member() => Run(isOn: false, test: stage =>
    {
        stage.Cluster.Kill(stage.Cluster.Nodes[2], losesTail: false);
        stage.Pass(8);

        Assert.Contains("has not reached n3", stage.Fails<DynamoUnavailableException>(stage.SwitchAsync(isOn: true)).Message);

        Assert.False(stage.IsOn);
        stage.Claim("ann", "1");
    });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void An_interrupted_switch_is_reported_and_ended_by_either_command(bool isOn) => Run(isOn: false, test: stage =>
    {
        var order = new SwitchLinearizable(Bucket, Linearizability.TurningOn, FromVersion: 0);
        stage.Await(
            stage.Admin.Nodes.AskGossiperAsync<Acknowledged>(stage.Contact, order, LinearizableStage.Timeout, default));
        stage.Pass(5);
        var refused = stage.Fails<DynamoUnavailableException>(stage.ClaimAsync("ann", "1"));
        Assert.Contains("is being switched", refused.Message);
        Assert.False(refused.MayHaveTakenEffect);
        Assert.False(stage.Get("ann").IsFound);
        Assert.Contains(stage.Await(stage.Admin.StatusAsync(stage.Contact, LinearizableStage.Timeout))
            .Warnings, text => text.Contains("--linearizable"));

        stage.Switch(isOn);

        Assert.Equal(isOn, stage.IsOn);
        stage.Claim("ann", "1");
    });

    [Fact]
    public void Concurrent_switches_through_different_nodes_all_succeed() => Run(isOn: false, test: stage =>
    {
        stage.Cluster.Finish(Task.WhenAll([.. stage.Cluster.Nodes.Select(node =>
            stage.Admin.SetLinearizableAsync(node.Address, Bucket, isLinearizable: true, LinearizableStage.Timeout))]));

        Assert.All(stage.Cluster.Nodes, node => Assert.Equal(Linearizability.On, node.State.LinearizabilityOf(Bucket)));
    });

    [Fact]
    public void After_off_a_key_with_ballots_is_an_ordinary_one() => Run(stage =>
    {
        stage.Claim("ann", "1");
        stage.Fails<DynamoBadRequestException>(stage.SwitchAsync(isOn: false));
        stage.Await(stage.Client.RemoveAsync(KeyOf("ann")));
        stage.Pass(1);
        stage.Switch(isOn: false);

        var claimed = stage.Claim("ann", "2");
        stage.Await(stage.Client.PutIfUnchangedAsync(KeyOf("ann"), Bytes("3"), claimed.Context));
        stage.Await(stage.Client.PutAsync(KeyOf("ann"), Bytes("4"), DynamoContext.None));

        Assert.Equal("3,4", stage.TextOf("ann"));
    });

    [Theory]
    [InlineData("n", 2, "N of a linearizable bucket cannot change")]
    [InlineData("w", 1, "has w = 2")]
    [InlineData("conflicts", 1, "has conflicts = siblings")]
    public void Pinned_options_cannot_change(string option, long value, string reason) => Run(stage =>
    {
        var patch = new BucketPatch(Bucket).With(BucketOption.Fields.Single(field => field.Name == option), value);

        var refusal = stage.Fails<DynamoBadRequestException>(
            stage.Admin.PatchBucketAsync(stage.Contact, patch, LinearizableStage.Timeout));

        Assert.Contains(reason, refusal.Message);
    });

    [Fact]
    public void The_switch_may_set_another_N_and_ends_once_the_bucket_serves() => Run(
        isOn: false, options: new(Nodes: 5, Partitions: 4), test: stage =>
    {
        var patch = new BucketPatch(Bucket).With(BucketOption.Fields[0], 5).With(BucketOption.Linearizable, 1);

        var bucket = stage.Await(stage.Admin.PatchBucketAsync(stage.Contact, patch, LinearizableStage.Timeout));

        Assert.Equal(new QuorumRules(5, 3, 3, 3, 3), bucket.Options.Quorum);
        Assert.Equal(3, stage.Claim("ann", "1").Took.Count);
    });

    [Fact]
    public void A_concurrent_change_to_last_write_wins_loses() => Run(stage =>
    {
        var state = stage.Cluster.State;
        var entry = state.Buckets[Bucket];
        var rival = state.With(
            Bucket, new BucketEntry(entry.Version + 1, entry.Options with { Conflicts = ConflictMode.LastWriteWins }));

        var reconciled = LinearizableSwitch.Reconcile(rival, "sim", BucketOptions.Default);

        Assert.Equal(entry.Options, reconciled.Buckets[Bucket].Options);
    });

    [Fact]
    public void The_buckets_of_index_entries_cannot_have_the_option() => Run(isOn: false, test: stage =>
        Assert.Contains(
            "index entries", stage.Fails<DynamoBadRequestException>(stage.SwitchAsync(isOn: true, "indexes.sim")).Message));

    [Fact]
    public void One_node_with_an_N_of_three_serves_the_bucket() => Run(options: new(Nodes: 1, Partitions: 4), test: stage =>
    {
        stage.Claim("ann", "1");

        stage.Fails<DynamoConditionException>(stage.ClaimAsync("ann", "2"));
        Assert.Equal(["ann"], stage.List());
    });

    [Fact]
    public void The_bucket_stays_in_its_site_although_a_peer_widens_it() => TwoSites.Run(sites =>
    {
        sites.Link();
        sites.Finish(sites.East.Admin.SetLinearizableAsync(sites.East.Contact, Bucket, isLinearizable: true, TwoSites.Limit));
        sites.Finish(sites.East.Client.PutIfAbsentAsync(KeyOf("ann"), Bytes("east")));

        sites.Finish(sites.West.Admin.SetBucketDatacentersAsync(sites.West.Contact, Bucket, [], TwoSites.Limit)
            .ContinueWith(_ => { }, TaskContinuationOptions.ExecuteSynchronously));
        sites.Finish(sites.West.Client.TryPutAsync(KeyOf("ann"), Bytes("west"), DynamoContext.None));
        sites.Wait(20);

        Assert.Equal(Bytes("east"), Assert.Single(sites.East.Get(KeyOf("ann")).Values).ToArray());
        Assert.Equal(["east"], sites.West.Info.Buckets[Bucket]);
        Assert.False(sites.West.Cluster.State.IsLinearizable(Bucket));
    });

    [Fact]
    public void Only_a_site_that_holds_a_bucket_sets_its_shared_options() => TwoSites.Run(sites =>
    {
        var ttl = new BucketPatch(Bucket).With(BucketOption.Fields.Single(option => option.Name == "ttl"), 5000);
        var conflicts = new BucketPatch(Bucket).With(
            BucketOption.Fields.Single(option => option.Name == "conflicts"), (long)ConflictMode.LastWriteWins);
        var readQuorum = new BucketPatch(Bucket).With(BucketOption.Fields[1], 1);
        Assert.Null(sites.West.Info.SharedOptionsNotice(ttl));
        sites.Link();
        Assert.EndsWith("the bucket names in east, west", sites.West.Info.SharedOptionsNotice(ttl));
        sites.Finish(sites.East.Admin.PatchBucketAsync(sites.East.Contact, On, TwoSites.Limit));
        sites.Wait(5);

        BucketPatch[] registers =
        [
            new BucketPatch(Bucket).With(BucketOption.Protected, 1), new BucketPatch(Bucket).With(BucketOption.Protected, 0),
            new BucketPatch(Bucket).With(BucketOption.Feed, 3_600_000),
        ];
        Assert.All([ttl, conflicts, .. registers], patch => Assert.Equal(
            "bucket names stays in east: set --ttl, --conflicts, --protected and --feed there",
            Assert.Throws<DynamoBadRequestException>(() => PatchInWest(patch)).Message));
        PatchInWest(readQuorum);
        sites.Wait(5);

        Assert.Equal(0, sites.East.Cluster.State.Buckets[Bucket].Options.TtlMs);
        Assert.Null(sites.East.Info.SharedOptionsNotice(ttl));
        Assert.Null(sites.West.Info.SharedOptionsNotice(readQuorum));

        void PatchInWest(BucketPatch patch) =>
            sites.Finish(sites.West.Admin.PatchBucketAsync(sites.West.Contact, patch, TwoSites.Limit));
    });

    [Fact]
    public void A_linked_site_with_a_record_of_the_bucket_prevents_the_switch() => TwoSites.Run(sites =>
    {
        sites.Link();
        sites.Cut();
        sites.West.Put(KeyOf("ann"));

        Assert.ThrowsAny<DynamoException>(() =>
            sites.Finish(
                sites.East.Admin.SetLinearizableAsync(sites.East.Contact, Bucket, isLinearizable: true, TwoSites.Limit)));

        Assert.Equal(Linearizability.Off, sites.East.Cluster.State.LinearizabilityOf(Bucket));
    });

    // As a put does that was in flight when the switch began.
    private static void StoreOnceTurningOn(SimCluster cluster)
    {
        var node = cluster.Nodes[0];
        Assert.True(cluster.World.RunUntil(
            () => node.State.LinearizabilityOf(Bucket) == Linearizability.TurningOn, TimeSpan.FromMinutes(1)));
        var put = new Write(CausalContext.Empty, Bytes("1"), IsTombstone: false, WriteId: 1, TimestampMs: 0);
        var set = VersionSet.Of(put, new Dot(new Tenure(new StoreId(1), 1), 1));
        var merge = new MergeIn(new(KeyOf("ann").ToStorageKey()), set, ConflictMode.Siblings);
        cluster.Finish(node.Engine!.WriteAsync([merge]));
    }
}
