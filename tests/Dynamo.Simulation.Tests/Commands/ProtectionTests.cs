using Dynamo.Backup;
using Dynamo.Backup.Restore;
using Dynamo.Backup.Tests;
using Dynamo.Client;
using Dynamo.Client.Admin;
using Dynamo.Core.Buckets;
using Dynamo.Core.Membership;
using Dynamo.Simulation.Tests.World;
using Dynamo.Tests.Checker;

namespace Dynamo.Simulation.Tests.Commands;

/// <summary>Commands obey a bucket's protection, also if their contact has not heard of the last change.</summary>
public sealed class ProtectionTests
{
    private const string Bucket = Workload.Scratch;
    private const long HourMs = 3_600_000;
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    public enum Guarded { Drop, Restore, ShorterTtl }

    public static TheoryData<Guarded> Commands => [.. Enum.GetValues<Guarded>()];

    [Theory]
    [MemberData(nameof(Commands))]
    public void A_distant_operator_whose_contact_is_cut_off_is_refused(Guarded command) => Run(stage =>
    {
        stage.Isolate(stage.Last);
        stage.Protect(stage.First, true);
        var oneWay = TimeSpan.FromMilliseconds(250);
        stage.Run.Cluster.World.Network.Faults = new(oneWay, oneWay);

        var refusal = Assert.Throws<DynamoBadRequestException>(() => stage.Send(command, stage.Last));

        Assert.StartsWith($"bucket {Bucket} is protected", refusal.Message);
        stage.Run.Cluster.World.Network.Faults = LinkFaults.None;
        stage.AssertUnharmed();
    });

    [Theory]
    [MemberData(nameof(Commands))]
    public void A_command_through_a_removed_node_is_refused(Guarded command) => Run(stage =>
    {
        stage.Isolate(stage.Last);
        stage.Run.Commit(stage.First, ChangeKind.ForceRemove, stage.Last);
        stage.Run.Pass(20);
        stage.Protect(stage.First, true);

        var refusal = Assert.Throws<DynamoBadRequestException>(() => stage.Send(command, stage.Last));

        Assert.StartsWith($"bucket {Bucket} is protected", refusal.Message);
        stage.AssertUnharmed();
    });

    [Theory]
    [MemberData(nameof(Commands))]
    public void A_command_that_reaches_fewer_than_half_of_the_members_is_refused(Guarded command) => Run(stage =>
    {
        stage.Isolate(stage.Last);
        stage.Protect(stage.First, true);
        stage.Run.Kill(stage.Run.Nodes[..^1]);

        var refusal = Assert.Throws<DynamoUnavailableException>(() => stage.Send(command, stage.Last));

        Assert.Contains("needs half of the members, and has not reached n1, n2", refusal.Message);
        Assert.False(refusal.MayHaveTakenEffect);
        stage.Run.Start(stage.Run.Nodes[..^1]);
        stage.AssertUnharmed();
    });

    [Theory]
    [MemberData(nameof(Commands))]
    public void A_member_that_has_missed_the_end_of_the_protection_prevents_nothing(Guarded command) => Run(stage =>
    {
        stage.Protect(stage.First, true);
        stage.Isolate(stage.Last);
        stage.Protect(stage.First, false);

        stage.Send(command, stage.First);

        Assert.True(stage.Run.Await(stage.Admin.IsProtectedAsync(stage.Last.Address, Bucket, Timeout)));
    });

    [Fact]
    public void A_TTL_is_compared_with_the_newest_one_and_not_with_that_of_the_contact() => Run(stage =>
    {
        stage.SetTtl(stage.First, HourMs);
        stage.Isolate(stage.Last);
        stage.SetTtl(stage.First, 3 * HourMs);
        stage.Protect(stage.First, true);

        Assert.Throws<DynamoBadRequestException>(() => stage.SetTtl(stage.Last, 2 * HourMs));
    });

    [Fact]
    public void Half_of_the_members_can_shorten_a_TTL_but_cannot_protect_a_bucket() => Run(stage =>
    {
        stage.Run.Kill(stage.Run.Nodes[2..]);

        Assert.Equal(HourMs, stage.SetTtl(stage.First, HourMs).TtlMs);
        var failure = Assert.Throws<DynamoUnavailableException>(() => stage.Protect(stage.First, true));

        Assert.Contains("a majority of the members", failure.Message);
        Assert.True(failure.MayHaveTakenEffect);
    });

    [Fact]
    public void One_member_can_keep_or_remove_a_TTL_and_end_a_protection_but_sets_no_other_TTL() => Run(stage =>
    {
        stage.SetTtl(stage.First, HourMs);
        stage.Protect(stage.First, true);
        stage.Run.Kill(stage.Run.Nodes[1..]);

        Assert.Equal(HourMs, stage.SetTtl(stage.First, HourMs).TtlMs);
        Assert.Throws<DynamoUnavailableException>(() => stage.SetTtl(stage.First, 2 * HourMs));
        Assert.Equal(0, stage.SetTtl(stage.First, 0).TtlMs);
        stage.Protect(stage.First, false);

        Assert.False(stage.Run.Await(stage.Admin.IsProtectedAsync(stage.First.Address, Bucket, Timeout)));
    });

    private static void Run(Action<Stage> test) => OwnThread.Run(() =>
    {
        using var run = new ScriptedRun(Scenario.Usual, new(Nodes: 4));
        using var backups = new MemoryTarget();
        test(new Stage(run, backups));
    });

    /// <summary>Four nodes, and a bucket with one live key and a backup that also has a deleted key.</summary>
    private sealed class Stage
    {
        private static readonly DynamoKey Kept = new("kept", Bucket);
        private static readonly DynamoKey Deleted = new("deleted", Bucket);
        private readonly MemoryTarget _backups;
        private readonly DynamoClient _client;
        private readonly string _backup;

        public Stage(ScriptedRun run, MemoryTarget backups)
        {
            Run = run;
            Admin = run.Cluster.Admin("guard");
            _backups = backups;
            _client = run.Cluster.Client("application", resendsPuts: false);
            run.Await(_client.OverwriteAsync(Kept, new byte[1]));
            var written = run.Await(_client.OverwriteAsync(Deleted, new byte[1]));
            var backup = new ClusterBackup(Admin, First.Address, backups, Timeout, isPartial: false, null, default);
            _backup = run.Await(backup.RunAsync()).Name;
            run.Await(_client.DeleteAsync(Deleted, written.Context));
        }

        public ScriptedRun Run { get; }

        public DynamoAdmin Admin { get; }

        public SimNode First => Run.Nodes[0];

        public SimNode Last => Run.Nodes[^1];

        /// <summary>Also waits until the nodes have noticed.</summary>
        public void Isolate(SimNode node)
        {
            Run.Cluster.Isolate(node);
            Run.Pass(8);
        }

        public void Protect(SimNode contact, bool isProtected) =>
            Run.Await(Admin.SetProtectedAsync(contact.Address, Bucket, isProtected, Timeout));

        public BucketOptions SetTtl(SimNode contact, long ttlMs) => Run.Await(
            Admin.ChangeBucketAsync(contact.Address, Bucket, options => options with { TtlMs = ttlMs }, Timeout)).Options;

        public void Send(Guarded command, SimNode contact) => Run.Cluster.Finish(command switch
        {
            Guarded.Drop => Admin.DropBucketAsync(contact.Address, _client, Bucket, Timeout),
            Guarded.Restore => new ClusterRestore(Admin, contact.Address, _backups, Timeout, merges: false, null, default)
                .RunAsync(_backup, new RestoreOptions { Bucket = Bucket }),
            _ => Admin.ChangeBucketAsync(contact.Address, Bucket, options => options with { TtlMs = HourMs }, Timeout),
        });

        public void AssertUnharmed()
        {
            Assert.True(Run.Await(_client.GetAsync(Kept)).IsFound);
            Assert.False(Run.Await(_client.GetAsync(Deleted)).IsFound);
            Assert.All(Run.Nodes, node => Assert.Equal(0, node.State.OptionsOf(Bucket, BucketOptions.Default).TtlMs));
        }
    }
}
