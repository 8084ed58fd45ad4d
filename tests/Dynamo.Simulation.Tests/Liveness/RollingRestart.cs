using Dynamo.Client;
using Dynamo.Client.Admin;
using Dynamo.Simulation.Tests.World;
using Dynamo.Tests.Checker;

namespace Dynamo.Simulation.Tests.Liveness;

/// <summary>An operator who follows the manual's rolling restart, over and over, with no pause of its own.</summary>
public sealed class RollingRestart(SimCluster cluster, Workload workload)
{
    public const string Name = "RollingRestart";
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(200);

    private readonly DynamoAdmin _admin = cluster.Admin("restarter");

    public int Restarts { get; private set; }

    /// <summary>Each stop that left a partition with fewer than R primaries that run and have no gap.</summary>
    public List<Violation> UnsafeStops { get; } = [];

    public async Task RunAsync()
    {
        while (!workload.IsOver)
        {
            var node = cluster.Nodes[Restarts % cluster.Shape.Nodes];
            if (!await MayStopAsync(node))
            {
                await cluster.World.Delay(PollInterval);
                continue;
            }
            NoteUnsafeStop(node);
            var (period, stopped) = (workload.History.Begin(Name), new TaskCompletionSource());
            cluster.World.At(TimeSpan.Zero, () => cluster.Stop(node, () =>
            {
                cluster.Start(node);
                stopped.SetResult();
            }));
            await stopped.Task;
            (period.End, Restarts) = (workload.History.Now + 2, Restarts + 1);
        }
    }

    private void NoteUnsafeStop(SimNode node)
    {
        var (oracle, quorum) = (new Oracle(cluster), cluster.Shape.Default.Quorum);
        workload.History.Tally.Judges(Rule.SafeStops);
        UnsafeStops.AddRange((
            from range in oracle.Partitions.Select(oracle.RangeOf)
            let others = oracle.Primaries(range, quorum.N).Except([node]).ToArray()
            where others.Length < quorum.N && others.Count(other => !other.Engine!.Gaps.Overlaps(range.First, range.Last)) < quorum.R
            select new Violation(Rule.SafeStops, $"{node.Id} may stop, and leaves too few replicas of token {range.First}")).Take(1));
    }

    // As SIGTERM does, the drain lets the node hand off its hints.
    private async Task<bool> MayStopAsync(SimNode node)
    {
        try
        {
            if (await _admin.StopObstaclesAsync(node.Address, node.Id, Timeout) is [_, ..]) return false;
            while (!(await _admin.DrainAsync(node.Address, isOn: true, Timeout)).IsDone) await cluster.World.Delay(PollInterval);
            return true;
        }
        catch (DynamoUnavailableException)
        {
            return false;
        }
    }
}
