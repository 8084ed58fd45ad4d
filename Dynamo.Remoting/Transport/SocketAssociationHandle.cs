using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using Akka.Actor;
using Akka.Event;
using Akka.Remote.Transport;
using Google.Protobuf;

namespace Dynamo.Remoting;

/// <summary>
/// One connection. It starts reading once it has a listener, and ends on EOF or an error. A local close flushes pending
/// writes, half-closes the socket and discards input until the peer closes too.
/// </summary>
internal sealed class SocketAssociationHandle : AssociationHandle, IDirectConnection, ITlsConnection
{
    private readonly Wire _wire;
    private readonly SocketTransportSettings _settings;
    private readonly RemotingMetrics _metrics;
    private readonly ILoggingAdapter _log;
    private readonly Greetings _greetings;
    private readonly FastPath? _fastPath;
    private readonly InFlightBudget _budget;
    private readonly FrameReader _reader;
    private readonly FrameWriter _writer;
    private readonly CertificateGuard? _guard;
    private readonly TaskCompletionSource _left = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _closed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile IHandleEventListener? _listener;
    private volatile bool _leaving;
    private volatile Address? _guest;
    private volatile bool _awaitsGreeting;
    private volatile bool _isAccepted;
    private bool _awaitsHandshake;

    /// <param name="local">This end.</param>
    /// <param name="remote">The other end: as it was dialled, or as the socket says.</param>
    /// <param name="isDialled">False: the other end connected itself, and its handshake comes first.</param>
    /// <param name="direct">The fast path. Null: every message goes through Akka.Remote.</param>
    /// <param name="budget">Counts the unsent responses and unfinished requests of a <see cref="Guest"/>.</param>
    public SocketAssociationHandle(
        Address local, Address remote, bool isDialled, Wire wire, SocketTransportSettings settings, RemotingMetrics metrics, ILoggingAdapter log,
        Greetings greetings, DirectDelivery? direct, InFlightBudget budget, SlowTransfers transfers, ActorSystem system)
        : base(local, remote)
    {
        _awaitsHandshake = !isDialled && settings.DialOnly.Count > 0;
        _wire = wire;
        _settings = settings;
        _metrics = metrics;
        _log = log;
        _greetings = greetings;
        _fastPath = direct is null ? null : new FastPath(direct, this);
        PeerCertificate = wire.Certificate;
        _guard = settings.Tls is { } tls && PeerCertificate is { } certificate ? new CertificateGuard(tls, certificate, log) : null;
        Client = _guard?.Client;
        Gate = Client is { } client ? new ConnectionGate(system, client, Refuse) : null;
        _budget = budget;
        _reader = new FrameReader(wire, settings, metrics, _awaitsHandshake)
        {
            SlowFrameProgressed = !isDialled ? null : () =>
            {
                transfers.Progressed(remote);
                // The peer's own heartbeats wait behind the frame.
                _listener?.Notify(new InboundPayload(Handshake.Heartbeat));
            },
        };
        _writer = new FrameWriter(wire, settings, metrics, SendFailed);
        // Receiving must not begin on the thread of the actor that sets the listener.
        ReadHandlerSource = new TaskCompletionSource<IHandleEventListener>(TaskCreationOptions.RunContinuationsAsynchronously);
    }

    /// <summary>Completes when the socket is closed.</summary>
    public Task Closed => _closed.Task;

    /// <summary>The system at the other end, if it connected itself and is none that this side dials.</summary>
    public Address? Guest => _guest;

    /// <summary>Whose connection it is: the name of the certificate, and the address of the socket.</summary>
    public string Holder => $"{_wire.Certificate?.GetNameInfo(X509NameType.SimpleName, forIssuer: false) ?? "anyone"} at {_wire.RemoteEndPoint.Address}";

    /// <summary>Bytes written but not sent yet.</summary>
    public long Waiting => _writer.Waiting;

    /// <summary>The same for a <see cref="Guest"/>, without a lock; null for a node.</summary>
    public long? ClientBacklog => _writer.Lease?.Bytes;

    public ConnectionGate? Gate { get; }

    public X509Certificate2? PeerCertificate { get; }

    public CertificateHolder? Client { get; }

    public SslStreamCertificateContext? DialledWith => (_wire as TlsWire)?.DialledWith;

    public bool IsAccepted => _isAccepted;

    public void Start()
    {
        _metrics.Opened();
        _ = Run();
    }

    /// <summary>Never blocks.</summary>
    /// <returns>
    /// False when the frame was not taken, because too much waits to be sent or the connection is closing. A frame that no peer would accept is logged and
    /// dropped, with true: a retry would not help.
    /// </returns>
    public override bool Write(ByteString payload)
    {
        if (_guard?.LetsOut(payload) == false) return true;
        if ((Gate is null ? payload : Gate.RedactFrame(payload)) is not { } redacted) return true;
        payload = redacted;
        if (payload.Length <= _settings.MaximumFrameSize)
        {
            _fastPath?.OnWrite(payload);
            // A full connection must not lose its heartbeats: the peer would take it for dead.
            var mark = Handshake.IsControl(payload) ? long.MaxValue : _settings.HighWaterMark;
            if (_writer.Write(OutgoingFrame.Of(payload.Memory), mark)) return true;
            // Akka.Remote would buffer a client's further responses without a limit.
            if (_guest is not null && !_leaving) _wire.Dispose();
            return false;
        }
        _metrics.RefusedFrame();
        _log.Error("A frame of {0} bytes for {1} is dropped: maximum-frame-size is {2}", payload.Length, RemoteAddress, _settings.MaximumFrameSize);
        return true;
    }

    /// <summary>False: further messages should look for another connection.</summary>
    public bool IsOpen => !_leaving && !_closed.Task.IsCompleted;

    /// <returns>
    /// False: much waits to be sent, the frame is too large, or the connection is closing. Akka.Remote knows what to do then, and finds room for what it has kept.
    /// </returns>
    public bool TryWrite(OutgoingFrame frame) =>
        frame.Length <= _settings.MaximumPayloadBytes && _guard?.LetsOut(frame) != false && _writer.Write(frame, _settings.HighWaterMark / 2);

    [Obsolete("Akka.Remote calls the overload with a reason, which calls this one.")]
    public override void Disassociate() => Leave();

    /// <summary>Sends what was written and closes, within <c>flush-wait-on-shutdown</c>. Further calls do nothing.</summary>
    public void Leave()
    {
        if (!_left.TrySetResult()) return;
        _leaving = true;
        _reader.Lease?.Dispose();
        _writer.Complete();
        CloseInTime();
    }

    private async Task Run()
    {
        try
        {
            await Task.WhenAny(ReadHandlerSource.Task, _left.Task);
            if (ReadHandlerSource.Task.IsCompletedSuccessfully) _listener = await ReadHandlerSource.Task;
            var leftover = await _reader.Run(Deliver);
            if (leftover > 0) _log.Debug("{0} closed the connection within a frame, after {1} bytes of it", RemoteAddress, leftover);
        }
        catch (FrameRefusedException e)
        {
            _log.Warning("The connection with {0} is closed: {1}", RemoteAddress, e.Message);
        }
        catch (Exception e)
        {
            if (!_leaving) _log.Debug("The connection with {0} is lost: {1}", RemoteAddress, e.Message);
        }

        _reader.Lease?.Dispose();
        _writer.Abort();
        _wire.Dispose();
        _metrics.Closed();
        _closed.TrySetResult();
        // A handle without a listener has nobody to tell.
        var listener = await ReadHandlerSource.Task;
        // Akka.Remote keeps a writer for a system that it has lost, and dials with it even when that system has connected again. A guest cannot be dialled:
        // as one that has shut down it is forgotten, and its next connection is written to.
        listener.Notify(new Disassociated(_guest is null ? DisassociateInfo.Unknown : DisassociateInfo.Shutdown));
    }

    private void Deliver(ReadOnlySpan<byte> payload, ByteString? kept)
    {
        // An empty frame carries no message.
        if (payload.IsEmpty) return;
        if (!_isAccepted) _isAccepted = true;
        ByteString? refusal = null;
        if (_guard?.LetsIn(payload, kept, out refusal) == false)
        {
            if (refusal is not null) Refuse(refusal);
            return;
        }
        if (_awaitsHandshake)
        {
            _awaitsHandshake = false;
            if (Handshake.OriginOf(payload) is not { } origin) _guard?.DemandNode(system: null);
            else if (_settings.DialOnly.Contains(origin.System)) _guard?.MeetsNode(origin);
            else
            {
                Greet(origin, kept ?? ByteString.CopyFrom(payload));
                return;
            }
        }
        // Only heartbeats can follow a handshake that has no response yet.
        if (_leaving || _awaitsGreeting || _fastPath?.TryDeliver(payload, kept) == true) return;
        var frame = kept ?? ByteString.CopyFrom(payload);
        if ((Gate is null ? frame : Gate.AdmitFrame(frame)) is { } admitted) _listener?.Notify(new InboundPayload(admitted));
    }

    // Not through Write, which would register this connection under an address that the peer chose.
    private void Refuse(ByteString response) => _writer.Write(OutgoingFrame.Of(response.Memory), _settings.HighWaterMark);

    private void Greet(Address guest, ByteString handshake)
    {
        if (Gate?.TryClaim(guest, Closed) == false)
            throw new FrameRefusedException($"a client with another certificate has its address {guest.HostPort()}");
        (_guest, _awaitsGreeting) = (guest, true);
        (_reader.Lease, _writer.Lease) = (_budget.Open(), _budget.Open());
        _guard?.Knows(guest);
        _greetings.Greet(guest, () => IsOpen, () =>
        {
            _awaitsGreeting = false;
            _listener?.Notify(new InboundPayload(handshake));
        });
    }

    /// <summary>Bytes that the peer sent before may still be received, so the socket stays open for a short time.</summary>
    private void SendFailed(Exception e)
    {
        if (!_leaving) _log.Debug("Sending to {0} failed: {1}", RemoteAddress, e.Message);
        CloseInTime();
    }

    private void CloseInTime() => _ = CloseAfter(_settings.FlushWait);

    private async Task CloseAfter(TimeSpan time)
    {
        await Task.WhenAny(_closed.Task, Task.Delay(time));
        _wire.Dispose();
    }
}
