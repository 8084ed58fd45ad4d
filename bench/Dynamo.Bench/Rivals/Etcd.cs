using dotnet_etcd;
using Dynamo.Bench.Load;
using Grpc.Core;

namespace Dynamo.Bench.Rivals;

/// <summary>Three members that agree on each write, and sync it.</summary>
internal static class Etcd
{
    /// <summary>Of the system, and of its program.</summary>
    public const string Name = "etcd";

    /// <param name="ports">Each member's port for clients. The next port is for its peers.</param>
    public static IEnumerable<string> Arguments(int node, IReadOnlyList<int> ports, string folder)
    {
        var (forClients, forMembers) = (UrlOf(ports[node]), UrlOf(ports[node] + 1));
        return [
            "--name", $"n{node}", "--data-dir", Path.Combine(folder, $"n{node}"), "--logger", "zap", "--log-outputs", "stderr", "--log-level", "error",
            "--listen-client-urls", forClients, "--advertise-client-urls", forClients,
            "--listen-peer-urls", forMembers, "--initial-advertise-peer-urls", forMembers,
            "--quota-backend-bytes", $"{8L << 30}",
            "--initial-cluster", string.Join(',', ports.Select((port, n) => $"n{n}={UrlOf(port + 1)}")),
        ];
    }

    public static ITarget Connect(IEnumerable<int> ports) => new EtcdTarget(ClientOf(ports));

    public static EtcdClient ClientOf(IEnumerable<int> ports) => new(
        string.Join(',', ports.Select(UrlOf)), configureChannelOptions: o => o.Credentials = ChannelCredentials.Insecure);

    private static string UrlOf(int port) => $"http://127.0.0.1:{port}";
}
