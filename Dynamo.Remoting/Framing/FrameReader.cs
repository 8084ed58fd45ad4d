using System.Buffers;
using System.Diagnostics;
using Google.Protobuf;

namespace Dynamo.Remoting;

/// <param name="payload">Valid only during the call.</param>
/// <param name="kept">The same bytes, if they have a buffer that the receiver may keep. Large payloads do.</param>
internal delegate void DeliverFrame(ReadOnlySpan<byte> payload, ByteString? kept);

/// <summary>Splits a connection's input into frames, and delivers them from the receive buffer.</summary>
/// <param name="isStranger">Limits the first frame to a handshake's size, to bound memory for unknown peers.</param>
internal sealed class FrameReader(
    Wire wire, SocketTransportSettings settings, RemotingMetrics metrics, bool isStranger = false)
{
    private const int MaxHandshake = 16 * 1024;

    // A large payload's buffer grows as bytes arrive, so that a length prefix alone allocates little.
    private const int FirstRoom = 64 * 1024;
    private const int Growth = 16;

    private byte[] _buffer = [];
    private int _start;
    private int _end;
    private bool _isFirst = true;

    // When the incomplete frame began to arrive, or was last reported; 0: no frame is incomplete.
    private long _partialSince;

    /// <summary>Called while the bytes of one frame keep arriving: see <see cref="SlowTransfers.Interval"/>.</summary>
    public Action? SlowFrameProgressed { get; init; }

    /// <summary>On a client's connection, a large frame is read only once this lease has room for it.</summary>
    public InFlightBudget.Lease? Lease { get; set; }

    /// <summary>Delivers frames until the peer sends no more.</summary>
    /// <returns>The bytes of an unfinished frame that the peer left behind: 0 for a peer that ended well.</returns>
    /// <exception cref="FrameRefusedException">A length is negative, or more than <c>maximum-frame-size</c>.</exception>
    public async Task<int> Run(DeliverFrame deliver)
    {
        try
        {
            while (true)
            {
                var needed = DeliverWhole(deliver);
                if (needed > FrameFormat.HeaderSize + FrameFormat.Large)
                {
                    var missing = await ReceiveLarge(needed - FrameFormat.HeaderSize, deliver);
                    if (missing > 0) return needed - missing;
                }
                else
                {
                    if (_start == _end) await WaitWithoutBuffer();
                    else NotePartialFrame();
                    MakeRoom(needed);
                    var count = await wire.Receive(_buffer.AsMemory(_end));
                    if (count == 0) return _end - _start;
                    _end += count;
                    metrics.Received(count);
                }
            }
        }
        finally
        {
            // Only here is it certain that no receive still writes into the buffer.
            ReturnBuffer();
        }
    }

    private void NotePartialFrame()
    {
        if (_partialSince != 0)
        {
            if (Stopwatch.GetElapsedTime(_partialSince) < SlowTransfers.Interval) return;
            if (!_isFirst) SlowFrameProgressed?.Invoke();
        }
        _partialSince = Stopwatch.GetTimestamp();
    }

    // An idle connection holds no buffer, and busy ones reuse a pooled buffer that is still in the CPU cache.
    private ValueTask<int> WaitWithoutBuffer()
    {
        ReturnBuffer();
        return wire.Receive(Memory<byte>.Empty);
    }

    private void ReturnBuffer()
    {
        if (_buffer.Length > 0) ArrayPool<byte>.Shared.Return(_buffer);
        _buffer = [];
        _start = _end = 0;
    }

    /// <returns>The size of the frame that has begun, header included; only the header's until that has arrived.</returns>
    private int DeliverWhole(DeliverFrame deliver)
    {
        var isOuter = Burst.TryBegin();
        var frames = 0;
        try
        {
            var needed = FrameFormat.HeaderSize;
            while (_end - _start >= FrameFormat.HeaderSize)
            {
                var length = FrameFormat.ReadLength(_buffer.AsSpan(_start), settings.BigEndian);
                if (length < 0 || length > (isStranger && _isFirst ? MaxHandshake : settings.MaximumFrameSize) || IsTls()) Refuse(length);
                if (_end - _start - FrameFormat.HeaderSize < length) return needed + length;
                deliver(_buffer.AsSpan(_start + FrameFormat.HeaderSize, length), null);
                _start += FrameFormat.HeaderSize + length;
                frames++;
                _partialSince = 0;
                if (length > 0 || !isStranger) _isFirst = false;
            }
            return needed;
        }
        finally
        {
            if (frames > 0) metrics.Delivered(frames);
            if (isOuter) Burst.End();
        }
    }

    // A handshake or an alert, and a version. As a length it would be that of a large frame, and the first one of a connection is a small handshake.
    private bool IsTls() => _isFirst && _buffer[_start] is 0x15 or 0x16 && _buffer[_start + 1] == 3 && _buffer[_start + 2] is >= 1 and <= 4;

    private void Refuse(int length)
    {
        metrics.RefusedFrame();
        if (IsTls()) throw new FrameRefusedException("the peer uses TLS, but this side does not (enable-ssl)");
        throw new FrameRefusedException(length < 0
            ? $"it announced a frame of {length} bytes, which is not a valid length"
            : length > settings.MaximumFrameSize ? $"it announced a frame of {length} bytes, maximum-frame-size is {settings.MaximumFrameSize}"
            : $"it announced a handshake of {length} bytes, {MaxHandshake} is the limit");
    }

    /// <summary>Receives the rest of a payload straight into the memory that is delivered.</summary>
    /// <returns>The bytes still missing when the peer ended.</returns>
    private async Task<int> ReceiveLarge(int length, DeliverFrame deliver)
    {
        if (Lease is { } lease && !await lease.ReserveAsync(length, TimeSpan.MaxValue)) return length;
        using var peerWait = Lease?.AwaitPeer(wire.Dispose);
        var here = _buffer.AsMemory(_start + FrameFormat.HeaderSize, _end - _start - FrameFormat.HeaderSize);
        var payload = RoomFor(length, arrived: here.Length);
        here.CopyTo(payload);
        _start = _end = 0;
        for (var filled = here.Length; filled < length;)
        {
            if (filled == payload.Length)
            {
                var larger = RoomFor(length, arrived: filled);
                payload.CopyTo(larger, 0);
                payload = larger;
            }
            NotePartialFrame();
            var count = await wire.Receive(payload.AsMemory(filled));
            if (count == 0) return length - filled;
            filled += count;
            Lease?.Progressed(count);
            metrics.Received(count);
        }

        metrics.Delivered(1);
        (_isFirst, _partialSince) = (false, 0);
        deliver(payload, UnsafeByteOperations.UnsafeWrap(payload));
        Lease?.Release(length);
        return 0;
    }

    private static byte[] RoomFor(int length, int arrived)
    {
        var room = arrived < FirstRoom ? FirstRoom : (long)Growth * arrived;
        return GC.AllocateUninitializedArray<byte>(length > 2 * room ? (int)room : length);
    }

    /// <summary>Moves a partial frame to the start of a buffer that can hold all of it.</summary>
    private void MakeRoom(int needed)
    {
        var held = _end - _start;
        var target = _buffer.Length >= needed ? _buffer
            : ArrayPool<byte>.Shared.Rent(Math.Max(needed, _isFirst ? MaxHandshake : FrameFormat.Large));
        _buffer.AsSpan(_start, held).CopyTo(target);
        if (target != _buffer) ReturnBuffer();
        (_buffer, _start, _end) = (target, 0, held);
    }
}
