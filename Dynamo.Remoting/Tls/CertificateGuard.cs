using System.Security.Cryptography.X509Certificates;
using System.Text;
using Akka.Actor;
using Akka.Event;
using Google.Protobuf;

namespace Dynamo.Remoting;

/// <summary>Judges what arrives on a connection by the certificate of the other end.</summary>
internal sealed class CertificateGuard(TlsSettings tls, X509Certificate2 certificate, ILoggingAdapter log)
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(10);
    private readonly Role? _role = tls.RoleOf(certificate);
    private long _checkedAt = Environment.TickCount64;
    private bool _hasRefused;

    // system@host:port/
    private string _guest = "";

    /// <summary>Null: the other end is a node, or roles are off.</summary>
    public CertificateHolder? Client => _role is null or { IsFree: true } or { Name: Role.Link } ? null : new(
        certificate.GetNameInfo(X509NameType.SimpleName, forIssuer: true),
        certificate.GetNameInfo(X509NameType.SimpleName, forIssuer: false), IsAdmin: _role.Name == Role.Admin);

    /// <summary>The other end has said who it is, and is no node.</summary>
    public void Knows(Address guest) => _guest = $"{guest.HostPort()}/";

    /// <summary>The other end calls itself a node. One of another data centre must not take a member's address.</summary>
    public void MeetsNode(Address origin)
    {
        if (_role is not { Name: Role.Link }) DemandNode(origin.System);
        else if (!tls.ValidateHostname || certificate.MatchesHostname(origin.Host.Trim('[', ']'))) Knows(origin);
        else throw new FrameRefusedException($"its certificate ({certificate.Subject}) does not name its host {origin.Host}");
    }

    /// <param name="system">The name that the other end gives itself; null: its handshake cannot be read here, but Akka.Remote may read it.</param>
    /// <exception cref="FrameRefusedException">The role is none that may do everything, as a node's is: nobody else may take the address of one.</exception>
    public void DemandNode(string? system)
    {
        if (_role is { IsFree: false })
            throw new FrameRefusedException($"{(system is null ? "its handshake cannot be read" : $"it calls itself {system}, as nodes do")}, and the role of its certificate ({certificate.Subject}) is {_role.Name}");
    }

    /// <param name="frame">Gone after the call.</param>
    /// <param name="kept">The same, if it is in memory of its own.</param>
    /// <param name="answer">Of a frame that is dropped: what its sender gets, if it waits for an answer.</param>
    /// <returns>False: the frame is dropped. The first one of a connection is logged.</returns>
    /// <exception cref="FrameRefusedException">The connection must end: the certificate has been revoked, or the frame is none that Akka.Remote writes.</exception>
    public bool LetsIn(ReadOnlySpan<byte> frame, ByteString? kept, out ByteString? answer)
    {
        answer = null;
        if (Environment.TickCount64 - _checkedAt >= Interval.TotalMilliseconds)
        {
            _checkedAt = Environment.TickCount64;
            if (tls.Trust.WhyWithdrawn(certificate) is { } reason)
                throw new FrameRefusedException($"its certificate ({certificate.Subject}) {reason}");
            if (tls.RoleOf(certificate) != _role)
                throw new FrameRefusedException($"the role of its certificate ({certificate.Subject}) has changed");
            // Nodes stay connected: that nobody renewed their certificates must not stop the whole cluster at one moment.
            if (_role is { IsFree: false } && !tls.Trust.IsSuppressed && CertificateWatch.LeftOf(certificate) < TimeSpan.Zero) throw new FrameRefusedException($"its certificate ({certificate.Subject}) has expired");
        }
        if (_role is null or { IsFree: true }) return true;
        try
        {
            if (Envelope.Of(kept ?? ByteString.CopyFrom(frame)) is not { } message) return true;
            // An answer to another address would be dialled.
            if (_guest.Length > 0 && message.Sender.Length > 0 && !IsGuests(message.Sender))
                throw new FrameRefusedException($"it sends a message in the name of {message.Sender}, and is {_guest.TrimEnd('/')}");
            if (_role.May(message)) return true;
            if (!_hasRefused) log.Warning("{0} may not send a message '{1}' to {2}: the role of its certificate is {3}", certificate.Subject, message.Manifest, message.Path, _role.Name);
            _hasRefused = true;
            if (message.Sender.Length > 0 && tls.Refusal is { } refusal) answer = refusal.To(message.Sender, $"this certificate has the role {_role.Name}, but {tls.RolesFor(message)} is required");
            return false;
        }
        catch (InvalidDataException e)
        {
            throw new FrameRefusedException($"a frame is malformed: {e.Message}");
        }
    }

    /// <summary>A node of another data centre is sent only what it may send, even if it has taken a member's address.</summary>
    public bool LetsOut(ByteString frame) =>
        _role is not { Name: Role.Link, IsFree: false } || Envelope.Of(frame) is not { } message || _role.May(message);

    /// <inheritdoc cref="LetsOut(ByteString)"/>
    public bool LetsOut(OutgoingFrame frame) => _role is not { Name: Role.Link, IsFree: false }
        || _role.May(new Envelope(Path: "", Encoding.UTF8.GetString(MessageFrame.ManifestIn(frame.After)), Sender: ""));

    private bool IsGuests(string sender)
    {
        var scheme = sender.IndexOf("://", StringComparison.Ordinal);
        return scheme >= 0 && sender.AsSpan(scheme + 3).StartsWith(_guest, StringComparison.Ordinal);
    }
}
