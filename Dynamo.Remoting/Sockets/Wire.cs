using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;

namespace Dynamo.Remoting;

/// <summary>The bytes of one connection: here plain TCP. One receive and one send may be pending at once.</summary>
/// <param name="stream">Owns the socket. It tries at once and waits only when the socket would block.</param>
internal class Wire(Socket socket, Stream stream) : IDisposable
{
    public IPEndPoint LocalEndPoint { get; } = (IPEndPoint)socket.LocalEndPoint!;

    public IPEndPoint RemoteEndPoint { get; } = (IPEndPoint)socket.RemoteEndPoint!;

    /// <summary>What the other end has shown; null: nothing.</summary>
    public virtual X509Certificate2? Certificate => null;

    /// <returns>The bytes received; 0 when the peer sends no more.</returns>
    public ValueTask<int> Receive(Memory<byte> buffer) => stream.ReadAsync(buffer);

    public ValueTask Send(ReadOnlyMemory<byte> bytes) => stream.WriteAsync(bytes);

    /// <summary>Tells the peer that nothing more comes; bytes sent before still arrive. Receiving goes on.</summary>
    /// <remarks>TLS sends no close_notify, which OpenSSL cannot do beside a receive. Frames show a truncation by their lengths.</remarks>
    public void FinishSending() => socket.Shutdown(SocketShutdown.Send);

    public void Dispose() => stream.Dispose();
}
