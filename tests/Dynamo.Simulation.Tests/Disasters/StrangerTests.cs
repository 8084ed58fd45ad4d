using Dynamo.Client;
using Dynamo.Simulation.Tests.World;

namespace Dynamo.Simulation.Tests.Disasters;

/// <summary>A member at whose address another cluster responds is down, and nothing else.</summary>
public sealed class StrangerTests
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5), Limit = DisasterSite.Limit;

    [Fact]
    public void A_refill_waits_for_the_member() =>
        Run(site => Assert.Empty(new DisasterRun(site).RefillBesideStranger(new Random(1))));

    [Fact]
    public void A_ring_change_waits_for_the_member() =>
        Run(site => Assert.Empty(new DisasterRun(site).ChangeRingBesideStranger(new Random(1))));

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void No_name_gets_a_second_winner(bool hasSameName) => Run(site =>
    {
        var (cluster, admin) = (site.Cluster, new DisasterOperator(site));
        var (emptied, behind, dead) = (cluster.Nodes[0], cluster.Nodes[1], cluster.Nodes[2]);
        var client = cluster.Client("claimer", resendsPuts: false);
        cluster.Finish(admin.Admin.SetLinearizableAsync(emptied.Address, "names", isLinearizable: true, Timeout));
        cluster.Kill(behind, losesTail: false);
        site.Wait(8);
        Assert.True(Claim());
        cluster.Kill(dead, losesTail: false);
        cluster.StartEmpty(emptied);
        cluster.Start(behind);
        site.Wait(10);

        _ = new Stranger(cluster, dead, hasSameName);
        site.Wait(20);

        Assert.False(Claim());
        Assert.Contains("waiting for n3: start, replace or force-remove", admin.Status, StringComparison.Ordinal);

        bool Claim()
        {
            var claim = DynamoResult.OfAsync(client.PutIfAbsentAsync(new DynamoKey("ann", "names"), new byte[1]));
            return cluster.Run(claim, Limit).IsDone;
        }
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Commands_and_reaping_treat_the_member_as_they_did_while_its_address_was_silent(bool hasSameName) => Run(site =>
    {
        var (cluster, admin) = (site.Cluster, new DisasterOperator(site).Admin);
        var (contact, other, dead) = (cluster.Nodes[0], cluster.Nodes[1], cluster.Nodes[2]);
        site.Work(4);
        cluster.Kill(dead, losesTail: false);
        site.Wait(8);
        site.DeleteAll();
        site.Wait(20);
        var whileSilent = Look();

        _ = new Stranger(cluster, dead, hasSameName);
        site.Wait(20);

        Assert.Equal(whileSilent, Look());

        string[] Look()
        {
            var directory = cluster.Run(admin.DirectoryAsync(contact.Address, Timeout), Limit);
            var atRisk = Core.Replicas.PossibleLoss.BucketsAtRisk(directory.State, directory.Defaults, [other.Id, dead.Id]);
            return
            [
                $"holders for a backup: {string.Join(' ', directory.State.Holders.Select(member => member.Id))}",
                $"down: {string.Join(' ', directory.Unreachable)}",
                $"at risk by a removal: {string.Join(' ', atRisk)}",
                $"tombstones: {contact.Engine!.Tombstones}",
                .. cluster.Run(admin.StopObstaclesAsync(contact.Address, other.Id, Timeout), Limit),
            ];
        }
    });

    private static void Run(Action<DisasterSite> test) => OwnThread.Run(() =>
    {
        var options = DisasterSite.OptionsOf(nodes: 3, hasSingle: false);
        using var cluster = new SimCluster(new SimWorld(1), options);
        test(DisasterSite.Open(cluster));
    });
}
