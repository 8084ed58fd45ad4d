using System.Net;
using System.Net.Sockets;
using System.Threading.Tasks.Sources;

namespace Dynamo.Remoting;

/// <summary>
/// A socket stream on an <see cref="EpollLoop"/>. One read and one write may be pending at a time, and both continue on
/// the loop's thread.
/// </summary>
internal sealed class EpollStream : Stream, IValueTaskSource<int>
{
    // Bytes read from one socket before other sockets and actors get their turn.
    private const int MaxBytesPerTurn = 256 << 10;
    private readonly Socket _socket;
    private readonly EpollLoop _loop;
    private readonly Lock _gate = new();
    private ManualResetValueTaskSourceCore<int> _read;
    private Memory<byte> _buffer;
    private TaskCompletionSource? _writable;
    private Readiness _watched;

    // The last read filled its buffer, so the next one tries without waiting for epoll.
    private bool _hasMore;
    private int _bytesLeft;
    private long _id;
    private bool _isReading;
    private bool _isDisposed;

    public EpollStream(Socket socket, EpollLoop loop)
    {
        _socket = socket;
        _loop = loop;
        socket.Blocking = false;
    }

    public override bool CanRead => true;

    public override bool CanWrite => true;

    public override bool CanSeek => false;

    public override long Length => throw new NotSupportedException();

    public override long Position { get => throw new NotSupportedException(); set => throw new NotSupportedException(); }

    /// <exception cref="SocketException">Nobody accepts there.</exception>
    public async Task ConnectAsync(IPEndPoint to, CancellationToken cancellation)
    {
        try
        {
            _socket.Connect(to);
        }
        catch (SocketException e) when (e.SocketErrorCode is SocketError.WouldBlock or SocketError.InProgress)
        {
            await WritableAsync().WaitAsync(cancellation);
            // What follows may be a handshake.
            await Task.Yield();
            // .NET takes the socket for connected once it has seen it writable.
            _socket.Poll(TimeSpan.Zero, SelectMode.SelectWrite);
            if (_socket.GetSocketOption(SocketOptionLevel.Socket, SocketOptionName.Error) is int error and not 0) throw new SocketException(error);
        }
    }

    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (cancellationToken.CanBeCanceled) return ReadOrCancelAsync(buffer, cancellationToken);
        if (_hasMore && _bytesLeft > 0 && TryReceive(buffer, out var count)) return new ValueTask<int>(count);
        _read.Reset();
        lock (_gate)
        {
            ObjectDisposedException.ThrowIf(_isDisposed, this);
            _buffer = buffer;
            _isReading = true;
            Watch(_watched | Readiness.Read);
        }
        return new ValueTask<int>(this, _read.Version);
    }

    public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        while (true)
        {
            var sent = _socket.Send(buffer.Span, SocketFlags.None, out var error);
            if (error is not (SocketError.Success or SocketError.WouldBlock)) throw new SocketException((int)error);
            buffer = buffer[sent..];
            if (buffer.IsEmpty) return;
            await WritableAsync();
        }
    }

    public override void Flush()
    {
    }

    public override Task FlushAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    int IValueTaskSource<int>.GetResult(short token) => _read.GetResult(token);

    ValueTaskSourceStatus IValueTaskSource<int>.GetStatus(short token) => _read.GetStatus(token);

    void IValueTaskSource<int>.OnCompleted(Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
        _read.OnCompleted(continuation, state, token, flags);

    protected override void Dispose(bool disposing)
    {
        TaskCompletionSource? writable;
        lock (_gate)
        {
            if (_isDisposed) return;
            _isDisposed = true;
            writable = TakeWrite();
            _loop.Forget(_id);
        }
        // Reset a backed-up connection: a write that arrives much later could resurrect deleted data.
        if (writable is not null) _socket.LingerState = new LingerOption(enable: true, seconds: 0);
        _socket.Dispose();
        var reason = new ObjectDisposedException(nameof(EpollStream));
        EndRead(reason);
        if (writable is not null) ThreadPool.UnsafeQueueUserWorkItem(_ => EndWrite(writable, reason), null);
        base.Dispose(disposing);
    }

    private static void EndWrite(TaskCompletionSource writable, Exception reason)
    {
        writable.SetException(reason);
        // Marks the exception as observed.
        _ = writable.Task.Exception;
    }

    // Only TLS handshakes are cancellable. They are slow, so they continue off the loop's thread.
    private async ValueTask<int> ReadOrCancelAsync(Memory<byte> buffer, CancellationToken cancellation)
    {
        var reading = ReadAsync(buffer, CancellationToken.None);
        await using var cancelling = cancellation.UnsafeRegister(_ => EndRead(new OperationCanceledException(cancellation)), null);
        var count = await reading;
        await Task.Yield();
        return count;
    }

    // On the pool: its caller does not expect the code of the reader to run here.
    private void EndRead(Exception reason)
    {
        lock (_gate)
        {
            if (!TakeRead()) return;
        }
        ThreadPool.UnsafeQueueUserWorkItem(_ => _read.SetException(reason), null);
    }

    private Task WritableAsync()
    {
        lock (_gate)
        {
            ObjectDisposedException.ThrowIf(_isDisposed, this);
            Watch(_watched | Readiness.Write);
            return (_writable ??= new TaskCompletionSource()).Task;
        }
    }

    private void OnReady(Readiness what)
    {
        var (mayRead, writable) = (false, (TaskCompletionSource?)null);
        lock (_gate)
        {
            if (_isDisposed) return;
            if ((what & (Readiness.Read | Readiness.Failure)) != Readiness.None) mayRead = TakeRead();
            if ((what & (Readiness.Write | Readiness.Failure)) != Readiness.None) writable = TakeWrite();
            if (!mayRead && writable is null) WatchLess();
        }
        writable?.SetResult();
        if (mayRead) Receive();
    }

    // Level-triggered events without a waiter would spin the loop.
    private void WatchLess()
    {
        try
        {
            Watch((_isReading ? Readiness.Read : Readiness.None) | (_writable is null ? Readiness.None : Readiness.Write));
        }
        catch (Exception e) when (e is IOException or ObjectDisposedException)
        {
            // The socket was closed meanwhile: nothing more is reported.
        }
    }

    private void Receive()
    {
        _bytesLeft = MaxBytesPerTurn;
        int count;
        try
        {
            if (!TryReceive(_buffer, out count))
            {
                ReadLater();
                return;
            }
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            _read.SetException(e);
            return;
        }
        _read.SetResult(count);
    }

    /// <param name="buffer">If it is empty, the reader only asks whether something has come: it has, or is likely to have.</param>
    /// <returns>False: nothing has come.</returns>
    private bool TryReceive(Memory<byte> buffer, out int count)
    {
        if (buffer.IsEmpty)
        {
            count = 0;
            return _hasMore = true;
        }
        count = _socket.Receive(buffer.Span, SocketFlags.None, out var error);
        if (error == SocketError.WouldBlock) return false;
        if (error != SocketError.Success) throw new SocketException((int)error);
        _hasMore = count == buffer.Length;
        _bytesLeft -= count;
        return true;
    }

    private void ReadLater()
    {
        lock (_gate)
        {
            ObjectDisposedException.ThrowIf(_isDisposed, this);
            _isReading = true;
        }
    }

    private bool TakeRead()
    {
        var wasReading = _isReading;
        _isReading = false;
        return wasReading;
    }

    private TaskCompletionSource? TakeWrite()
    {
        var waiting = _writable;
        _writable = null;
        return waiting;
    }

    private void Watch(Readiness now)
    {
        if (_id == 0) _id = _loop.Add(OnReady);
        _loop.Watch(_socket, _id, _watched, now);
        _watched = now;
    }
}
