using System.Diagnostics;
using Dynamo.Bench.Load;
using Dynamo.Bench.Processes;

namespace Dynamo.Bench.Rivals;

/// <summary>A store that a user might pick in place of the product. Its programs come from PATH.</summary>
internal abstract class Rival
{
    protected const int Nodes = 3;

    public static IReadOnlyList<Rival> All { get; } = [new Postgres(), new Valkey(), new Garage()];

    /// <summary>Its name in `--systems`.</summary>
    public abstract string Name { get; }

    public abstract string Title { get; }

    /// <summary>The programs that it needs. The first is the server.</summary>
    public abstract IReadOnlyList<string> Programs { get; }

    public static Rival? Find(string name) => All.FirstOrDefault(rival => rival.Name == name);

    /// <summary>Runs three nodes until the input ends.</summary>
    public Task HoldAsync(int memoryMiB, TextReader input, TextWriter output) => Servers.HoldAsync(
        async (folder, servers) =>
        {
            var ports = await StartAsync(new ServerGroup(folder, servers), memoryMiB);
            return ports.Select(port => $"{port}");
        },
        input, output, shutDown: ShutDown);

    /// <param name="ports">The nodes' ports for clients. The first is the primary's, if there is one.</param>
    public abstract Task<IStoreClient> ConnectAsync(IReadOnlyList<int> ports);

    /// <summary>Starts each node with its data folder as the working directory, and waits until all serve.</summary>
    /// <returns>The nodes' ports for clients.</returns>
    protected abstract Task<int[]> StartAsync(ServerGroup group, int memoryMiB);

    /// <summary>Lets a server clean up before it is killed.</summary>
    protected virtual void ShutDown(Process server)
    {
    }
}
