using Dynamo.Client;
using Dynamo.Client.Admin;
using Dynamo.Core.Storage;
using Dynamo.Simulation.Tests.World;
using Dynamo.Tests.Checker;

namespace Dynamo.Simulation.Tests.Liveness;

/// <summary>Two operators who each follow the manual's rolling restart on half of the nodes, with no pause of their own.</summary>
public sealed class RollingRestart(SimCluster cluster, Workload workload)
{
    public const string Name = "RollingRestart";
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan Lease = TimeSpan.FromMinutes(10);

    private readonly DynamoAdmin _admin = cluster.Admin("restarter");
    private readonly HashSet<SimNode> _stopping = [];

    /// <summary>
    /// Each stop that left a partition with fewer than R primaries that run and have no gap, or with fewer than W whose disks
    /// do not hang, or a key without a copy.
    /// </summary>
    public List<Violation> UnsafeStops { get; } = [];

    public Task RunAsync() => Task.WhenAll(
        cluster.Nodes.Take(cluster.Shape.Nodes).Chunk((cluster.Shape.Nodes + 1) / 2).Select(RestartAsync));

    private async Task RestartAsync(SimNode[] nodes)
    {
        var restarts = 0;
        while (!workload.IsOver)
        {
            var node = nodes[restarts % nodes.Length];
            if (!await MayStopAsync(node))
            {
                await cluster.World.Delay(PollInterval);
                continue;
            }
            var (period, stopped) = (workload.History.Begin(Name), new TaskCompletionSource());
            cluster.World.At(TimeSpan.Zero, () => cluster.Stop(node, () =>
            {
                cluster.Start(node);
                _stopping.Remove(node);
                stopped.SetResult();
            }));
            await stopped.Task;
            (period.End, restarts) = (workload.History.Now + 2, restarts + 1);
        }
    }

    private void NoteUnsafeStop(SimNode node)
    {
        var (oracle, quorum) = (new Oracle(cluster), cluster.Shape.Default.Quorum);
        workload.History.Tally.Judges(Rule.SafeStops);
        UnsafeStops.AddRange((
            from range in oracle.Partitions.Select(oracle.RangeOf)
            let others = oracle.Primaries(range, quorum.N).Except([node]).ToArray()
            where others.Length < quorum.N
                && others.Except(_stopping).Count(other => !other.Engine!.Gaps.Overlaps(range.First, range.Last)) < quorum.R
            select new Violation(Rule.SafeStops, $"{node.Id} may stop, and leaves too few replicas of token {range.First}")).Take(1));
        UnsafeStops.AddRange((
            from range in oracle.Partitions.Select(oracle.RangeOf)
            let others = oracle.Primaries(range, quorum.N).Except([node]).ToArray()
            let hung = others.Count(other => other.Disk.CommitAge > other.RequestTimeout)
            where others.Length < quorum.N && hung > 0 && others.Length - hung < quorum.W
            select new Violation(Rule.SafeStops, $"{node.Id} may stop, and leaves too few disks for token {range.First}")).Take(1));
        UnsafeStops.AddRange((
            from put in workload.History.Operations
            where put is { Verb: Verb.Put, IsOk: true, Quorum.N: 1, Primaries: 1, Key.Bucket: Workload.Plain }
                && node.State.ReplicasOf(put.Key.Stored, cluster.Shape.Default) > 1
                && cluster.Members.All(member => Holds(member, put.Key) == (member == node))
            select new Violation(Rule.SafeStops, $"{node.Id} may stop after a rise of N, with the only copy of {put}")).Take(1));

        static bool Holds(SimNode member, Key key) => !member.Engine!.Read(new RecordKey(key.Stored)).Versions.Siblings.IsEmpty;
    }

    // As SIGTERM does, the drain lets the node hand off its hints.
    public async Task<bool> MayStopAsync(SimNode node)
    {
        try
        {
            if (await _admin.TakeStopLeaseAsync(node.Address, node.Id, Lease, Timeout) is { Obstacles: [_, ..] }) return false;
            NoteUnsafeStop(node);
            _stopping.Add(node);
            while (!(await _admin.DrainAsync(node.Address, isOn: true, Timeout)).IsDone) await cluster.World.Delay(PollInterval);
            return true;
        }
        catch (DynamoUnavailableException)
        {
            return false;
        }
    }
}
