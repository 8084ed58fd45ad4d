using Dynamo.Client;
using Dynamo.Client.Admin;
using Dynamo.Core.Membership;
using Dynamo.Core.Planning;
using Dynamo.Simulation.Tests.World;
using Dynamo.Tests.Checker;

namespace Dynamo.Simulation.Tests.Liveness;

/// <summary>
/// A large cluster with unending <see cref="Outages"/>, and an operator with one job for it. The job, and then the reaping of
/// all tombstones, must end although the members are only up now and then.
/// </summary>
internal sealed class Fleet(SimCluster cluster, Workload workload, BucketOperator buckets, Random random)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(4);
    private readonly Outages _outages = new(cluster, workload.History, cluster.Stream("outages"));
    private readonly DynamoAdmin _admin = cluster.Admin("operator");
    private readonly SimNode _spare = cluster.Nodes[^1];
    private readonly Job _job = random.GetItems(Enum.GetValues<Job>(), 1)[0];
    private readonly SimNode _replaced = cluster.Nodes[random.Next(cluster.Shape.Nodes)];
    private string? _refusal;

    private enum Job { Join, Replace, Split, SplitAndJoin, ChangeN }

    public async Task RunAsync()
    {
        cluster.World.Note($"job {_job}");
        if (_job is Job.Join or Job.Replace or Job.SplitAndJoin) cluster.Start(_spare);
        _outages.Begin();
        await cluster.World.Delay(Outages.Length * random.NextDouble());
        if (_job == Job.ChangeN) await buckets.SetQuorumAsync(random.Next(2) == 0 ? new(2, 1, 2) : new(4, 2, 3));
        else await CommitAsync();
    }

    /// <summary>Call once the workload is over. The outages end with the check.</summary>
    public IReadOnlyList<Violation> Check()
    {
        workload.History.Tally.Judges(Rule.Progress);
        var end = cluster.World.Now + Limit;
        while (_refusal is null && Obstacles().Any() && cluster.World.Now < end) cluster.World.RunFor(TimeSpan.FromSeconds(1));
        Violation[] found = [.. Obstacles().Take(1).Select(text => new Violation(Rule.Progress, text))];
        _outages.End();
        return found;
    }

    // The contact may be the next to go down, so the operator repeats the commands.
    private async Task CommitAsync()
    {
        for (var attempt = 0; attempt < 20; attempt++)
        {
            var contact = random.GetItems([.. _outages.Up.Where(node => node != _spare && node != _replaced)], 1)[0];
            try
            {
                if (contact.State.Ring.Epoch == 1 && WaitingPlan.Of(contact.FullState) is null) await StageAndCommitAsync(contact);
                _refusal = null;
                return;
            }
            catch (DynamoException e)
            {
                _refusal = e.Message;
                await cluster.World.Delay(Timeout);
            }
        }
    }

    private async Task StageAndCommitAsync(SimNode contact)
    {
        if (_job is Job.Split or Job.SplitAndJoin) await _admin.SplitAsync(contact.Address, Timeout);
        if (_job is Job.Join or Job.SplitAndJoin)
            await _admin.StageAsync(contact.Address, _spare.Id, ChangeKind.Join, null, Timeout);
        if (_job == Job.Replace) await _admin.ReplaceAsync(contact.Address, _replaced.Id, _spare.Id, Timeout);
        var plan = await _admin.PlanAsync(contact.Address, Timeout);
        if (plan.Removed.Count > 0) throw new DynamoUnavailableException("the replaced node is down");
        await _admin.CommitWhenPossibleAsync(contact.Address, plan, Timeout);
    }

    private IEnumerable<string> Obstacles()
    {
        if (_refusal is not null) yield return $"{_job} is refused: {_refusal}";
        var ring = cluster.State.Ring;
        var isDone = ring.IsSettled && _job switch
        {
            Job.ChangeN => !cluster.Members.Any(node => node.IsChangingN),
            Job.Split => ring.To.PartitionCount > cluster.Shape.Partitions,
            _ => ring.To.Nodes.Contains(_spare.Id) && (_job != Job.Replace || _replaced.IsGone),
        };
        if (!isDone) yield return $"{_job} does not end";
        // Values go on expiring, so only the workload's deletes count.
        var deleted = workload.History.Keys.Where(key => key.Bucket == Workload.Plain).Select(key => key.Stored);
        foreach (var key in deleted)
        {
            if (cluster.PrimariesOf(key)[0].Engine!.Read(new(key)).Versions is { IsEmpty: false, IsDeleted: true })
                yield return $"the tombstone of {key} is not reaped";
        }
    }
}
