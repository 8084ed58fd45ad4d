using Dynamo.Tests.Checker;

namespace Dynamo.Cluster.Tests.Faults;

/// <summary>Something that goes wrong at one node, or between it and the others.</summary>
/// <param name="Name">As on the command line.</param>
/// <param name="StrikeAsync">Does it, and returns what mends it.</param>
/// <param name="WhyNot">Why this machine cannot do it; null: it can.</param>
/// <param name="LosesData">True if the node's copies are gone afterwards. With W = 2 an acknowledged write is promised to survive one such loss at a time.</param>
internal sealed record FaultKind(string Name, Func<WiredCluster, WiredNode, Random, Task<Func<Task>>> StrikeAsync, string? WhyNot = null, bool LosesData = false)
{
    public static IReadOnlyList<FaultKind> All { get; } =
    [
        new("kill", (_, node, _) =>
        {
            node.Kill();
            return Task.FromResult(node.StartAsync);
        }),
        new("pause", (_, node, _) =>
        {
            Cli.Signal(node.ProcessId, "STOP");
            return Cured(() => Cli.Signal(node.ProcessId, "CONT"));
        }),
        // Pauses on either side of the replica timeout and of a client's attempt timeout.
        Repeated("stutter", async (node, random) =>
        {
            Cli.Signal(node.ProcessId, "STOP");
            await Task.Delay(random.Next(300, 1500));
            Cli.Signal(node.ProcessId, "CONT");
        }),
        Repeated("overload", async (node, _) =>
        {
            using var http = new HttpEndpoint([node.HttpPort]);
            await Task.WhenAll(Enumerable.Range(0, 4).Select(_ => http.SendAsync(
                [.. Enumerable.Range(0, 200).Select(i => new Operation(Verb.Get, new Key("flood", $"{i}")))])));
        }),
        new("cut", (cluster, node, _) => Cut([.. cluster.From(node), .. cluster.To(node)])),
        new("cut-one-way", (cluster, node, random) => Cut([.. random.Next(2) == 0 ? cluster.From(node) : cluster.To(node)])),
        new("cut-one-link", (cluster, node, random) =>
        {
            var other = random.Next(cluster.Nodes.Count - 1);
            return Cut([cluster.From(node).ElementAt(other), cluster.To(node).ElementAt(other)]);
        }),
        new("slow-links", (cluster, node, random) =>
        {
            Lane[] lanes = [.. cluster.From(node), .. cluster.To(node)];
            var delay = TimeSpan.FromMilliseconds(random.Next(10, 300));
            foreach (var lane in lanes) lane.Delay = delay;
            return Cured(() =>
            {
                foreach (var lane in lanes) lane.Delay = TimeSpan.Zero;
            });
        }),
        new("full-disk", (_, node, _) =>
        {
            node.Disk!.Fill();
            return Cured(node.Disk.Free);
        }, SmallDisk.WhyNot),
        new("clock-step", (_, node, random) =>
        {
            node.Clock!.Step(TimeSpan.FromSeconds(random.Next(-600, 600)));
            return Cured(() => node.Clock.Step(TimeSpan.Zero));
        }, OwnClock.WhyNot),
        new("lost-disk", (_, node, _) =>
        {
            node.Kill();
            node.LoseDisk();
            return Task.FromResult(node.StartAsync);
        }, LosesData: true),
        // The node refuses the damaged store, or rebuilds it: the operator replaces the disk.
        new("damaged-disk", async (_, node, random) =>
        {
            node.Kill();
            var files = new DirectoryInfo(node.DataDir).GetFiles().Where(f => f.Extension is ".sst" or ".log" && f.Length > 0);
            Damage(random.GetItems(files.ToArray(), 1)[0].FullName, random);
            await node.TryStartAsync();
            return async () =>
            {
                node.Kill();
                node.LoseDisk();
                await node.StartAsync();
            };
        }, LosesData: true),
    ];

    private static FaultKind Repeated(string name, Func<WiredNode, Random, Task> strike) => new(name, (_, node, random) =>
    {
        var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(100));
        var striking = Task.Run(async () =>
        {
            while (await timer.WaitForNextTickAsync() && await timer.WaitForNextTickAsync()) await strike(node, random);
        });
        return Task.FromResult<Func<Task>>(() =>
        {
            timer.Dispose();
            return striking;
        });
    });

    private static Task<Func<Task>> Cut(Lane[] lanes)
    {
        foreach (var lane in lanes) lane.Cut();
        return Cured(() =>
        {
            foreach (var lane in lanes) lane.Heal();
        });
    }

    private static Task<Func<Task>> Cured(Action cure) => Task.FromResult<Func<Task>>(() =>
    {
        cure();
        return Task.CompletedTask;
    });

    // Some bytes here and there, as a failing disk leaves them.
    private static void Damage(string path, Random random)
    {
        using var file = new FileStream(path, FileMode.Open, FileAccess.ReadWrite);
        for (var i = 0; i < 50; i++)
        {
            file.Position = random.NextInt64(file.Length);
            var old = file.ReadByte();
            file.Position--;
            file.WriteByte((byte)(old ^ (1 + random.Next(255))));
        }
    }
}
