using System.Net.Sockets;
using System.Security.Authentication;
using Akka.Actor;
using Akka.Configuration;
using Akka.Event;

namespace Dynamo.Remoting;

/// <summary>
/// Asks an actor system behind a host name and port for its own address. Akka.Remote knows a system by the address that it advertises, and drops what is sent
/// to another, even if both lead to the same socket. Both sides of a handshake name themselves: this is the first half of one.
/// </summary>
internal static class OwnAddress
{
    private const int MaxAnswer = 64 << 10;

    /// <summary>Connects and asks.</summary>
    /// <param name="ssl">The section <c>ssl</c> of a transport's settings; null: without TLS.</param>
    /// <returns>Null when nobody answers before the cancellation, or the answer is not that of Akka.Remote.</returns>
    /// <exception cref="ConfigurationException">The certificate cannot be read.</exception>
    public static async Task<(string Host, int Port)?> AskAsync(string host, int port, Config? ssl, CancellationToken cancellation) =>
        (await TryAsync(host, port, ssl, cancellation)).Own;

    /// <returns>The address, or the reason why nobody answers there. Neither: nobody says why.</returns>
    /// <inheritdoc cref="AskAsync(string, int, Config?, CancellationToken)"/>
    public static async Task<((string Host, int Port)? Own, string? WhyNot)> TryAsync(
        string host, int port, Config? ssl, CancellationToken cancellation)
    {
        var tls = ssl is null ? null : TlsSettings.From(ssl, NoLogger.Instance);
        using var client = new TcpClient { NoDelay = true };
        try
        {
            await client.ConnectAsync(host, port, cancellation);
            var wire = tls is null ? new Wire(client.Client, client.GetStream())
                : await TlsWire.AsClient(client.Client, client.GetStream(), tls, new Address("akka.ssl.tcp", "dynamo", host, port), NoLogger.Instance, cancellation);
            return await TalkAsync(wire, bigEndian: false, cancellation);
        }
        catch (Exception e) when (e is SocketException or IOException or AuthenticationException)
        {
            return (null, e.Message);
        }
        catch (OperationCanceledException)
        {
            return (null, null);
        }
    }

    /// <summary>Asks over a new connection, and closes it.</summary>
    /// <inheritdoc cref="AskAsync(string, int, Config?, CancellationToken)"/>
    internal static async Task<(string Host, int Port)?> AskAsync(Wire wire, bool bigEndian, CancellationToken cancellation) =>
        (await TalkAsync(wire, bigEndian, cancellation)).Own;

    private static async Task<((string Host, int Port)? Own, string? WhyNot)> TalkAsync(Wire wire, bool bigEndian, CancellationToken cancellation)
    {
        await using var ending = cancellation.Register(wire.Dispose);
        try
        {
            // This address is never dialled, but must be nobody else's.
            var id = Random.Shared.NextInt64();
            await wire.Send(Frame(Handshake.Associate(new Address("akka.tcp", $"question-{id:x16}", "127.0.0.1", 1), (ulong)id), bigEndian));
            var header = await ReceiveAsync(wire, FrameFormat.HeaderSize);
            var length = FrameFormat.ReadLength(header, bigEndian);
            if (length is < 1 or > MaxAnswer) return (null, "not an AkkaDynamo node port. Is it the HTTP port?");
            var answer = await ReceiveAsync(wire, length);
            // As a system that ends in order: the other side need not wonder.
            await wire.Send(Frame(Handshake.ShuttingDown(), bigEndian));
            return Handshake.OriginOf(answer) is { Port: { } ownPort } own ? ((own.Host, ownPort), null) : (null, "not an AkkaDynamo node port. Is it the HTTP port?");
        }
        catch (Exception e) when (e is SocketException or IOException or ObjectDisposedException or OperationCanceledException)
        {
            // A node says nothing to those whom it refuses.
            return (null, cancellation.IsCancellationRequested ? null
                : wire is TlsWire ? "it closed the connection: see its log for why it rejected this certificate" : "it closed the connection: does it require TLS?");
        }
        finally
        {
            wire.Dispose();
        }
    }

    private static async Task<byte[]> ReceiveAsync(Wire wire, int length)
    {
        var bytes = new byte[length];
        for (var received = 0; received < length;)
        {
            var came = await wire.Receive(bytes.AsMemory(received));
            if (came == 0) throw new EndOfStreamException();
            received += came;
        }
        return bytes;
    }

    private static byte[] Frame(byte[] payload, bool bigEndian)
    {
        var frame = new byte[FrameFormat.HeaderSize + payload.Length];
        FrameFormat.WriteLength(frame, payload.Length, bigEndian);
        payload.CopyTo(frame, FrameFormat.HeaderSize);
        return frame;
    }
}
