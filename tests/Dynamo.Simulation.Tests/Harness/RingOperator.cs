using Dynamo.Client;
using Dynamo.Client.Admin;
using Dynamo.Core.Membership;
using Dynamo.Simulation.Tests.Swarm;
using Dynamo.Simulation.Tests.World;
using Dynamo.Tests.Checker;

namespace Dynamo.Simulation.Tests.Harness;

/// <summary>
/// An administrator that at random times starts a spare node and joins it, lets nodes leave, replaces or removes them,
/// or splits the ring, through any node.
/// </summary>
public sealed class RingOperator(SimCluster cluster, Chaos chaos, Workload workload, string name, Random random)
{
    public static readonly IReadOnlyList<OperatorAction> UsualActions =
    [
        OperatorAction.Join, OperatorAction.Join, OperatorAction.Join, OperatorAction.Leave, OperatorAction.Leave,
        OperatorAction.Replace, OperatorAction.Replace, OperatorAction.ForceRemove, OperatorAction.ForceRemove,
        OperatorAction.Split,
    ];

    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(2);

    private readonly DynamoAdmin _admin = cluster.Admin(name);
    private readonly List<(long Epoch, Period Period)> _open = [];

    /// <inheritdoc cref="Scenario.MinNodes"/>
    public int MinNodes { get; init; } = 3;

    public IReadOnlyList<OperatorAction> Actions { get; init; } = UsualActions;

    public int Commits { get; private set; }

    public async Task RunAsync()
    {
        while (!workload.IsOver)
        {
            await cluster.World.Delay(TimeSpan.FromMilliseconds(random.Next(300, 3000)));
            EndSettledChanges();
            // Tombstones are reaped only while the ring does not change.
            if (chaos.IsCalm) continue;
            try
            {
                await ChangeAsync();
            }
            catch (DynamoException e)
            {
                // A node did not answer, a change is in progress, some node is down: the operator tries something else later.
                cluster.World.Note($"{name}: {e.Message}");
            }
        }
    }

    private void EndSettledChanges()
    {
        foreach (var change in _open.ToArray())
        {
            if (!cluster.Members.All(node => node.State.Ring is { IsSettled: true } ring && ring.Epoch >= change.Epoch))
                continue;
            change.Period.End = workload.History.Now;
            _open.Remove(change);
        }
    }

    private async Task ChangeAsync()
    {
        var alive = cluster.Members.Where(n => n.Process.IsAlive).ToArray();
        if (alive.Length == 0) return;
        var contact = alive[random.Next(alive.Length)].Address;
        var members = (await _admin.DirectoryAsync(contact, RequestTimeout)).State.Members.Values.ToArray();
        var up = members.Where(m => m.Status == MemberStatus.Up).ToArray();
        var waiting = members.Where(m => m.Status == MemberStatus.Joining).ToArray();
        if (up.Length == 0) return;
        random.Shuffle(up);
        var surplus = up.Length - MinNodes;
        var action = Actions[random.Next(Actions.Count)];
        switch (action)
        {
            case OperatorAction.Join when waiting.Length > 0:
                await StageAsync(waiting.Take(1), ChangeKind.Join);
                break;
            case OperatorAction.JoinSeveral when waiting.Length > 1:
                await StageAsync(waiting.Take(random.Next(2, waiting.Length + 1)), ChangeKind.Join);
                break;
            case OperatorAction.Replace when waiting.Length > 0:
                await _admin.StageAsync(contact, up[0].Id, ChangeKind.Replace, waiting[0].Id, RequestTimeout);
                break;
            case OperatorAction.Join or OperatorAction.Replace when cluster.Nodes.FirstOrDefault(n => n.Engine is null) is { } spare:
                cluster.Start(spare);
                return;
            case OperatorAction.Leave when surplus > 0:
                await StageAsync(up.Take(1), ChangeKind.Leave);
                break;
            case OperatorAction.RemoveSeveral when surplus > 1:
                await StageAsync(up.Take(random.Next(2, surplus + 1)), ChangeKind.Leave);
                break;
            case OperatorAction.ForceRemove when surplus > 0:
                await StageAsync(up.Take(Math.Clamp(cluster.Shape.MaxLosses, 1, surplus)), ChangeKind.ForceRemove);
                break;
            case OperatorAction.Split when cluster.State.Ring.To.PartitionCount < 4 * cluster.Shape.Partitions:
                await _admin.SplitAsync(contact, RequestTimeout);
                break;
            default:
                return;
        }
        var plan = await _admin.PlanAsync(contact, RequestTimeout);
        // Several staged changes may leave too few nodes. One that hands nothing over takes a copy with it, and a run may lose only so many.
        if (Math.Min(plan.Plan.Target.Nodes.Count, plan.Plan.Claimants.Length) < MinNodes || !plan.Removed.All(chaos.TryLose))
        {
            await _admin.ClearAsync(contact, RequestTimeout);
            return;
        }
        _open.Add((plan.Epoch, workload.History.Begin(History.RingChange)));
        var removed = cluster.Nodes.Where(node => plan.Removed.Contains(node.Id)).Select(node => node.Disk.EverHeld.Keys);
        if (removed.Any()) _open.Add((plan.Epoch, workload.History.BeginRemoval(workload.Site, removed)));
        if (random.Next(3) > 0) await _admin.SubmitAsync(contact, plan, RequestTimeout);
        else await _admin.CommitWhenPossibleAsync(contact, plan, RequestTimeout);
        Commits++;
        cluster.World.Actions.Add(action);
        if (plan.Removed.Count > 1) cluster.World.Actions.Add(OperatorAction.RemoveSeveral);
        cluster.World.Note($"{action}: commit epoch {plan.Epoch} plan {plan.Id}");

        async Task StageAsync(IEnumerable<Member> nodes, ChangeKind change)
        {
            foreach (var node in nodes) await _admin.StageAsync(contact, node.Id, change, null, RequestTimeout);
        }
    }
}
