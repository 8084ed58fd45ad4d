namespace Dynamo.Cluster.Tests;

/// <summary>Every admin command either changes nothing, or leaves a line that names its caller.</summary>
[Collection(Crowd.Nodes)]
public sealed class AuditTests : IDisposable
{
    // In a cluster that exists, init changes nothing.
    private static readonly string[] ReadOnly =
        ["ping", "status", "ring", "transfers", "hints", "verify", "plan", "buckets", "ready", "top", "salvage", "init"];

    /// <summary>In the order in which they run, with the start of the line that each must leave.</summary>
    private static readonly (string Command, string Line)[] Changes =
    [
        ("grant token:a read --prefix s", "grant token:a read on prefix s: done"),
        ("revoke token:a --all", "revoke token:a on prefix s: done"),
        ("grants --default deny", "grants --default deny: done"),
        ("backup saved", "backup: done"),
        ("bucket shop --protected on", "bucket shop (protected=on): done"),
        ("drop-bucket shop --yes", "drop-bucket shop: refused: bucket shop is protected"),
        ("bucket shop --protected off", "bucket shop (protected=off): done"),
        ("drop-bucket shop --yes", "drop-bucket shop: done, 1 key"),
        ("restore saved --bucket shop", "restore 2"),
        ("backup saved", "backup: done"),
        ("undo saved --bucket shop --from OLDEST --until NEWEST --yes", "undo --from 2"),
        ("index shop city --path city", "bucket shop (index:city=city): done"),
        ("drop-index shop city", "bucket shop (index:city=off): done"),
        ("compact n1", "compact: done"),
        ("rate 1MiB", "rate 1048576 bytes/s: done"),
        ("accept-losses", "accept-losses"),
        ("old-records n1 --discard", "old-records --discard"),
        ("drain n1", "drain: done"),
        ("drain n1 --off", "drain --off: done"),
        ("link WEST", "link 127.0.0.1"),
        ("sync west --merge", "sync --merge: done"),
        ("unlink west", "unlink west: done"),
        ("link NORTH", "link 127.0.0.1"),
        ("force-unlink north --yes", "force-unlink north: done"),
        ("split", "split: done"),
        ("clear", "clear: done"),
        ("replace n1 SECOND", "replace n1 by n2: done"),
        ("clear", "clear: done"),
        ("join SECOND", "join n2: done"),
        ("commit --wait", "commit "),
        ("can-stop n2 --lease 1s", "can-stop n2 --lease: done"),
        ("leave n2", "leave n2: done"),
        ("force-remove n2 --yes", "force-remove n2: done"),
    ];

    private readonly Cli _dynamo = new();

    public void Dispose() => _dynamo.Dispose();

    [Fact]
    [Trait("Level", "Gate")]
    public async Task Every_admin_command_is_in_one_of_the_lists()
    {
        var commands = (await _dynamo.RunAsync("admin", "--help")).Output.Split("Commands:")[1].Split('\n')
            .Where(line => line is [' ', ' ', not ' ', ..]).Select(line => line.Split(' ')[2]);
        Assert.Equal(commands.Order(), ReadOnly.Union(Changes.Select(change => change.Command.Split(' ')[0])).Order());
    }

    [Fact]
    public async Task Every_change_is_logged_with_its_caller()
    {
        const string shared = "dynamo { cluster.secret = s, ring.partitions = 4, bucket.n = 2, storage.engine = memory }\n";
        using HostProcess node = new(), second = new(), west = new(), north = new();
        await Task.WhenAll(
            node.StartAsync(shared + "dynamo.cluster.founders = [n1]"), west.StartAsync(shared + "dynamo.cluster.name = west"),
            north.StartAsync(shared + "dynamo.cluster.name = north"));
        await RunAsync("put k v --bucket shop");
        foreach (var (command, line) in Changes)
        {
            if (command == "split") await second.StartAsync(shared + "dynamo { node.name = n2, cluster.founders = [n1] }");
            var outcome = await RunAsync($"admin {command}");
            Assert.True(
                outcome.Status == (line.Contains("refused", StringComparison.Ordinal) ? 2 : 0), $"{command}: {outcome}");
            await node.AwaitLineAsync($"anyone at 127.0.0.1: {line}");
        }

        Task<Outcome> RunAsync(string command) => _dynamo.RunAsync(
        [
            .. command.Split(' ').Select(word => word switch
            {
                "SECOND" => second.Address,
                "WEST" => west.Address,
                "NORTH" => north.Address,
                "OLDEST" => Backups()[0],
                "NEWEST" => Backups()[^1],
                _ => word,
            }),
            "--contact", node.Address, "--timeout", "30s",
        ]);

        string[] Backups() =>
        [
            .. new DirectoryInfo(Path.Combine(_dynamo.Folder, "saved", "backups")).GetFiles("*.json")
                .OrderBy(file => file.LastWriteTimeUtc).Select(file => Path.GetFileNameWithoutExtension(file.Name)),
        ];
    }
}
