using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using Akka.Actor;
using Akka.Event;

namespace Dynamo.Remoting;

/// <summary>TCP under TLS.</summary>
internal sealed class TlsWire : Wire
{
    private const string NoTls = "Cannot determine the frame size";
    private readonly SslStream _stream;

    private TlsWire(Socket socket, SslStream stream)
        : base(socket, stream) => _stream = stream;

    /// <inheritdoc cref="ITlsConnection.DialledWith"/>
    public SslStreamCertificateContext? DialledWith { get; private init; }

    public override X509Certificate2? Certificate => _stream.RemoteCertificate as X509Certificate2;

    /// <exception cref="AuthenticationException">The peer's certificate was refused, or it speaks no TLS.</exception>
    /// <exception cref="OperationCanceledException">The handshake took more than <paramref name="timeout"/>.</exception>
    public static async Task<Wire> AsServer(Socket socket, Stream plain, TlsSettings tls, ILoggingAdapter log, TimeSpan timeout, CancellationToken stopping)
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(stopping);
        deadline.CancelAfter(timeout);
        var peer = socket.RemoteEndPoint?.ToString() ?? "unknown";
        return await Authenticated(socket, plain, dialledWith: null, (stream, refused) => stream.AuthenticateAsServerAsync(
            new SslServerAuthenticationOptions
            {
                ServerCertificateContext = tls.Chain(),
                // A resumed session does not carry the peer's intermediates.
                AllowTlsResume = false,
                ClientCertificateRequired = tls.RequireMutualAuthentication,
                CertificateChainPolicy = Trust.NewPolicy(),
                RemoteCertificateValidationCallback = tls.RequireMutualAuthentication ? tls.Validator(peer, log, ofServer: false, refused) : null,
            },
            deadline.Token));
    }

    /// <inheritdoc cref="AsServer"/>
    public static Task<Wire> AsClient(
        Socket socket, Stream plain, TlsSettings tls, Address remote, ILoggingAdapter log, CancellationToken timeout)
    {
        var own = tls.RequireMutualAuthentication ? tls.Chain() : null;
        return Authenticated(socket, plain, own, (stream, refused) => stream.AuthenticateAsClientAsync(
            new SslClientAuthenticationOptions
            {
                TargetHost = remote.Host.Trim('[', ']'),
                ClientCertificateContext = own,
                AllowTlsResume = false,
                CertificateChainPolicy = Trust.NewPolicy(),
                RemoteCertificateValidationCallback = tls.Validator(remote.ToString(), log, ofServer: true, refused),
            },
            timeout));
    }

    // .NET's own words name its callback, or the parts of a frame.
    private static async Task<Wire> Authenticated(
        Socket socket, Stream plain, SslStreamCertificateContext? dialledWith, Func<SslStream, Action<string>, Task> authenticate)
    {
        var stream = new SslStream(plain, leaveInnerStreamOpen: false);
        string? reason = null;
        try
        {
            await authenticate(stream, refused => reason = refused);
            return new TlsWire(socket, stream) { DialledWith = dialledWith };
        }
        catch (Exception e)
        {
            await stream.DisposeAsync();
            reason ??= e switch
            {
                AuthenticationException when e.Message.StartsWith(NoTls, StringComparison.Ordinal) => "the peer does not use TLS, but this side does (enable-ssl)",
                IOException => "the peer aborted the handshake: it may not use TLS",
                _ => null,
            };
            if (reason is null) throw;
            throw new AuthenticationException(reason, e);
        }
    }
}
