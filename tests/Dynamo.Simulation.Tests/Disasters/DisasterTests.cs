using Dynamo.Client;
using Dynamo.Core.Membership;
using Dynamo.Simulation.Tests.World;
using Dynamo.Tests.Checker;

namespace Dynamo.Simulation.Tests.Disasters;

/// <summary>The courses of docs/operate/disasters.md, with what they promise beyond the ledger's rules.</summary>
public sealed class DisasterTests
{
    private static readonly TimeSpan Limit = DisasterSite.Limit;

    [Theory]
    [Trait("Level", "Soak")]
    [InlineData(2)]
    [InlineData(4)]
    public void Volumes_that_come_back_one_by_one_need_no_restore(int detached) => Run(nodes: 4, (site, admin) =>
    {
        var volumes =
            site.Cluster.Members.Take(detached).ToDictionary(node => node, node => node.Disk.Copy(isMarked: false));
        Restart(site, volumes.Keys, node => node.Disk.Wipe());
        site.Wait(15);
        foreach (var (node, volume) in volumes)
        {
            Restart(site, [node], _ => volume());
            site.Work(6);
            site.Settle();
            Assert.Contains("may be lost", admin.Status, StringComparison.Ordinal);
        }

        Assert.All(site.Look().Where(key => key.Entry.IsDeleteAcknowledged is null), key => Assert.True(key.IsReadable));
        Assert.DoesNotContain("set aside", admin.Status, StringComparison.Ordinal);
        admin.AcceptLosses();
        Assert.True(
            site.Cluster.World.RunUntil(() => site.Cluster.Members.All(node => node.Engine!.Tombstones == 0), Limit));
    });

    [Theory]
    [InlineData(0)]
    [InlineData(30)]
    public void Empty_nodes_take_part_in_a_recovery_however_late_the_copy_starts(int seconds) => Run(nodes: 3, (site, _) =>
    {
        SimNode[] nodes = [.. site.Cluster.Members];
        var copy = nodes[0].Disk.Copy();
        foreach (var node in nodes) site.Cluster.Kill(node, losesTail: false);
        foreach (var node in nodes[1..]) node.Disk.Wipe();
        foreach (var node in nodes[1..]) site.Cluster.Start(node);
        site.Wait(seconds);

        copy();
        site.Cluster.Start(nodes[0]);
        site.Wait(5);
        Assert.All(nodes, node => Assert.Null(node.ClusterId));

        site.Cluster.Init(fromCopies: true);
        site.Settle();
        Assert.All(site.Look().Where(key => key.Entry.IsDeleteAcknowledged is null), key => Assert.True(key.IsReadable));
    });

    [Fact]
    public void Stores_that_are_replaced_in_turn_are_no_loss() => Run(nodes: 3, (site, admin) =>
    {
        foreach (var node in site.Cluster.Members)
        {
            Restart(site, [node], _ => node.Disk.Wipe());
            Assert.True(site.Cluster.World.RunUntil(() => node.Engine!.Gaps.IsEmpty, Limit));
        }
        site.Settle();

        Assert.Equal("", admin.Status);
    });

    [Fact]
    public void A_possible_loss_can_be_accepted_while_a_node_stays_down() => Run(nodes: 4, (site, admin) =>
    {
        Restart(site, site.Cluster.Members.Take(2), node => node.Disk.Wipe());
        site.Settle();
        Assert.True(DisasterLedger.ReportsLoss(admin.Status));
        var dead = site.Cluster.Nodes[0];
        site.Cluster.Kill(dead, losesTail: false);
        dead.IsGone = true;

        admin.AcceptLosses();
    });

    [Fact]
    public void The_only_copy_leaves_only_with_consent_and_its_loss_outlives_the_node() => Run(nodes: 4, (site, admin) =>
    {
        var (cluster, node) = (site.Cluster, RollBackSoleReplica(site));
        Assert.False(admin.TryRetire(node));
        var (member, records) = (admin.MemberOf(node), node.Engine!.SetAside);
        Assert.Throws<DynamoBadRequestException>(
            () => cluster.Finish(admin.Admin.DiscardOldRecordsAsync(member, null, Limit)));
        Assert.Equal(records, node.Engine.SetAside);

        Assert.NotEqual(0, cluster.Run(admin.Admin.ForceDiscardOldRecordsAsync(member, DisasterSite.Single, Limit), Limit));
        site.Wait(3);

        Assert.True(admin.TryRetire(node));
        Assert.Contains("no complete replica", admin.Status, StringComparison.Ordinal);
        admin.AcceptLosses();
    }, hasSingle: true);

    [Fact]
    public void A_live_node_that_is_replaced_stays_until_its_only_copies_are_restored() => Run(nodes: 3, (site, admin) =>
    {
        var (cluster, node, spare) = (site.Cluster, RollBackSoleReplica(site), site.Cluster.Nodes[^1]);
        var (before, contact) = (site.Look(), cluster.Members.First(other => other != node).Address);
        cluster.Start(spare);
        site.Wait(5);
        cluster.Finish(admin.Admin.StageAsync(contact, node.Id, ChangeKind.Replace, spare.Id, Limit));
        cluster.Finish(admin.Admin.SubmitAsync(contact, cluster.Run(admin.Admin.PlanAsync(contact, Limit), Limit), Limit));
        site.Wait(40);
        Assert.Contains("cannot leave", admin.Status, StringComparison.Ordinal);

        cluster.Finish(admin.Admin.RestoreOldRecordsAsync(admin.MemberOf(node), DisasterSite.Single, Limit));

        Assert.True(cluster.World.RunUntil(() => node.IsGone, Limit));
        site.Ledger.JudgeSteps(before, site.Look(), "replace, restore");
    }, hasSingle: true);

    [Fact]
    public void An_old_machine_ends_no_member_that_has_left_in_its_history() => Run(nodes: 3, (site, admin) =>
    {
        var (cluster, members, spares) = (site.Cluster, site.Cluster.Members.ToArray(), site.Cluster.Nodes.Skip(3).ToArray());
        var (copies, old) = (members.ToDictionary(node => node, node => node.Disk.Copy()), members[2]);
        foreach (var spare in spares) cluster.Start(spare);
        site.Wait(5);
        foreach (var (node, spare) in members.Zip(spares))
            cluster.Finish(admin.Admin.StageAsync(old.Address, node.Id, ChangeKind.Replace, spare.Id, Limit));
        cluster.Finish(admin.Admin.SubmitAsync(old.Address, cluster.Run(admin.Admin.PlanAsync(old.Address, Limit), Limit), Limit));
        Assert.True(cluster.World.RunUntil(() => members[..2].All(node => node.IsGone), Limit));
        site.Wait(5);
        var original = old.Disk.Copy(isMarked: false);
        foreach (var node in cluster.Members.ToArray()) cluster.Kill(node, losesTail: false);
        foreach (var node in cluster.Nodes) node.IsGone = spares.Contains(node);
        foreach (var (node, copy) in copies)
        {
            copy();
            cluster.Start(node);
        }
        cluster.Init(fromCopies: true);
        site.Wait(10);

        Restart(site, [old], _ => original());
        site.Wait(20);

        Assert.DoesNotContain(members, node => node.IsGone);
        Assert.Equal([old], admin.Unite());
        site.Settle();
    });

    private static SimNode RollBackSoleReplica(DisasterSite site)
    {
        var snapshots = site.Cluster.Members.ToDictionary(node => node, node => node.Disk.Copy(isMarked: false));
        site.Work(8);
        var key =
            site.Ledger.Keys.First(entry => entry is { Key.Bucket: DisasterSite.Single, IsDeleteAcknowledged: null }).Key;
        var node = site.Cluster.PrimariesOf(key.Stored)[0];
        Restart(site, [node], _ => snapshots[node]());
        site.Settle();
        Assert.True(DisasterSite.HasSetAside(node, key));
        return node;
    }

    private static void Restart(DisasterSite site, IEnumerable<SimNode> nodes, Action<SimNode> changeDisk)
    {
        foreach (var node in nodes)
        {
            site.Cluster.Kill(node, losesTail: false);
            changeDisk(node);
            site.Cluster.Start(node);
        }
    }

    private static void Run(
        int nodes, Action<DisasterSite, DisasterOperator> test, bool hasSingle = false) => OwnThread.Run(() =>
    {
        using var cluster = new SimCluster(new SimWorld(1), DisasterSite.OptionsOf(nodes, hasSingle));
        var site = DisasterSite.Open(cluster);
        site.Work(16);
        test(site, new(site));
        Assert.Empty(site.Ledger.Violations);
        return 0;
    });
}
