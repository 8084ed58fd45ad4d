using System.Diagnostics;
using Dynamo.Bench.Load;
using Dynamo.Bench.Processes;

namespace Dynamo.Bench.Rivals;

/// <summary>Runs etcd's three members until the input ends.</summary>
internal static class EtcdNodes
{
    public const int Members = 3;
    private const int Tries = 3, PortsPerMember = 2;
    private static readonly TimeSpan StartLimit = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(200);

    public static Task RunAsync(TextReader input, TextWriter output) => Servers.HoldAsync(
        async (folder, servers) => (await StartAsync(folder, servers)).Select(port => $"{port}"), input, output);

    // Retries, since a free port may be taken before a server binds it.
    private static async Task<IReadOnlyList<int>> StartAsync(string folder, List<Process> servers)
    {
        for (var attempt = 1; ; attempt++)
        {
            var first = Ports.FirstOf(Members * PortsPerMember);
            int[] ports = [.. Enumerable.Range(0, Members).Select(node => first + (node * PortsPerMember))];
            var own = Directory.CreateDirectory(Path.Combine(folder, $"{attempt}")).FullName;
            var said = new List<Task<string>>();
            for (var node = 0; node < Members; node++)
            {
                servers.Add(Servers.Start(new ProcessStartInfo(Etcd.Name, Etcd.Arguments(node, ports, own))
                {
                    UseShellExecute = false,
                    RedirectStandardInput = true,
                    RedirectStandardOutput = true,
                    RedirectStandardError = true,
                }));
                said.AddRange([servers[node].StandardOutput.ReadToEndAsync(), servers[node].StandardError.ReadToEndAsync()]);
            }
            if (await ServeAsync(ports, servers)) return ports;
            Servers.EndAll(servers);
            if (attempt == Tries) throw new BenchException($"{Etcd.Name} does not serve: {string.Concat(await Task.WhenAll(said)).Trim()}");
        }
    }

    // They serve once a client can put. False: one has ended, or time is up.
    private static async Task<bool> ServeAsync(IReadOnlyList<int> ports, List<Process> servers)
    {
        for (var clock = Stopwatch.StartNew(); clock.Elapsed < StartLimit && !servers.Exists(s => s.HasExited); await Task.Delay(Pause))
        {
            await using var target = Etcd.Connect(ports);
            if (await target.TryAsync(Operation.Put, 0, [0]) is null) return true;
        }
        return false;
    }
}
