using Dynamo.Bench.Processes;

namespace Dynamo.Bench.Tail;

/// <summary>An event that is measured in a window of its own.</summary>
/// <param name="Id">Its name in `--events`.</param>
/// <param name="During">Causes the event, given a task that ends with the window. The window lasts until both end.</param>
internal sealed record Disruption(string Id, string Title, Func<TailCluster, Task, Task> During)
{
    public static IReadOnlyList<Disruption> All { get; } =
    [
        new("healthy", "healthy", (_, window) => window) { SkipsLeader = true },
        new("pause", "paused for 5 s", (cluster, _) => PauseAsync(cluster, 5000)),
        new("stutter", "paused 200 ms a second", StutterAsync),
        new("kill", "killed", (cluster, _) => cluster.KillAsync()) { LeavesDown = true },
        new("restart", "restarted", ReviveAsync) { NeedsDown = true, SkipsLeader = true },
        new("loss", $"{PrivateNetwork.LossPercent} % packet loss", LoseAsync),
        new("slow-disk", "syncs take 2 s", SlowDownAsync),
        new("compaction", "compaction", (cluster, _) => cluster.CompactAsync()),
        new("backup", "backup", (cluster, _) => cluster.BackUpAsync()),
        new("export", "export", (cluster, _) => ((ProductCluster)cluster).ExportAsync()) { NeedsProduct = true },
        new("refill", "refill of an empty disk", ReviveAsync) { NeedsEmpty = true, SkipsLeader = true },
        // Last, because it grows the store.
        new("import", "import", (cluster, _) => ((ProductCluster)cluster).ImportAsync()) { NeedsProduct = true },
    ];

    /// <summary>The event does not depend on the victim's role, or cannot happen to a leader.</summary>
    public bool SkipsLeader { get; private init; }

    public bool NeedsProduct { get; private init; }

    public bool LeavesDown { get; private init; }

    public bool NeedsDown { get; private init; }

    public bool NeedsEmpty { get; private init; }

    private static async Task PauseAsync(TailCluster cluster, int milliseconds)
    {
        Signals.Pause(cluster.Victim);
        await Task.Delay(milliseconds);
        Signals.Resume(cluster.Victim);
    }

    private static async Task StutterAsync(TailCluster cluster, Task window)
    {
        for (; !window.IsCompleted; await Task.WhenAny(window, Task.Delay(800))) await PauseAsync(cluster, 200);
    }

    private static Task ReviveAsync(TailCluster cluster, Task window)
    {
        cluster.Restart();
        return cluster.CaughtUpAsync();
    }

    private static async Task LoseAsync(TailCluster cluster, Task window)
    {
        await PrivateNetwork.DropPacketsAsync(cluster.Victim);
        await window;
        await PrivateNetwork.KeepPacketsAsync();
    }

    private static async Task SlowDownAsync(TailCluster cluster, Task window)
    {
        cluster.Syncs.DelayMs = 2000;
        await window;
        cluster.Syncs.DelayMs = 0;
    }
}
