using System.Buffers;
using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Threading.Channels;
using Dynamo.Bench.Product;

namespace Dynamo.Bench.Links;

/// <summary>
/// One end of the link between two network namespaces. It listens on the other site's ports, and reaches the other end
/// through Unix sockets, so traffic within a site bypasses it. Bandwidth is unlimited.
/// </summary>
internal sealed class WanProxy : IDisposable
{
    private readonly CancellationTokenSource _stop = new();
    private readonly TimeSpan _delay;
    private long _bytes;

    /// <param name="folder">Holds the Unix sockets of both ends.</param>
    /// <param name="ownPort">The first port of this site.</param>
    /// <param name="otherPort">The first port of the other site.</param>
    /// <param name="delay">Applies to each direction.</param>
    public WanProxy(string folder, int ownPort, int otherPort, TimeSpan delay)
    {
        _delay = delay;
        for (var node = 0; node < ProductNodes.Nodes; node++)
        {
            Forward(Tcp(otherPort + node), Unix(otherPort + node));
            Forward(Unix(ownPort + node), Tcp(ownPort + node));
        }

        static IPEndPoint Tcp(int port) => new(IPAddress.Loopback, port);
        UnixDomainSocketEndPoint Unix(int port) => new(Path.Combine(folder, $"{port}"));
    }

    /// <summary>TCP payload so far, in both directions.</summary>
    public long Bytes => Interlocked.Read(ref _bytes);

    public void Dispose()
    {
        _stop.Cancel();
        _stop.Dispose();
    }

    private static Socket SocketFor(EndPoint end) => new(end.AddressFamily, SocketType.Stream, ProtocolType.Unspecified);

    private void Forward(EndPoint from, EndPoint to)
    {
        var listener = SocketFor(from);
        listener.Bind(from);
        listener.Listen();
        _ = AcceptAsync(_stop.Token);

        async Task AcceptAsync(CancellationToken stop)
        {
            using (listener)
                while (true) _ = RelayAsync(await listener.AcceptAsync(stop), to, stop);
        }
    }

    // The end or failure of either direction closes both sockets; the nodes then reconnect.
    private async Task RelayAsync(Socket accepted, EndPoint to, CancellationToken stop)
    {
        await using var caller = new NetworkStream(accepted, ownsSocket: true);
        using var dialled = SocketFor(to);
        (to is IPEndPoint ? dialled : accepted).NoDelay = true;
        await dialled.ConnectAsync(to, stop);
        await using var callee = new NetworkStream(dialled);
        await Task.WhenAny(CopyAsync(caller, callee, stop), CopyAsync(callee, caller, stop));
    }

    private async Task CopyAsync(Stream from, Stream to, CancellationToken stop)
    {
        var chunks = Channel.CreateUnbounded<(byte[] Buffer, int Length, long ReadAt)>();
        _ = ReadAsync();
        await foreach (var (buffer, length, readAt) in chunks.Reader.ReadAllAsync(stop))
        {
            // Timers are coarse, and may fire early.
            while ((_delay - Stopwatch.GetElapsedTime(readAt)).TotalMilliseconds is > 0 and var left)
                await Task.Delay((int)Math.Ceiling(left), stop);
            await to.WriteAsync(buffer.AsMemory(0, length), stop);
            Interlocked.Add(ref _bytes, length);
            ArrayPool<byte>.Shared.Return(buffer);
        }

        async Task ReadAsync()
        {
            try
            {
                while (true)
                {
                    var next = ArrayPool<byte>.Shared.Rent(1 << 16);
                    var read = await from.ReadAsync(next, stop);
                    if (read == 0) return;
                    chunks.Writer.TryWrite((next, read, Stopwatch.GetTimestamp()));
                }
            }
            finally
            {
                chunks.Writer.Complete();
            }
        }
    }
}
