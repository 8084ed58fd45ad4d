using System.Net;
using System.Net.Sockets;

namespace Dynamo.Remoting;

/// <summary>The sockets of connections: their options and streams.</summary>
internal static class Sockets
{
    public static void Configure(Socket socket, SocketTransportSettings settings)
    {
        socket.NoDelay = settings.NoDelay;
        socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, settings.KeepAlive);
        SetBuffers(socket, settings);
    }

    /// <returns>The stream owns the socket.</returns>
    public static async Task<Stream> Connect(Socket socket, IPEndPoint to, SocketTransportSettings settings, CancellationToken cancellation)
    {
        if (!settings.UsesEpoll)
        {
            await socket.ConnectAsync(to, cancellation);
            return StreamOf(socket, settings);
        }
        // .NET's own way to connect would leave the socket among those that its thread waits for, and each message would wake that as well.
        var stream = new EpollStream(socket, EpollLoop.Next(settings.Polls));
        try
        {
            await stream.ConnectAsync(to, cancellation);
            return stream;
        }
        catch
        {
            await stream.DisposeAsync();
            throw;
        }
    }

    /// <inheritdoc cref="Connect"/>
    public static Stream StreamOf(Socket connected, SocketTransportSettings settings) =>
        settings.UsesEpoll ? new EpollStream(connected, EpollLoop.Next(settings.Polls)) : new NetworkStream(connected, ownsSocket: true);

    /// <summary>For a listening socket too: the window that a connection offers is settled before it is accepted.</summary>
    public static void SetBuffers(Socket socket, SocketTransportSettings settings)
    {
        if (settings.SendBufferSize is { } send) socket.SendBufferSize = send;
        if (settings.ReceiveBufferSize is { } receive) socket.ReceiveBufferSize = receive;
    }
}
