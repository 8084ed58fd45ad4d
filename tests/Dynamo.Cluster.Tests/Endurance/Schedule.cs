namespace Dynamo.Cluster.Tests.Endurance;

internal enum ClusterEvent { Upgrade, Kill, Pause, Partition, Restart, Join, Leave, Backup }

/// <summary>Decides what happens in each minute of an endurance run, and to which node.</summary>
/// <param name="Minutes">The length of the run.</param>
internal sealed record Schedule(int Minutes)
{
    public const int Founders = 5;
    public const int UpgradeMinute = 1;

    /// <summary>The first founders never restart after the upgrade, so that a leak has the whole run to show.</summary>
    public const int WatchedNodes = 2;

    private const int MaxInterval = 3;

    // At the longest interval, a cycle takes half an hour. So the quarters of two hours have the same events.
    private static readonly ClusterEvent[] Cycle =
    [
        ClusterEvent.Kill, ClusterEvent.Pause, ClusterEvent.Partition, ClusterEvent.Restart, ClusterEvent.Join,
        ClusterEvent.Leave, ClusterEvent.Backup, ClusterEvent.Kill, ClusterEvent.Pause, ClusterEvent.Partition,
    ];

    /// <summary>The minutes from one event to the next: fewer in a run that would otherwise miss a kind.</summary>
    private int Interval => Math.Clamp((Minutes - 1) / Cycle.Distinct().Count(), 1, MaxInterval);

    /// <param name="minute">Counts from 1.</param>
    /// <returns>Null: the minute is calm.</returns>
    public ClusterEvent? EventOf(int minute)
    {
        if (minute == UpgradeMinute) return ClusterEvent.Upgrade;
        if ((minute - 1) % Interval != 0) return null;
        return Cycle[(EventsUpTo(minute) - 1) % Cycle.Length];
    }

    /// <summary>The index of the founder that a kill, pause, partition or restart in this minute strikes.</summary>
    public int TargetOf(int minute)
    {
        var kind = EventOf(minute);
        var turn = Enumerable.Range(1, minute - 1).Count(earlier => EventOf(earlier) == kind);
        if (kind is ClusterEvent.Kill or ClusterEvent.Restart) return WatchedNodes + (turn % (Founders - WatchedNodes));
        return turn % Founders;
    }

    private int EventsUpTo(int minute) => (minute - 1) / Interval;
}
