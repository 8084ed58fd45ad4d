using System.Net;
using Dynamo.Remoting;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Dynamo.Http.Server;

/// <summary>
/// Kestrel's socket transport with a <see cref="ConnectionLimit"/> and a <see cref="DescriptorReserve"/>. Middleware would
/// be too late: Kestrel can accept a whole burst of connections before it runs.
/// </summary>
internal sealed partial class ReservingTransport(
    IOptions<SocketTransportOptions> options, ILoggerFactory loggers, ConnectionLimit limit)
    : IConnectionListenerFactory
{
    public async ValueTask<IConnectionListener> BindAsync(
        EndPoint endpoint, CancellationToken cancellationToken = default)
    {
        var logger = loggers.CreateLogger<ReservingTransport>();
        var sockets = await new SocketTransportFactory(options, loggers).BindAsync(endpoint, cancellationToken);
        return new Listener(sockets, new DescriptorReserve(sockets.EndPoint, warning => Warn(logger, warning)), limit);
    }

    [LoggerMessage(5, LogLevel.Warning, "{Warning}")]
    private static partial void Warn(ILogger logger, string warning);

    private sealed class Listener(IConnectionListener sockets, DescriptorReserve reserve, ConnectionLimit limit)
        : IConnectionListener
    {
        public EndPoint EndPoint => sockets.EndPoint;

        public async ValueTask<ConnectionContext?> AcceptAsync(CancellationToken cancellationToken = default)
        {
            while (await sockets.AcceptAsync(cancellationToken) is { } connection)
            {
                var socket = connection.Features.GetRequiredFeature<IConnectionSocketFeature>().Socket;
                if (limit.Admits(connection, hasDescriptors: reserve.Admits(socket))) return connection;
                await connection.DisposeAsync();
            }
            return null;
        }

        public ValueTask UnbindAsync(CancellationToken cancellationToken = default) =>
            sockets.UnbindAsync(cancellationToken);

        public ValueTask DisposeAsync() => sockets.DisposeAsync();
    }
}
