using Akka.Remote.Transport;
using Dynamo.Remoting;
using Dynamo.Tests.Checker;
using Google.Protobuf;

namespace Dynamo.Simulation.Tests.World;

/// <summary>
/// One end of a connection, with its machine's part: frames arrive whole and in order or not at all. Frames that a cut swallows are sent again at growing
/// intervals; a closed end answers with a reset.
/// </summary>
internal sealed class SimHandle : AssociationHandle, IDirectConnection
{
    private static readonly TimeSpan FirstRetry = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan LongestRetry = TimeSpan.FromSeconds(120);
    private readonly SimWorld _world;
    private readonly DisassociateInfo _end;
    private readonly SimTransport _transport;
    private readonly FastPath? _fastPath;
    private readonly TaskCompletionSource _closed = new();
    private bool _awaitsGuest;
    private bool _awaitsGreeting;

    // Frames that did not get through; null is the end of the stream.
    private readonly Queue<ByteString?> _held = new();
    private SimHandle _peer = null!;
    private TimeSpan _lastArrival;
    private bool _isOpen = true;

    private SimHandle(SimTransport from, Akka.Actor.Address remote)
        : base(from.Address, remote)
    {
        _transport = from;
        _fastPath = from.Direct is null ? null : new FastPath(from.Direct, this);
        _awaitsGuest = from.IsGuest(remote);
        _end = _awaitsGuest ? DisassociateInfo.Shutdown : DisassociateInfo.Unknown;
        Process = from.Process;
        _world = from.Process.World;
        // The simulation has no TLS: a process of this name stands for the holder of a client's certificate.
        Gate = !remote.Host.EndsWith(Tenant.Name, StringComparison.Ordinal) ? null
            : new(from.System, new(Tenant.Issuer, Tenant.Name, IsAdmin: false), refusal => Send(refusal, TimeSpan.Zero));
        ReadHandlerSource = new TaskCompletionSource<IHandleEventListener>();
    }

    public SimProcess Process { get; }

    /// <summary>True at the end that dialled.</summary>
    public bool IsDialled { get; private init; }

    public bool IsOpen => _isOpen;

    public Task Closed => _closed.Task;

    public long? ClientBacklog => null;

    public ConnectionGate? Gate { get; }

    private bool IsCut => _world.Network.IsCut(Process, _peer.Process);

    public static (SimHandle Here, SimHandle There) Pair(SimTransport from, SimTransport to)
    {
        var (here, there) = (new SimHandle(from, to.Address) { IsDialled = true }, new SimHandle(to, from.Address));
        (here._peer, there._peer) = (there, here);
        from.Process.World.Network.Opened(here);
        from.Process.World.Network.Opened(there);
        return (here, there);
    }

    public bool TryWrite(OutgoingFrame frame)
    {
        if (_world.Network.Faults.Backpressure is > 0 and var share && _world.Network.Random.NextDouble() < share) return false;
        using var bytes = new MemoryStream(frame.Length);
        bytes.Write(frame.Before);
        var copied = 0;
        foreach (var (at, apart) in frame.Content.Apart)
        {
            bytes.Write(frame.Content.Written[copied..at]);
            bytes.Write(apart.Span);
            copied = at;
        }
        bytes.Write(frame.Content.Written[copied..]);
        bytes.Write(frame.After);
        return Transmit(UnsafeByteOperations.UnsafeWrap(bytes.GetBuffer()));
    }

    public override bool Write(ByteString payload) =>
        (Gate is null ? payload : Gate.RedactFrame(payload)) is not { } redacted || Transmit(redacted);

    private bool Transmit(ByteString payload)
    {
        if (!_isOpen) return false;
        _fastPath?.OnWrite(payload);
        Process.FramesSent++;
        Process.BytesSent += payload.Length;
        Process.LargestFrame = Math.Max(Process.LargestFrame, payload.Length);
        _world.Note("sent", Process, _peer.Process, payload.Length);
        var (faults, random) = (_world.Network.Faults, _world.Network.Random);
        if (faults.Breaks > 0 && random.NextDouble() < faults.Breaks) Break();
        else Send(payload, faults.Stalls > 0 && random.NextDouble() < faults.Stalls ? FirstRetry * random.Next(1, 8) : TimeSpan.Zero);
        return true;
    }

#pragma warning disable CS0672 // the published surface marks it obsolete and still demands it
    public override void Disassociate() => Close();
#pragma warning restore CS0672

    /// <summary>Frames written before still go out, then the end of the stream.</summary>
    public void Close()
    {
        if (!_isOpen) return;
        Forget();
        Send(null, TimeSpan.Zero);
    }

    /// <summary>The transport closes it by itself, and reports it.</summary>
    public void Abort()
    {
        if (!_isOpen) return;
        Lost();
        Send(null, TimeSpan.Zero);
    }

    // Something on the way lost track of the connection: either both ends are told, or one, and the other when it writes again.
    private void Break()
    {
        _world.Note("reset", Process, _peer.Process, 0);
        var told = _world.Network.Random.Next(3);
        if (told != 1) _world.At(_world.Network.Delay(), Lost);
        if (told != 2) _world.At(_world.Network.Delay(), _peer.Lost);
    }

    private void Send(ByteString? frame, TimeSpan stall)
    {
        var arrival = _world.Now + _world.Network.Delay() + stall + _world.Network.LagOf(Process, _peer.Process)
            + _world.Network.Wan.Carry(Process, _peer.Process, frame?.Length ?? 0);
        _lastArrival = arrival > _lastArrival ? arrival : _lastArrival;
        var begin = _lastArrival;
        _lastArrival += TimeSpan.FromSeconds((frame?.Length ?? 0) / _peer.Process.Bandwidth);
        for (var at = begin + SlowTransfers.Interval; at < _lastArrival; at += SlowTransfers.Interval)
            _world.At(at - _world.Now, _peer.ReceivePart);
        _world.At(_lastArrival - _world.Now, () => Pass(frame));
    }

    private void ReceivePart()
    {
        if (!_isOpen || IsCut || _world.Mutation == WireMutation.SlowTransfersUnseen) return;
        SlowTransfers.Of(Process.System!).Progressed(RemoteAddress);
        Receive(Handshake.Heartbeat);
    }

    private void Pass(ByteString? frame)
    {
        if (_held.Count == 0 && !IsCut) Arrive(frame);
        else Hold(frame);
    }

    private void Hold(ByteString? frame)
    {
        _held.Enqueue(frame);
        if (_held.Count == 1) Retry(FirstRetry);
    }

    private void Retry(TimeSpan after) => _world.At(after, () =>
    {
        if (IsCut)
        {
            Retry(after * 2 < LongestRetry ? after * 2 : LongestRetry);
            return;
        }
        while (_held.TryDequeue(out var frame)) Arrive(frame);
    });

    private void Arrive(ByteString? frame)
    {
        if (_peer._isOpen) _peer.Receive(frame);
        else if (frame is not null) _world.At(_world.Network.Delay(), () => Reset(frame));
    }

    // If the reset does not get through, the frame that it answered is sent again.
    private void Reset(ByteString frame)
    {
        if (!_isOpen) return;
        if (IsCut) Hold(frame);
        else Lost();
    }

    private void Receive(ByteString? frame)
    {
        if (frame is null)
        {
            Lost();
            return;
        }
        _world.Ready(Process, () =>
        {
            _world.Note("came", _peer.Process, Process, frame.Length);
            if (_awaitsGuest)
            {
                (_awaitsGuest, _awaitsGreeting) = (false, true);
                _transport.Greetings.Greet(RemoteAddress, () => _isOpen, Deliver);
            }
            else if (!_awaitsGreeting && !TryFastPath(frame)) Deliver();
        });

        void Deliver()
        {
            _awaitsGreeting = false;
            if ((Gate is null ? frame : Gate.AdmitFrame(frame)) is { } admitted)
                WhenRead(listener => listener.Notify(new InboundPayload(admitted)));
        }
    }

    // As from a socket, only a large frame has a buffer that its message may keep.
    private bool TryFastPath(ByteString frame) => ReadHandlerSource.Task.IsCompleted
        && _fastPath?.TryDeliver(frame.Span, frame.Length > FrameFormat.Large ? frame : null) == true;

    private void Lost()
    {
        if (!_isOpen) return;
        Forget();
        _world.Ready(Process, () => WhenRead(listener => listener.Notify(new Disassociated(_end))));
    }

    private void Forget()
    {
        _isOpen = false;
        _closed.TrySetResult();
        _world.Network.Closed(this);
    }

    private void WhenRead(Action<IHandleEventListener> then)
    {
        if (ReadHandlerSource.Task.IsCompletedSuccessfully) then(ReadHandlerSource.Task.Result);
        else ReadHandlerSource.Task.ContinueWith(t => then(t.Result), TaskContinuationOptions.ExecuteSynchronously);
    }
}
