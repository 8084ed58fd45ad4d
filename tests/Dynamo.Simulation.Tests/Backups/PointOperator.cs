using Dynamo.Backup;
using Dynamo.Backup.Format;
using Dynamo.Backup.Points;
using Dynamo.Backup.Tests;
using Dynamo.Client;
using Dynamo.Protocol;
using Dynamo.Simulation.Tests.World;
using Dynamo.Tests.Checker;

namespace Dynamo.Simulation.Tests.Backups;

/// <summary>Runs a follower, restarts it if it fails, and checks each of its points against the history.</summary>
internal sealed class PointOperator(SimCluster cluster, Workload workload)
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan Timeout = TimeSpan.FromMilliseconds(700);
    private readonly MemoryTarget _target = new();

    // Each time that a node has told the follower, with the history's time. Clocks may be wrong by any amount.
    private readonly List<(long ClusterMs, double At)> _told = [];

    /// <summary>Ends after the workload.</summary>
    public async Task RunAsync()
    {
        var (admin, random) = (cluster.Admin(BackupMutations.FollowerProcess), cluster.Stream("points"));
        using var stop = new CancellationTokenSource();
        cluster.World.Arrived += (at, message) =>
        {
            if (message is ReapingHeld held) _told.Add((held.ClusterMs, workload.History.Now));
        };
        var following = Task.CompletedTask;
        while (!workload.IsOver)
        {
            if (following.IsCompleted)
            {
                await following;
                following = FollowAsync(random.GetItems([.. cluster.Members], 1)[0]);
            }
            await cluster.World.Delay(Interval);
        }
        stop.Cancel();
        await following;

        async Task FollowAsync(SimNode contact)
        {
            try
            {
                await new ClusterFollower(admin, contact.Address, _target, Interval, Timeout, stop.Token).RunAsync();
            }
            catch (Exception e) when (e is BackupException or DynamoException or OperationCanceledException)
            {
                cluster.World.Note("the follower has ended");
            }
        }
    }

    /// <summary>A point has every write from before the start of its span, and none from after its end.</summary>
    public IEnumerable<Violation> Check() =>
        BackupOperator.Check(workload, cluster.Run(ReadAllAsync(), TimeSpan.FromMinutes(1)), Rule.PointHolds);

    private async Task<List<MadeBackup>> ReadAllAsync()
    {
        var (catalog, points, all) = (new BackupCatalog(_target), new PointCatalog(_target, default), new List<MadeBackup>());
        foreach (var name in await catalog.NamesAsync(default))
        {
            for (var number = await points.LastAsync(await catalog.ReadAsync(name, default)); number > 0; number--)
            {
                var point = await MadeBackup.ReadAsync(_target, PointCatalog.NameOf(name, number));
                var span = point.Manifest.Span!;
                double[] began = [.. _told.Where(told => told.ClusterMs == span.Began.ToUnixTimeMilliseconds()).Select(told => told.At)];
                all.Add(point with { Start = began.Min(), End = began.Max() + (span.Ended - span.Began).TotalSeconds });
            }
        }
        return [.. all.OrderBy(point => point.Start)];
    }
}
