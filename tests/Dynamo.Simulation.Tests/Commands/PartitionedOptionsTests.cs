using Dynamo.Core.Buckets;
using Dynamo.Simulation.Tests.World;

namespace Dynamo.Simulation.Tests.Commands;

/// <summary>The two sides of a partition change different options of one bucket.</summary>
public sealed class PartitionedOptionsTests
{
    private const string Bucket = "sessions";
    private const long HourMs = 3_600_000;
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    [Theory]
    [InlineData(0, false)]
    [InlineData(0, true)]
    [InlineData(2 * HourMs, false)]
    public void Changes_of_other_options_do_not_undo_a_new_TTL(long ttlMs, bool isSetAlone) =>
        AssertSurvives(options => options with { TtlMs = ttlMs }, isSetAlone);

    [Fact]
    public void Changes_of_other_options_do_not_undo_a_switch_to_siblings() =>
        AssertSurvives(options => options with { Conflicts = ConflictMode.Siblings }, isSetAlone: false);

    private static void AssertSurvives(Func<BucketOptions, BucketOptions> kept, bool isSetAlone) => OwnThread.Run(() =>
    {
        using var run = new ScriptedRun(Scenario.Usual, new(Nodes: 3));
        var admin = run.Cluster.Admin("operator");
        var (connected, alone) = (run.Nodes[0], run.Nodes[2]);
        var (keptContact, otherContact) = isSetAlone ? (alone, connected) : (connected, alone);
        Change(connected, options => options with { TtlMs = HourMs, Conflicts = ConflictMode.LastWriteWins });
        var expected = kept(connected.State.OptionsOf(Bucket, BucketOptions.Default));
        run.Cluster.Isolate(alone);
        run.Pass(8);

        Change(keptContact, kept);
        Change(otherContact, options => options with { Quorum = new(3, 1, 1) });
        Change(otherContact, options => options with { WarnSiblings = 7 });
        run.Cluster.World.Network.Heal();
        run.Pass(15);

        Assert.All(run.Nodes, node => Assert.Equal(expected, node.State.OptionsOf(Bucket, BucketOptions.Default)));

        void Change(SimNode contact, Func<BucketOptions, BucketOptions> change) =>
            run.Await(admin.ChangeBucketAsync(contact.Address, Bucket, change, Timeout));
    });
}
