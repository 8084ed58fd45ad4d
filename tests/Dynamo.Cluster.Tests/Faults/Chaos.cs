using Dynamo.Tests.Checker;

namespace Dynamo.Cluster.Tests.Faults;

/// <summary>Strikes nodes at random, each for some seconds, and mends them all in the end.</summary>
internal sealed class Chaos(WiredCluster cluster, FaultPlan plan, Random random, History history)
{
    private static readonly TimeSpan MaxLasting = TimeSpan.FromSeconds(8);
    private static readonly TimeSpan MaxPause = TimeSpan.FromSeconds(2);
    private readonly Dictionary<WiredNode, Task> _struck = [];
    private bool _hasLost;

    /// <summary>The faults so far: when, what, where.</summary>
    public List<string> Struck { get; } = [];

    /// <summary>Nodes that ended by themselves, and what they said.</summary>
    public List<string> Ended { get; } = [];

    public async Task RunAsync()
    {
        using var over = new CancellationTokenSource(plan.Length);
        while (!over.IsCancellationRequested)
        {
            await Pause(MaxPause * random.NextDouble(), over.Token);
            foreach (var mended in _struck.Where(s => s.Value.IsCompleted).ToArray())
            {
                await mended.Value;
                _struck.Remove(mended.Key);
            }
            if (_struck.Count < plan.StruckAtOnce && Next() is { } kind)
            {
                var node = cluster.Nodes.Except(_struck.Keys).ElementAt(random.Next(cluster.Nodes.Count - _struck.Count));
                Struck.Add($"{history.Now:0.0} s {kind.Name} {node.Name}");
                _hasLost |= kind.LosesData;
                _struck[node] = StrikeAsync(kind, node, MaxLasting * random.NextDouble(), new Random(random.Next()), over.Token);
            }
        }
        await Task.WhenAll(_struck.Values);
        foreach (var node in cluster.Nodes) await ReviveAsync(node);
    }

    private async Task ReviveAsync(WiredNode node)
    {
        if (await node.EndedAsync() is not { } ended) return;
        Ended.Add(ended);
        await node.StartAsync();
    }

    private FaultKind? Next()
    {
        var kinds = plan.Kinds.Where(k => !k.LosesData || !_hasLost).ToArray();
        return kinds.Length == 0 ? null : kinds[random.Next(kinds.Length)];
    }

    private async Task StrikeAsync(FaultKind kind, WiredNode node, TimeSpan lasting, Random chance, CancellationToken over)
    {
        await ReviveAsync(node);
        var period = history.Begin(kind.Name);
        // A node that starts beside a wrong clock uses that clock until it has an estimate of its own.
        if (kind.Name == "clock-step") history.ClockError = 1200;
        var mend = await kind.StrikeAsync(cluster, node, chance);
        await Pause(lasting, over);
        await mend();
        period.End = history.Now;
    }

    private static Task Pause(TimeSpan length, CancellationToken over) => Task.Delay(length, over).ContinueWith(_ => { }, CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);
}
