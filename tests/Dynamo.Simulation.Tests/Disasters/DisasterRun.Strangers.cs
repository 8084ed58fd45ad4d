using Dynamo.Core.Membership;
using Dynamo.Simulation.Tests.World;
using Dynamo.Tests.Checker;

namespace Dynamo.Simulation.Tests.Disasters;

internal sealed partial class DisasterRun
{
    /// <summary>One node has missed some writes, another has lost its disk, and a stranger has the address of the third.</summary>
    public IReadOnlyList<Violation> RefillBesideStranger(Random random)
    {
        SimNode[] nodes = [.. _cluster.Members];
        random.Shuffle(nodes);
        var (behind, emptied, dead) = (nodes[0], nodes[1], nodes[2]);
        site.Settle();
        _cluster.Kill(behind, losesTail: false);
        site.Wait(4);
        site.Work(random.Next(4, 8));
        _attached.Clear();
        _cluster.Kill(emptied, losesTail: false);
        _cluster.Kill(dead, losesTail: false);
        LedgerKey[] held =
            [.. site.Ledger.Keys.Where(entry => entry.IsDeleteAcknowledged is null && site.Serves(dead, entry.Key))];
        Attach(emptied, Swap.Empty, DiskOf(emptied, isVolume: false));
        _cluster.Start(behind);
        _cluster.Start(emptied);
        site.Wait(random.Next(12));

        var stranger = new Stranger(_cluster, dead, hasSameName: random.Next(2) == 0);
        site.Wait(20);
        foreach (var entry in held.Where(entry => entry.Key.Bucket != DisasterSite.Single))
        {
            site.Ledger.Demand(
                Rule.NothingHidden, !site.IsAbsentAtPrimaries(entry.Key),
                $"{entry.Key} is not found while a stranger has the address of {dead.Id}");
        }
        stranger.GiveAddressBack();
        Judge(retires: false);
        return site.Ledger.Violations;
    }

    /// <summary>A member dies before it has heard of a join, and a stranger takes its address.</summary>
    public IReadOnlyList<Violation> ChangeRingBesideStranger(Random random)
    {
        SimNode[] nodes = [.. _cluster.Members];
        random.Shuffle(nodes);
        var (contact, dead, spare) = (nodes[0], nodes[1], _cluster.Nodes.First(node => node.Engine is null));
        site.Work(random.Next(2, 6));
        _attached.Clear();
        _cluster.Start(spare);
        site.Wait(4);
        _cluster.Finish(_operator.Admin.StageAsync(contact.Address, spare.Id, ChangeKind.Join, null, DisasterSite.Limit));
        var plan = _cluster.Run(_operator.Admin.PlanAsync(contact.Address, DisasterSite.Limit), DisasterSite.Limit);
        _cluster.Kill(dead, losesTail: false);
        _cluster.Finish(_operator.Admin.SubmitAsync(contact.Address, plan, DisasterSite.Limit));

        var stranger = new Stranger(_cluster, dead, hasSameName: random.Next(2) == 0);
        site.Work(16);
        var ring = spare.State.Ring;
        site.Ledger.Demand(
            Rule.RecoveryHolds, !ring.IsSettled && ring.Reports.Values.All(received => received.Count == 0),
            $"partitions have moved before {dead.Id}, whose address a stranger has, knew of the plan");
        stranger.GiveAddressBack();
        Judge(retires: false);
        return site.Ledger.Violations;
    }

    /// <summary>
    /// A twin runs in the place of the cluster for a while, and one of its disks later joins as a copy. The numbers of
    /// commands on each side decide whether the disk's settings are older, newer or unrelated.
    /// </summary>
    public IReadOnlyList<Violation> MeetSettingsOfTwin(Random random)
    {
        SimNode[] nodes = [.. _cluster.Members];
        var settings = new SettingsOperator(_cluster, _operator.Admin, random);
        settings.Change(random.Next(12));
        site.Work(2);
        site.Settle();
        var node = random.GetItems(nodes, 1)[0];
        var disk = RunTwin(node, fromCopies: random.Next(3) > 0, () => settings.Change(12 * random.Next(3), changesN: true));
        settings.Change(6 * random.Next(3));
        site.Work(2);
        site.Settle();
        var before = settings.SettingsAt(nodes[0]);

        _attached.Clear();
        Strike([node], _ => Swap.Marked, _ => disk);
        Judge(retires: false);
        foreach (var member in nodes) site.Ledger.JudgeJoin(member.Id.Name, before, settings.SettingsAt(member));
        // Their followers would take most of the time of the later incidents.
        settings.DropIndexes();
        return site.Ledger.Violations;
    }

    /// <returns>The twin's disk of the node. All nodes are on their own volumes again.</returns>
    private Disk RunTwin(SimNode node, bool fromCopies, Action operate)
    {
        SimNode[] nodes = [.. _cluster.Members];
        var volumes = new Dictionary<SimNode, Action>();
        _cluster.SwapDisks(nodes, member =>
        {
            volumes[member] = member.Disk.Copy(isMarked: false);
            member.Overrides += $"\ndynamo.cluster.founders = [{string.Join(", ", nodes.Select(founder => founder.Id))}]\n";
            (fromCopies ? member.Disk.Copy(isMarked: true) : member.Disk.Wipe)();
        });
        _cluster.Init(fromCopies);
        site.Wait(4);
        operate();
        site.Wait(2);
        var disk = DiskOf(node, isVolume: true);
        _cluster.SwapDisks(nodes, member => volumes[member]());
        site.Wait(6);
        return disk;
    }
}
