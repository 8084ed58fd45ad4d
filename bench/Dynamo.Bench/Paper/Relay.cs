using System.Net;
using System.Net.Sockets;
using Dynamo.Bench.Product;

namespace Dynamo.Bench.Paper;

/// <summary>
/// Forwards the connections from a node's advertised port to the port that it has bound. It can hold their bytes back,
/// as TCP does while a network drops its packets.
/// </summary>
internal sealed class Relay : IDisposable
{
    private const int BufferBytes = 64 << 10;

    private readonly CancellationTokenSource _end = new();
    private readonly TcpListener _listener;
    private readonly int _target;
    private readonly Func<Socket, Func<Task>> _gateOf;

    /// <param name="gateOf">Takes a new connection, and returns a function whose task ends when bytes may pass.</param>
    public Relay(HostPorts ports, Func<Socket, Func<Task>> gateOf)
    {
        _target = ports.Bound;
        _gateOf = gateOf;
        _listener = new TcpListener(IPAddress.Loopback, ports.Advertised);
        _listener.Start();
        _ = AcceptAsync(_end.Token);
    }

    public void Dispose()
    {
        _end.Cancel();
        _listener.Dispose();
        _end.Dispose();
    }

    private static async Task CopyAsync(Socket from, Socket to, Func<Task> gate, CancellationToken end)
    {
        var buffer = new byte[BufferBytes];
        while (true)
        {
            var count = await from.ReceiveAsync(buffer, end);
            await gate().WaitAsync(end);
            if (count == 0) return;
            await to.SendAsync(buffer.AsMemory(0, count), end);
        }
    }

    private async Task AcceptAsync(CancellationToken end)
    {
        while (!end.IsCancellationRequested)
        {
            var caller = await _listener.AcceptSocketAsync(end);
            _ = Task.Run(() => ForwardAsync(caller, end), end);
        }
    }

    // Any failure closes both sockets, which is all that the two nodes need to know.
    private async Task ForwardAsync(Socket accepted, CancellationToken end)
    {
        using var caller = accepted;
        using var callee = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        caller.NoDelay = true;
        callee.NoDelay = true;
        var gate = _gateOf(caller);
        await gate().WaitAsync(end);
        await callee.ConnectAsync(IPAddress.Loopback, _target, end);
        await Task.WhenAny(CopyAsync(caller, callee, gate, end), CopyAsync(callee, caller, gate, end));
    }
}
