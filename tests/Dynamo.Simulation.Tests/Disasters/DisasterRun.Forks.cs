using Dynamo.Core.Membership;
using Dynamo.Simulation.Tests.World;
using Dynamo.Tests.Checker;

namespace Dynamo.Simulation.Tests.Disasters;

internal sealed partial class DisasterRun
{
    /// <summary>
    /// The ring changes between the snapshots and the loss of the cluster. After the recovery from the snapshots, the
    /// original disks turn up one by one, also those of nodes that the snapshots do not know or that had left.
    /// </summary>
    private void RecoverAcrossRingChanges(Func<bool> hasFailed)
    {
        SimNode[] founders = [.. _cluster.Members];
        site.Work(_random.Next(2, 8));
        var snapshots = founders.ToDictionary(node => node, node => DiskOf(node, isVolume: false));
        for (var plans = _random.Next(1, 3); plans > 0; plans--)
        {
            ChangeRing();
            site.Work(_random.Next(1, 4));
        }
        SimNode[] newcomers = [.. _cluster.Nodes.Where(node => node.Engine is not null).Except(founders)];
        foreach (var node in _cluster.Members.ToArray()) _cluster.Kill(node, losesTail: false);
        Disk[] originals = [.. founders.Concat(newcomers).Select(node => DiskOf(node, isVolume: true))];
        foreach (var node in _cluster.Nodes) node.IsGone = newcomers.Contains(node);
        _random.Shuffle(founders);
        // A node without a copy starts empty.
        Strike(founders, node => node == founders[0] || _random.Next(6) > 0 ? Swap.Marked : Swap.Empty, node => snapshots[node]);
        Judge(retires: false);
        var recovered = _cluster.State.Ring;
        _random.Shuffle(originals);
        foreach (var original in originals.Take(3).TakeWhile(_ => !hasFailed()))
        {
            site.Work(_random.Next(2) * _random.Next(14));
            _attached.Clear();
            original.Node.IsGone = false;
            Strike([original.Node], _ => Swap.Unmarked, _ => original);
            site.Wait(12);
            JudgeRing(original.Node, recovered, founders, founders.Except([original.Node]));
            if (hasFailed()) return;
            // The recovered cluster does not have a newcomer's name, so its disk cannot join.
            if (newcomers.Contains(original.Node))
            {
                _cluster.Kill(original.Node, losesTail: false);
                original.Node.IsGone = true;
            }
            // The operator marks a disk that is refused, and the node then has the recovered ring too.
            Judge(retires: false);
            JudgeRing(original.Node, recovered, founders, founders);
        }
    }

    private void ChangeRing()
    {
        var victim = _random.GetItems<SimNode>([.. _cluster.Members], 1)[0];
        var spare = _cluster.Nodes.First(node => node.Engine is null);
        var contact = _cluster.Members.First(node => node != victim).Address;
        var (admin, kind) = (_operator.Admin, _random.Next(4));
        if (kind > 0) _cluster.Start(spare);
        site.Wait(4);
        _cluster.Finish(kind switch
        {
            0 => admin.SplitAsync(contact, DisasterSite.Limit),
            1 => admin.StageAsync(contact, spare.Id, ChangeKind.Join, null, DisasterSite.Limit),
            _ => admin.StageAsync(contact, victim.Id, ChangeKind.Replace, spare.Id, DisasterSite.Limit),
        });
        var plan = _cluster.Run(admin.PlanAsync(contact, DisasterSite.Limit), DisasterSite.Limit);
        _cluster.Finish(admin.SubmitAsync(contact, plan, DisasterSite.Limit));
        if (kind > 1) _cluster.World.RunUntil(() => victim.IsGone, DisasterSite.Limit);
        site.Settle();
    }

    private void JudgeRing(SimNode returned, RingVersion recovered, SimNode[] members, IEnumerable<SimNode> judged)
    {
        foreach (var node in judged)
        {
            var isKept = !node.IsGone && node.State.Ring.To.HasOwnersOf(recovered.To)
                && members.All(member => node.State.Members[member.Id].Status == MemberStatus.Up);
            site.Ledger.Demand(
                Rule.RecoveryHolds, isKept, $"an original disk of {returned.Id} gave {node.Id} its ring or its members");
        }
    }
}
