using Dynamo.Client;
using Dynamo.Client.DataTypes;
using Dynamo.Client.Indexes;
using Dynamo.Client.Typed;
using Dynamo.Core.Linearizable;
using Dynamo.Core.Membership;
using Dynamo.Core.Patches;
using Dynamo.Core.Storage;
using Dynamo.Core.Versioning;
using Dynamo.Protocol;
using static Dynamo.Simulation.Tests.Linearizable.LinearizableStage;

namespace Dynamo.Simulation.Tests.Linearizable;

/// <summary>Requests for linearizable keys, and what the readers of their bucket see.</summary>
public sealed class RequestTests
{
    [Fact]
    public void Four_clients_of_eight_callers_increment_one_key_exactly() => Run(stage =>
    {
        var buckets = Enumerable.Range(0, 4)
            .Select(
                i => stage.Cluster.Client($"c{i}", resendsPuts: false).Bucket(Bucket, DynamoCodec.Document<int>())).ToArray();
        foreach (var bucket in buckets) stage.Await(bucket.GetAsync("sum"));

        stage.Cluster.Finish(
            Task.WhenAll([.. buckets.SelectMany(bucket => Enumerable.Repeat(bucket, 8)).Select(async bucket =>
        {
            for (var i = 0; i < 10; i++) await bucket.UpdateAsync("sum", sum => sum + 1);
        })]));

        Assert.Equal("320", stage.TextOf("sum"));
    });

    [Fact]
    public void One_read_answers_all_gets_that_wait_for_a_write() => Run(stage =>
    {
        const int Readers = 7;
        var claimed = stage.Claim("ann", "1");
        foreach (var node in stage.Cluster.Nodes) node.Disk.Stall = TimeSpan.FromMilliseconds(100);
        var put = stage.Client.PutIfUnchangedAsync(KeyOf("ann"), Bytes("2"), claimed.Context);
        stage.Pass(0.15);
        var gets = Enumerable.Range(0, Readers).Select(_ => stage.Client.GetAsync(KeyOf("ann"))).ToArray();
        stage.Pass(0.1);
        var reads = 0;
        stage.Cluster.World.Arrived += (_, message) =>
            reads += (message as StepBatch)?.Steps.Count(step => step.Step == RoundStep.Read) ?? 0;

        stage.Await(put);

        var results = stage.Await(Task.WhenAll(gets));
        Assert.All(results, got => Assert.Equal(Bytes("2"), Assert.Single(got.Values).ToArray()));
        var peers = stage.Cluster.Nodes.Count - 1;
        Assert.InRange(reads, 1, peers);
    });

    [Fact]
    public void Concurrent_overwrites_and_removals_read_again_and_leave_no_sibling() => Run(stage =>
    {
        var clients = Enumerable.Range(0, 4).Select(i => stage.Cluster.Client($"c{i}", resendsPuts: false)).ToArray();
        stage.Claim("ann", "first");

        stage.Cluster.Finish(Task.WhenAll([.. clients.Select(client => client.OverwriteAsync(KeyOf("ann"), Bytes("next")))]));
        Assert.Equal("next", stage.TextOf("ann"));
        stage.Cluster.Finish(
            Task.WhenAll(clients[0].OverwriteAsync(KeyOf("ann"), Bytes("last")), clients[1].RemoveAsync(KeyOf("ann"))));

        Assert.Contains(stage.TextOf("ann"), (string[])["", "last"]);
    });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_write_succeeds_three_seconds_after_its_first_primary_has_gone(bool isKilled) => Run(stage =>
    {
        var claimed = stage.Claim("ann", "1");
        var idle = Enumerable.Range(0, 10).Select(i =>
        {
            stage.Pass(0.23);
            return stage.Cluster.Client($"idle{i}", resendsPuts: false);
        }).ToArray();
        var first = stage.PrimariesOf("ann")[0];
        if (isKilled) stage.Cluster.Kill(first, losesTail: false);
        else first.Process.Pause();
        stage.Pass(3);

        // The idle clients ask for the cluster's state at different times.
        foreach (var (i, client) in idle.Index())
            claimed = stage.Await(client.PutIfUnchangedAsync(KeyOf("ann"), Bytes($"{i}"), claimed.Context));

        Assert.Equal($"{idle.Length - 1}", stage.TextOf("ann"));
    });

    [Theory]
    [InlineData(1, 1, 1)]
    [InlineData(1, 3, 2)]
    [InlineData(3, 1, 2)]
    [InlineData(3, 3, 1)]
    [InlineData(3, 3, 3)]
    public void No_request_fails_while_nodes_join(int nodes, int n, int joiners) => Run(
        isOn: false, options: new(nodes, joiners, Partitions: 16), test: stage =>
    {
        var patch = new BucketPatch(Bucket).With(BucketOption.Linearizable, 1).With(BucketOption.Fields[0], n);
        stage.Await(stage.Admin.PatchBucketAsync(stage.Contact, patch, LinearizableStage.Timeout));
        foreach (var spare in stage.Cluster.Nodes.Skip(nodes)) stage.Cluster.Start(spare);
        stage.Pass(3);
        foreach (var spare in stage.Cluster.Nodes.Skip(nodes))
            stage.Cluster.Finish(stage.Admin.StageAsync(stage.Contact, spare.Id, ChangeKind.Join, null, TimeSpan.FromSeconds(5)));
        var plan = stage.Await(stage.Admin.PlanAsync(stage.Contact, LinearizableStage.Timeout));
        List<Task> requests = [stage.Admin.CommitAsync(stage.Contact, plan, LinearizableStage.Timeout)];

        // Fast at first, while only some nodes know the plan.
        for (var i = 0; i < 100 || !stage.Cluster.Members.All(node => node.State.Ring is { IsSettled: true, Epoch: > 1 }); i++)
        {
            Assert.True(i < 2000, "the join does not end");
            requests.Add(stage.ClaimAsync($"k{i}", "1"));
            requests.Add(stage.Client.GetAsync(KeyOf($"k{i / 2}")));
            stage.Pass(i < 100 ? 0.002 : 0.02);
        }

        stage.Cluster.Finish(Task.WhenAll(requests));
    });

    [Fact]
    public void A_lone_founder_that_has_lost_the_option_with_its_disk_serves_no_stale_get() => Run(stage =>
    {
        stage.Claim("ann", "1");
        stage.Pass(1);
        var nodes = stage.Cluster.Nodes;
        foreach (var node in nodes) stage.Cluster.Kill(node, losesTail: false);
        nodes[0].Disk.Wipe();
        stage.Cluster.Start(nodes[0]);
        stage.Pass(40);

        var stale = new RequestSettings { AllowStale = true };
        Assert.False(stage.Await(stage.Client.TryGetAsync("ordinary", stale)).IsDone);
        Assert.False(stage.Await(stage.Client.TryGetAsync(KeyOf("ann"), stale)).IsDone);
    });

    [Fact]
    public void Without_a_majority_requests_fail_clearly_and_use_no_fallback() => Run(
        options: new(Nodes: 5, Partitions: 4), test: stage =>
    {
        stage.Claim("ann", "1");
        foreach (var node in stage.PrimariesOf("ann")[1..]) stage.Cluster.Kill(node, losesTail: false);
        stage.Pass(8);

        var get = stage.Fails<DynamoQuorumException>(stage.Client.GetAsync(KeyOf("ann"), new(R: 1) { AllowStale = true }));
        var put = stage.Fails<DynamoQuorumException>(
            stage.Client.PutAsync(KeyOf("ann"), Bytes("2"), DynamoContext.None, new(W: 1)));

        Assert.StartsWith("the key is linearizable, and only 1 of the 2 primaries needed have voted", get.Message);
        Assert.Matches(@"\(bucket names; missing: n\d, n\d\)$", get.Message);
        Assert.False(put.MayHaveTakenEffect);
        stage.Fails<DynamoQuorumException>(
            stage.Client.ListAsync(Bucket, default, new(R: 1) { AllowStale = true }).ToListAsync().AsTask());
        Assert.All(
            stage.Cluster.Members.Where(node => node.Process.IsAlive), node => Assert.Equal(0, node.Engine!.Figures.Hints));
    });

    [Fact]
    public void What_a_register_cannot_do_is_refused_with_its_cause() => Run(
        options: new(Nodes: 3, Partitions: 4, Overrides: "dynamo.limits.value-bytes = 2MiB\n"), test: stage =>
        {
            var (client, key) = (stage.Client, KeyOf("ann"));
            stage.Await(client.PutIfAbsentAsync(key, new byte[1 << 20]));
            stage.Await(client.OverwriteAsync(key, new byte[1 << 20]));

            Assert.Contains("its own n", stage.Fails<DynamoBadRequestException>(client.GetAsync(key, new(N: 2))).Message);
            Assert.Contains("data types", stage.Fails<DynamoBadRequestException>(
                client.ApplyAsync(key, DynamoUpdate.Increment())).Message);
            Assert.Contains("1048576", stage.Fails<DynamoBadRequestException>(
                client.OverwriteAsync(key, new byte[(1 << 20) + 1])).Message);
            Assert.Contains("read it first", stage.Fails<DynamoConditionException>(
                client.PutAsync(key, Bytes("2"), DynamoContext.None)).Message);
        });

    [Fact]
    public void Large_records_that_differ_are_read_although_they_share_no_message() => Run(stage =>
    {
        string[] names = [.. Enumerable.Range(0, 6).Select(i => $"k{i}")];
        var away = stage.Cluster.Nodes[0];
        stage.Cluster.Kill(away, losesTail: false);
        stage.Pass(5);
        foreach (var name in names) stage.Await(stage.Client.PutIfAbsentAsync(KeyOf(name), new byte[400 << 10]));
        stage.Cluster.World.StallsRepair = true;
        stage.Cluster.Start(away);
        stage.Cluster.Kill(stage.Cluster.Nodes[1], losesTail: false);
        stage.Pass(8);

        var results = stage.Await(stage.Client.GetBatchAsync(names.Select(KeyOf)));

        Assert.All(results, got => Assert.Equal(400 << 10, Assert.Single(got.Values).Length));
    });

    [Fact]
    public void A_full_disk_refuses_puts_and_still_serves_gets_and_deletes() => Run(stage =>
    {
        stage.Claim("ann", "1");
        stage.Abandon("bob", "2");
        foreach (var node in stage.Cluster.Nodes) node.Disk.Room = DiskRoom.DeletesOnly;
        stage.Pass(2);

        Assert.False(stage.Fails<DynamoUnavailableException>(stage.ClaimAsync("cyd", "3")).MayHaveTakenEffect);

        Assert.Equal("2", stage.TextOf("bob"));
        Assert.False(stage.Get("cyd").IsFound);
        Assert.True(stage.Await(stage.Client.RemoveAsync(KeyOf("ann"))));
    });

    [Fact]
    public void A_first_primary_with_a_stalled_disk_passes_writes_on() => Run(stage =>
    {
        stage.PrimariesOf("ann")[0].Disk.Stall = TimeSpan.FromSeconds(60);

        stage.Claim("ann", "1");

        Assert.Equal("1", stage.TextOf("ann"));
    });

    [Fact]
    public void An_acknowledged_write_is_synced_although_the_stores_run_without_syncs() => Run(
        options: new(Nodes: 3, Partitions: 4, SyncsCommits: false), test: stage =>
        {
            stage.Claim("ann", "1");

            foreach (var node in stage.Cluster.Nodes) stage.Cluster.Kill(node, losesTail: true);
            foreach (var node in stage.Cluster.Nodes) stage.Cluster.Start(node);

            Assert.InRange(stage.RecordsOf("ann").Count(record => !record.IsGone(0)), 2, 3);
        });

    [Fact]
    public void An_expired_value_gets_a_tombstone_of_its_own_without_any_request() => Run(stage =>
    {
        var lease = stage.Claim("ann", "1", TimeSpan.FromSeconds(1));
        var dot = stage.RecordsOf("ann")[0].LoneDot;

        stage.Pass(8);

        Assert.All(
            stage.RecordsOf("ann"), record => Assert.True(record.Siblings is [{ IsTombstone: true } end] && end.Dot != dot));
        stage.Fails<DynamoConditionException>(stage.Client.PutIfUnchangedAsync(KeyOf("ann"), Bytes("2"), lease.Context));
    });

    [Fact]
    public void An_abandoned_proposal_is_hidden_until_the_first_primary_finishes_it() => Run(stage =>
    {
        stage.Cluster.Finish(
            stage.Admin.SetFeedAsync(stage.Contact, Bucket, TimeSpan.FromHours(1), LinearizableStage.Timeout));
        stage.Abandon("ann", "1");
        stage.Pass(1);
        Assert.Empty(stage.List());
        Assert.Empty(Changes(stage));

        stage.Pass(20);

        Assert.Equal(["ann"], stage.List());
        Assert.Single(Changes(stage));
    }, options: new(Nodes: 3, Partitions: 4, Overrides: "dynamo.clock.max-skew = 10s\n"));

    [Fact]
    public void A_round_that_changes_nothing_keeps_the_context() => Run(stage =>
    {
        var claimed = stage.Claim("ann", "1");
        stage.Pass(1);
        var key = new RecordKey(KeyOf("ann").ToStorageKey());
        var promise = new MergeIn(key, Ballots.Promise(stage.RecordsOf("ann")[0].Promised() + 1), default);
        foreach (var node in stage.PrimariesOf("ann")) stage.Await(node.Engine!.WriteAsync([promise]));

        Assert.Equal(claimed.Context, stage.Get("ann").Context);
        stage.Pass(1);
        Assert.False(stage.RecordsOf("ann")[0].IsOpen());
    });

    [Fact]
    public void A_drop_deletes_an_abandoned_proposal_too() => Run(stage =>
    {
        stage.Claim("ann", "1");
        stage.Abandon("bob", "2");
        stage.Pass(2);
        Assert.Equal(["ann"], stage.List());

        var drop = stage.Admin.DropBucketAsync(stage.Contact, stage.Client, Bucket, LinearizableStage.Timeout);
        Assert.Empty(stage.Await(drop).Unreached);

        Assert.Equal("", stage.TextOf("ann") + stage.TextOf("bob"));
    }, options: new(Nodes: 3, Partitions: 4, Overrides: "dynamo.clock.max-skew = 10s\n"));

    [Fact]
    public void A_program_s_handoff_cannot_bypass_the_rounds() => Run(stage =>
    {
        var set = VersionSet.Of(new Write(CausalContext.Empty, Bytes("1"), false, 1, 0), new Dot(new(new StoreId(1), 1), 1));
        WriteItem[] items =
        [
            .. new[] { KeyOf("ann"), new DynamoKey("ann", "other") }
                .Select(key => new WriteItem(key.ToStorageKey(), set, null, default, WriteCause.Transfer)),
        ];
        var node = stage.Cluster.State.Members.Values.First();

        var answers = stage.Await(stage.Admin.Nodes.AskAsync<WriteAnswers>(
            node, NodePaths.Replica, new WriteBatch([.. items]), LinearizableStage.Timeout, default));

        Assert.Equal([WriteOutcome.Refused, WriteOutcome.Synced], answers.Outcomes.ToArray());
    });

    [Fact]
    public void A_declared_index_follows_the_bucket() => Run(stage =>
    {
        stage.Cluster.Finish(
            stage.Admin.DeclareIndexAsync(stage.Contact, Bucket, "city", new("city"), LinearizableStage.Timeout));
        stage.Claim("ann", """{"city":"Oslo"}""");
        stage.Claim("bob", """{"city":"Oslo"}""");
        stage.Await(stage.Client.OverwriteAsync(KeyOf("bob"), Bytes("""{"city":"Rome"}""")));
        stage.Pass(10);

        var found = stage.Client.DeclaredIndex(Bucket, "city").FindAsync(new("Oslo") { CatchUp = true });

        Assert.Equal([KeyOf("ann")], stage.Await(found.Select(item => item.Key).ToListAsync().AsTask()));
    });

    private static List<DynamoChange> Changes(LinearizableStage stage) => stage.Await(
        stage.Client.WatchAsync(new(Bucket) { UntilCaughtUp = true }).SelectMany(page => page.Changes).ToListAsync()
            .AsTask());
}
