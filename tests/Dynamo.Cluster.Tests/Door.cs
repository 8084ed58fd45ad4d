using System.Net;
using System.Net.Sockets;
using System.Text;

namespace Dynamo.Cluster.Tests;

/// <summary>A port that leads to another one, like the mapped port of a container: for everybody, or for some. Its connections end with it.</summary>
internal sealed class Door : IDisposable
{
    private const int HeaderBytes = 4;
    private const int MaxHandshakeBytes = 64 << 10;
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly CancellationTokenSource _shut = new();
    private readonly IPEndPoint _to;
    private readonly Func<string, Wire?>? _wires;
    private int _refused;

    /// <param name="wires">The wire for a connection, given its first frame, its sender's handshake, as Latin-1 text. Null: the connection is closed.</param>
    public Door(string to, Func<string, Wire?>? wires = null)
    {
        (_to, _wires) = (IPEndPoint.Parse(to), wires);
        _listener.Start();
        _ = WelcomeAllAsync();
    }

    /// <summary>
    /// The wire for a connection, given the dialler's port. It needs no handshake, so it also works under TLS.
    /// </summary>
    public Func<int, Wire>? WireFromPort { get; init; }

    public int Port => ((IPEndPoint)_listener.LocalEndpoint).Port;

    /// <summary>True if a handshake is that of a node with this public port: a dialler names its own address, whose port is field 3, a varint.</summary>
    public static bool IsFrom(string handshake, int port)
    {
        var field = "\u0018";
        for (; port > 0x7F; port >>= 7) field += (char)(0x80 | (port & 0x7F));
        return handshake.Contains(field + (char)port, StringComparison.Ordinal);
    }

    /// <summary>The number of connections that were closed.</summary>
    public int Refused => Volatile.Read(ref _refused);

    public void Dispose()
    {
        _shut.Cancel();
        _listener.Dispose();
        _shut.Dispose();
    }

    private async Task WelcomeAllAsync()
    {
        try
        {
            while (true) _ = PassAsync(await _listener.AcceptTcpClientAsync(_shut.Token));
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException or OperationCanceledException)
        {
            // The test is over.
        }
    }

    private async Task PassAsync(TcpClient outer)
    {
        using var inner = new TcpClient();
        try
        {
            using (outer)
            {
                var first = _wires is null ? [] : await FirstFrameAsync(outer.GetStream(), _shut.Token);
                var wire = _wires is not null ? _wires(Encoding.Latin1.GetString(first))
                    : WireFromPort?.Invoke(((IPEndPoint)outer.Client.RemoteEndPoint!).Port) ?? Wire.Whole;
                if (wire is null)
                {
                    Interlocked.Increment(ref _refused);
                    return;
                }
                await inner.ConnectAsync(_to, _shut.Token);
                await wire.CarryAsync(outer.GetStream(), inner.GetStream(), first, _shut.Token);
            }
        }
        catch (Exception e) when (e is IOException or SocketException or ObjectDisposedException or OperationCanceledException)
        {
            // One side ended, or the test is over.
        }
    }

    private static async Task<byte[]> FirstFrameAsync(NetworkStream from, CancellationToken shut)
    {
        var header = new byte[HeaderBytes];
        await from.ReadExactlyAsync(header, shut);
        var length = BitConverter.ToInt32(header);
        if (length is < 0 or > MaxHandshakeBytes) return header;
        var frame = new byte[HeaderBytes + length];
        header.CopyTo(frame, 0);
        await from.ReadExactlyAsync(frame.AsMemory(HeaderBytes), shut);
        return frame;
    }
}
