using Dynamo.Bench.Load;
using Dynamo.Bench.Processes;

namespace Dynamo.Bench.Rivals;

/// <summary>A primary and two replicas, each of which syncs its append-only file before it responds.</summary>
internal sealed class Valkey : Rival
{
    public override string Name => "valkey";

    public override string Title => "Valkey";

    public override IReadOnlyList<string> Programs => ["valkey-server"];

    public override Task<IStoreClient> ConnectAsync(IReadOnlyList<int> ports) => ValkeyClient.ConnectAsync(ports[0]);

    // Valkey keeps all data in memory, so it gets no budget.
    protected override async Task<int[]> StartAsync(ServerGroup group, int memoryMiB)
    {
        int[] ports = [.. Enumerable.Range(Ports.FirstOf(Nodes), Nodes)];
        for (var node = 0; node < Nodes; node++)
        {
            string[] role = node == 0 ? [] : ["--replicaof", "127.0.0.1", $"{ports[0]}"];
            group.Start(Tool.Redirected(Programs[0],
            [
                "--bind", "127.0.0.1", "--port", $"{ports[node]}", "--dir", group.FolderOf(node),
                "--appendonly", "yes", "--appendfsync", "always", "--save", "", "--repl-diskless-sync-delay", "0",
                // The nodes are paused between their turns.
                "--repl-timeout", "3600",
                .. role,
            ]));
        }
        await group.UntilAsync("the start of Valkey", async () =>
        {
            await using var writer = await ValkeyWriter.ConnectAsync(ports[0], replicas: Nodes - 1);
            await writer.SetAsync("ready", [1]);
            return true;
        });
        return ports;
    }
}
