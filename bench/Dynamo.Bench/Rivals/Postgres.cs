using System.Diagnostics;
using Dynamo.Bench.Load;
using Dynamo.Bench.Processes;
using Npgsql;

namespace Dynamo.Bench.Rivals;

/// <summary>A primary and two standbys. A commit waits for the sync of the primary and of either standby.</summary>
internal sealed class Postgres : Rival
{
    // PostgreSQL refuses to run as root.
    private const string Unprivileged = "nobody";
    private static readonly TimeSpan ShutDownLimit = TimeSpan.FromSeconds(3);

    public override string Name => "postgres";

    public override string Title => "PostgreSQL";

    public override IReadOnlyList<string> Programs => ["postgres", "initdb", "pg_basebackup", "psql", "pg_dump", "pg_restore"];

    public override Task<IStoreClient> ConnectAsync(IReadOnlyList<int> ports) => PostgresClient.ConnectAsync(ports[0]);

    protected override async Task<int[]> StartAsync(ServerGroup group, int memoryMiB)
    {
        int[] ports = [.. Enumerable.Range(Ports.FirstOf(Nodes), Nodes)];
        if (Environment.IsPrivilegedProcess) await Tool.RunAsync("chown", Unprivileged, group.Folder);

        await RunAsync(group, "initdb", "-D", "n1", "-U", PostgresClient.User, "-A", "trust", "--no-locale", "--no-sync");
        await File.AppendAllTextAsync(Path.Combine(group.Folder, "n1", "postgresql.conf"), SettingsOf(memoryMiB));
        group.Start(CommandOf(group, "postgres", "-D", "n1", "-p", $"{ports[0]}"));
        await group.UntilAsync("the start of PostgreSQL", async () => await CountStandbysAsync(ports[0]) == 0);

        for (var node = 1; node < Nodes; node++)
        {
            var data = $"n{node + 1}";
            await RunAsync(group, "pg_basebackup", "-h", "127.0.0.1", "-p", $"{ports[0]}", "-U", PostgresClient.User,
                "-D", data, "--write-recovery-conf", "--checkpoint=fast", "--no-sync");
            group.Start(CommandOf(group, "postgres", "-D", data, "-p", $"{ports[node]}"));
        }
        await group.UntilAsync("the start of the standbys", async () => await CountStandbysAsync(ports[0]) == Nodes - 1);
        return ports;
    }

    // A killed server would leave its shared memory behind. SIGQUIT is the immediate shutdown.
    protected override void ShutDown(Process server)
    {
        if (server.HasExited) return;
        foreach (var child in Forks.Of([server.Id])) Signals.Resume(child);
        Signals.Resume(server.Id);
        Signals.SendQuit(server.Id);
        server.WaitForExit(ShutDownLimit);
    }

    // Replication has no timeouts, because the nodes are paused between their turns.
    private static string SettingsOf(int memoryMiB) => $"""
        listen_addresses = '127.0.0.1'
        unix_socket_directories = ''
        max_connections = 200
        shared_buffers = {memoryMiB / 4}MB
        max_wal_size = 4GB
        synchronous_standby_names = 'ANY 1 (*)'
        wal_sender_timeout = 0
        wal_receiver_timeout = 0

        """;

    private static async Task<long> CountStandbysAsync(int port)
    {
        await using var source = NpgsqlDataSource.Create(PostgresClient.ConnectionStringOf(port));
        await using var query = source.CreateCommand(
            "select count(*) from pg_stat_replication where sync_state = 'quorum'");
        return Convert.ToInt64(await query.ExecuteScalarAsync());
    }

    private static Task<string> RunAsync(ServerGroup group, string program, params string[] words) =>
        Tool.RunAsync(CommandOf(group, program, words), ServerGroup.StepLimit);

    private static ProcessStartInfo CommandOf(ServerGroup group, string program, params string[] words)
    {
        var start = Tool.Redirected(program, words);
        start.WorkingDirectory = group.Folder;
        if (Environment.IsPrivilegedProcess) start.UserName = Unprivileged;
        return start;
    }
}
