using System.Diagnostics;
using Dynamo.Bench.Processes;
using Dynamo.Bench.Product;

namespace Dynamo.Bench.Paper;

/// <summary>
/// Runs nodes of the product until the input ends. Each advertises the port of a <see cref="Relay"/>, so they meet only
/// once the driver has opened those. Any order starts the last node again, which the driver has killed.
/// </summary>
internal static class RelayedNodes
{
    public const string SystemName = "relayed";
    private const int PortsPerNode = 3;

    public static Task RunAsync(string build, int memoryMiB, int nodes, TextReader input, TextWriter output)
    {
        var first = Ports.FirstOf(nodes * PortsPerNode);
        string[] addresses = [.. Enumerable.Range(0, nodes).Select(node => $"{first + (node * PortsPerNode)}")];
        var commands = new HostCommands(build, SystemName, memoryMiB, [.. addresses.Select(PortsOf)]);
        return Servers.HoldAsync(
            (folder, servers) =>
            {
                for (var node = 0; node < nodes; node++) servers.Add(Start(folder, node));
                return Task.FromResult<IEnumerable<string>>(addresses);
            },
            input, output,
            restart: (folder, _) => Task.FromResult((Start(folder, nodes - 1), addresses[^1])));

        Process Start(string folder, int node)
        {
            var server = Servers.Start(commands.Of(node, Path.Combine(folder, $"n{node + 1}")));
            _ = ServerGroup.LastWordsAsync(server);
            return server;
        }
    }

    /// <param name="address">A node's address as this process prints it: the first of its ports.</param>
    public static HostPorts PortsOf(string address)
    {
        var first = int.Parse(address);
        return new HostPorts(Bound: first, Http: first + 1) { Advertised = first + 2 };
    }
}
