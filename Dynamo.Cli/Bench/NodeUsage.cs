using System.Diagnostics;
using Dynamo.Cli.Options;
using Dynamo.Client;
using Dynamo.Client.Admin;
using Dynamo.Core.Gossip;
using Dynamo.Core.Membership;

namespace Dynamo.Cli.Bench;

/// <summary>
/// Reads what all nodes together use, from their metrics pages. Where a node shows none (it does not serve HTTP, or asks for a token) only the CPU time is known, and
/// only if the nodes run on this machine.
/// </summary>
internal sealed class NodeUsage : IDisposable
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(3);
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false }) { Timeout = Limit };
    private readonly NodeStatus?[] _nodes;
    private readonly bool _areHere;

    private NodeUsage(NodeStatus?[] nodes, bool areHere)
    {
        _nodes = nodes;
        _areHere = areHere;
    }

    public static async Task<NodeUsage> FindAsync(IReadOnlyList<NodeAddress> contacts, DynamoClientOptions options, CancellationToken cancellation)
    {
        // Closed again at once: the timers of its actor system would count as the client's CPU time.
        await using var admin = DynamoAdmin.Open(options);
        var (_, cluster) = await Contacts.FindAsync(contacts, admin, Limit, cancellation);
        var statuses = await admin.Nodes.StatusesAsync(cluster.Directory, Limit, cancellation);
        return new NodeUsage([.. statuses.Values], cluster.Present.All(m => HostReach.Of(m.Address.Host) == AddressReach.Loopback));
    }

    /// <summary>The sum over all nodes: without one of them it would mean nothing, and is unknown.</summary>
    public async Task<Usage> ReadAsync(CancellationToken cancellation) =>
        (await Task.WhenAll(_nodes.Select(node => node is null ? Task.FromResult(Usage.Unknown) : ReadAsync(node, cancellation)))).Aggregate(Usage.None, (sum, node) => sum.Plus(node));

    public void Dispose() => _http.Dispose();

    private async Task<Usage> ReadAsync(NodeStatus node, CancellationToken cancellation)
    {
        try
        {
            if (node.Http.Length > 0) return MetricsPage.Read(await _http.GetStringAsync($"{node.Http}/metrics", cancellation));
        }
        catch (Exception e) when (e is HttpRequestException or TaskCanceledException && !cancellation.IsCancellationRequested)
        {
            // It has ended, or does not show its metrics to everybody.
        }
        return Usage.Unknown with { CpuUs = _areHere ? CpuOf(node.ProcessId) : null };
    }

    private static double? CpuOf(int processId)
    {
        try
        {
            using var process = Process.GetProcessById(processId);
            return process.TotalProcessorTime.TotalMicroseconds;
        }
        catch (Exception e) when (e is ArgumentException or InvalidOperationException)
        {
            // The process has ended.
            return null;
        }
    }
}
