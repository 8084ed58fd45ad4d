using Dynamo.Client;
using Dynamo.Client.Admin;
using Dynamo.Cluster.Tests.Faults;
using Dynamo.Cluster.Tests.Worlds;
using Dynamo.Tests.Checker;

namespace Dynamo.Cluster.Tests.Endurance;

/// <summary>The nodes and the connections that last for a whole endurance run.</summary>
internal sealed class EnduranceCluster : IAsyncDisposable
{
    // With the default of 256 partitions, listings and each minute's comparison would take most of the CPU.
    private const string Settings = """
        dynamo.bucket { n = 3, r = 2, w = 2 }
        dynamo.memory = 512MiB
        dynamo.ring.partitions = 64
        """;

    private readonly string _backups = Directory.CreateTempSubdirectory("dynamo-endurance-").FullName;
    private readonly List<DynamoClient> _clients = [];
    private readonly Lock _logGate = new();
    private readonly string _logFolder;

    /// <param name="logFolder">Gets each node's log, as it is written.</param>
    public EnduranceCluster(string logFolder)
    {
        _logFolder = logFolder;
        var machine = new Machine { HasSmallDisk = false, HasOwnClock = false, KeepsOutput = false, OnLog = Log };
        Wired = new(Schedule.Founders, $"{Settings}\n{Credentials.Settings}", machine);
        Admin = DynamoAdmin.Open(new() { Tls = Credentials.TlsOf(Credentials.Admin) });
        Http = new([])
        {
            Ports = () => [.. Wired.InService.Select(node => node.HttpPort)],
            Token = Credentials.ClientToken,
        };
    }

    public Credentials Credentials { get; } = new();

    public WiredCluster Wired { get; }

    /// <inheritdoc cref="Schedule.WatchedNodes"/>
    public IReadOnlyList<WiredNode> Watched => [.. Wired.Nodes.Take(Schedule.WatchedNodes)];

    public DynamoAdmin Admin { get; }

    public HttpEndpoint Http { get; }

    public DynamoClient Client => _clients[0];

    public DynamoClient SecondClient => _clients[1];

    /// <summary>Has the credential of the <see cref="Tenant"/>.</summary>
    public DynamoClient ConfinedClient => _clients[2];

    public string BackupTarget => _backups;

    /// <summary>That of the current minute, which also gets the nodes' log lines.</summary>
    public Logbook? Logbook { get; set; }

    /// <param name="programs">The folder of the release that the nodes start on.</param>
    public async Task StartAsync(string programs)
    {
        foreach (var node in Wired.Nodes) node.Program = Path.Combine(programs, "host", "dynamo-host");
        await Wired.StartAsync(Admin);
        foreach (var holder in (string[])[Credentials.Application, Credentials.Application, Tenant.Name])
        {
            _clients.Add(await Cli.ConnectAsync(new DynamoClientOptions
            {
                Contacts = [.. Wired.Nodes.Select(node => node.Address)],
                Tls = Credentials.TlsOf(holder),
            }));
        }
    }

    public async ValueTask DisposeAsync()
    {
        // The processes come first, because an interrupted run has little time.
        Wired.Dispose();
        Http.Dispose();
        Credentials.Dispose();
        Directory.Delete(_backups, recursive: true);
        await Task.WhenAll(_clients.Select(client => client.DisposeAsync().AsTask()));
        await Admin.DisposeAsync();
    }

    private void Log(string node, string line)
    {
        if (Logbook is { } logbook) logbook.NodeLog.Enqueue(new(logbook.Now, node, line));
        lock (_logGate) File.AppendAllLines(Path.Combine(_logFolder, $"{node}.log"), [line]);
    }
}
