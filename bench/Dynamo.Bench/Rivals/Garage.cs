using System.Diagnostics;
using System.Security.Cryptography;
using Dynamo.Bench.Load;
using Dynamo.Bench.Processes;

namespace Dynamo.Bench.Rivals;

/// <summary>Three nodes that serve K2V from LMDB, with quorums of two. By default Garage syncs nothing.</summary>
internal sealed class Garage : Rival
{
    private const string ConfigFile = "garage.toml";

    public override string Name => "garage";

    public override string Title => "Garage, unsynced";

    public override IReadOnlyList<string> Programs => ["garage"];

    public override Task<IStoreClient> ConnectAsync(IReadOnlyList<int> ports) =>
        Task.FromResult<IStoreClient>(new GarageClient(ports));

    // LMDB uses the page cache, so Garage gets no budget.
    protected override async Task<int[]> StartAsync(ServerGroup group, int memoryMiB)
    {
        var first = Ports.FirstOf(2 * Nodes);
        int[] ports = [.. Enumerable.Range(first, Nodes)];
        var secret = RandomNumberGenerator.GetHexString(64, lowercase: true);
        for (var node = 0; node < Nodes; node++)
        {
            var config = ConfigOf(ports[node], rpcPort: first + Nodes + node, secret);
            await File.WriteAllTextAsync(Path.Combine(group.FolderOf(node), ConfigFile), config);
            group.Start(CommandOf(group, node, "server"));
        }
        await FormClusterAsync(group);
        await RunAsync(group, 0, "bucket", "create", GarageClient.Bucket);
        await RunAsync(group, 0, "key", "import", "--yes", GarageSigner.KeyId, GarageSigner.Secret);
        await RunAsync(group, 0, "bucket", "allow", "--read", "--write", GarageClient.Bucket,
            "--key", GarageSigner.KeyId);
        foreach (var port in ports)
        {
            await using var client = new GarageClient([port]);
            await group.UntilAsync("the first write to Garage", async () =>
            {
                await client.InsertAsync("ready", [1]);
                return true;
            });
        }
        return ports;
    }

    private static async Task FormClusterAsync(ServerGroup group)
    {
        for (var node = 0; node < Nodes; node++)
        {
            await UntilDoneAsync(group, node, "status");
            // ID@HOST:PORT
            var address = (await RunAsync(group, node, "node", "id", "--quiet")).Trim();
            if (node > 0) await UntilDoneAsync(group, 0, "node", "connect", address);
            await UntilDoneAsync(group, 0, "layout", "assign", "-z", $"z{node}", "-c", "100G", address.Split('@')[0]);
        }
        await RunAsync(group, 0, "layout", "apply", "--version", "1");
    }

    private static string ConfigOf(int port, int rpcPort, string secret) => $"""
        metadata_dir = "meta"
        data_dir = "data"
        db_engine = "lmdb"
        replication_factor = {Nodes}
        rpc_bind_addr = "127.0.0.1:{rpcPort}"
        rpc_public_addr = "127.0.0.1:{rpcPort}"
        rpc_secret = "{secret}"

        [s3_api]
        s3_region = "{GarageSigner.Region}"

        [k2v_api]
        api_bind_addr = "127.0.0.1:{port}"
        """;

    private static Task UntilDoneAsync(ServerGroup group, int node, params string[] words) =>
        group.UntilAsync("the start of Garage", async () =>
        {
            await RunAsync(group, node, words);
            return true;
        });

    private static Task<string> RunAsync(ServerGroup group, int node, params string[] words) =>
        Tool.RunAsync(CommandOf(group, node, words), ServerGroup.StepLimit);

    private static ProcessStartInfo CommandOf(ServerGroup group, int node, params string[] words)
    {
        var start = Tool.Redirected("garage", ["-c", ConfigFile, .. words]);
        start.WorkingDirectory = group.FolderOf(node);
        // By default it logs every request.
        start.Environment["RUST_LOG"] = "error";
        return start;
    }
}
