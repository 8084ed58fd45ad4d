using Dynamo.Tests.Checker;

namespace Dynamo.Cluster.Tests.Faults;

/// <summary>Something that goes wrong at one node, or between it and the others.</summary>
/// <param name="Name">As on the command line.</param>
/// <param name="StrikeAsync">Does it, and returns what mends it.</param>
/// <param name="WhyNot">Why this machine cannot do it; null: it can.</param>
/// <param name="LosesData">True if the node's copies are gone afterwards. With W = 2 an acknowledged write is promised to survive one such loss at a time.</param>
internal sealed record FaultKind(string Name, Func<WiredCluster, WiredNode, Random, Task<Func<Task>>> StrikeAsync, string? WhyNot = null, bool LosesData = false)
{
    // A fault that shows no effect within this time fails the run.
    private static readonly TimeSpan ProofLimit = TimeSpan.FromMinutes(1);

    /// <summary>False: the fault excuses no failed request.</summary>
    public bool FailsRequests { get; init; } = true;

    public static IReadOnlyList<FaultKind> All { get; } =
    [
        new("kill", (_, node, _) =>
        {
            node.Kill();
            return Task.FromResult(node.StartAsync);
        }),
        new("pause", async (_, node, _) =>
        {
            await SuspendAsync(node);
            return await Cured(() => Cli.Signal(node.ProcessId, "CONT"));
        }),
        // Pauses on either side of the replica timeout and of a client's attempt timeout.
        Repeated("stutter", async (node, random) =>
        {
            await SuspendAsync(node);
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
            return Hinder(lanes, lane => lane.Delay = delay, lane => lane.Delay = TimeSpan.Zero);
        }),
        new("full-disk", (_, node, _) =>
        {
            node.Disk!.Fill();
            Assert.True(new DriveInfo(node.DataDir).AvailableFreeSpace < 1 << 20, $"the disk of {node.Name} is not full");
            return Cured(node.Disk.Free);
        }, SmallDisk.WhyNot),
        new("unread-output", (_, node, _) => OutputFaults.StopReadingAsync(node.Host, node.HttpPort)) { FailsRequests = false },
        new("full-log-disk", (_, node, _) => OutputFaults.FillLogDiskAsync(node.Host, node.HttpPort)) { FailsRequests = false },
        new("clock-step", async (_, node, random) =>
        {
            var lead = TimeSpan.FromSeconds(random.Next(-600, 600));
            node.Clock!.Step(lead);
            await Waiting.UntilAsync(() => ShowsLeadAsync(node, lead), ProofLimit, $"the step of the clock of {node.Name}");
            return await Cured(() => node.Clock.Step(TimeSpan.Zero));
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
            do await strike(node, random);
            while (await timer.WaitForNextTickAsync() && await timer.WaitForNextTickAsync());
        });
        return Task.FromResult<Func<Task>>(() =>
        {
            timer.Dispose();
            return striking;
        });
    });

    private static Task<Func<Task>> Cut(Lane[] lanes) => Hinder(lanes, lane => lane.Cut(), lane => lane.Heal());

    // The fault lasts at least until it has held up some traffic.
    private static Task<Func<Task>> Hinder(Lane[] lanes, Action<Lane> strike, Action<Lane> mend)
    {
        var before = lanes.Sum(lane => lane.Hindered);
        Array.ForEach(lanes, strike);
        return Task.FromResult<Func<Task>>(async () =>
        {
            await Waiting.UntilAsync(
                () => Task.FromResult(lanes.Sum(lane => lane.Hindered) > before), ProofLimit, "traffic on a faulty link");
            Array.ForEach(lanes, mend);
        });
    }

    private static Task SuspendAsync(WiredNode node)
    {
        Cli.Signal(node.ProcessId, "STOP");
        return Waiting.UntilAsync(IsStoppedAsync, ProofLimit, $"the pause of {node.Name}");

        async Task<bool> IsStoppedAsync() =>
            (await File.ReadAllTextAsync($"/proc/{node.ProcessId}/status")).Contains("State:\tT", StringComparison.Ordinal);
    }

    // The Date header has the node's wall clock, rounded down and up to a second old.
    private static async Task<bool> ShowsLeadAsync(WiredNode node, TimeSpan lead)
    {
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        using var response = await http.GetAsync(new Uri($"http://127.0.0.1:{node.HttpPort}/health/live"));
        return (response.Headers.Date!.Value - DateTimeOffset.UtcNow - lead).Duration() < TimeSpan.FromSeconds(3);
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
