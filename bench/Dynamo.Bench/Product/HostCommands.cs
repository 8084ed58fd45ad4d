using System.Diagnostics;
using Dynamo.Bench.Processes;

namespace Dynamo.Bench.Product;

/// <summary>The loopback ports of a node.</summary>
internal sealed record HostPorts(int Bound, int Http)
{
    /// <summary>The port that the node's peers dial.</summary>
    public int Advertised { get; init; } = Bound;
}

/// <summary>Makes the commands that start the durable founders of a cluster one by one, without `dynamo up`.</summary>
/// <param name="build">The folder that contains the build's `dynamo`.</param>
internal sealed class HostCommands(string build, string cluster, int memoryMiB, IReadOnlyList<HostPorts> ports)
{
    /// <summary>Creates the cluster, unless the build is of a release whose founders do that by themselves.</summary>
    public async Task InitAsync()
    {
        var dynamo = Path.Combine(build, "dynamo");
        if ((await Tool.RunAsync(dynamo, ["admin", "--help"])).Contains(" init ", StringComparison.Ordinal))
            await Tool.RunAsync(dynamo, ["admin", "init", "--contact", $"127.0.0.1:{ports[0].Advertised}", "--timeout", "1m"]);
    }

    /// <summary>Writes the node's configuration beside its data folder.</summary>
    public ProcessStartInfo Of(int node, string dataFolder)
    {
        var config = $"{dataFolder}.conf";
        var own = ports[node];
        File.WriteAllText(config, $$"""
            dynamo {
              node.name = n{{node + 1}}
              cluster {
                name = {{cluster}}
                founders = [{{string.Join(", ", Enumerable.Range(1, ports.Count).Select(n => $"n{n}"))}}]
                seeds = [{{string.Join(", ", ports.Select(seed => $"\"127.0.0.1:{seed.Advertised}\""))}}]
              }
              memory = {{memoryMiB}}MiB
              storage.data-dir = "{{dataFolder}}"
              http.port = {{own.Http}}
            }
            akka.remote.dot-netty.tcp { hostname = "127.0.0.1", port = {{own.Bound}}, public-port = {{own.Advertised}} }
            """);
        var start = Tool.Redirected(Path.Combine(build, "host", "dynamo-host"), ["--config", config]);
        // As `dynamo up` does.
        start.Environment.TryAdd("DOTNET_GCgen0size", "0x4000000");
        return start;
    }
}
