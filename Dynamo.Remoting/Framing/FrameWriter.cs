namespace Dynamo.Remoting;

/// <summary>
/// Sends a connection's frames. Writers only append, under a short lock; one work item at a time, at the end of a burst, sends all frames gathered so far,
/// and those that gather meanwhile go with its next send.
/// </summary>
/// <param name="failed">Called at most once, with the exception of a send; nothing is sent after that.</param>
internal sealed class FrameWriter(Wire wire, SocketTransportSettings settings, RemotingMetrics metrics, Action<Exception> failed) : IThreadPoolWorkItem
{
    private readonly Lock _gate = new();
    private OutgoingBytes _gathering = new(settings.BigEndian);
    private OutgoingBytes _sending = new(settings.BigEndian);
    private long _waiting;
    private bool _running;
    private bool _completed;
    private bool _broken;

    /// <summary>Bytes accepted but not sent yet: at most the high-water mark and one frame.</summary>
    public long Waiting
    {
        get
        {
            lock (_gate) return _waiting;
        }
    }

    /// <summary>Counts the bytes that wait, on a client's connection. Set before the first write.</summary>
    public InFlightBudget.Lease? Lease { get; set; }

    /// <param name="mark">The frame is taken if fewer bytes wait.</param>
    /// <returns>False, and nothing is taken: too much waits, memory has run out, or the connection is closing.</returns>
    public bool Write(OutgoingFrame frame, long mark)
    {
        var size = FrameFormat.HeaderSize + frame.Length;
        lock (_gate)
        {
            if (_completed) return false;
            if (_waiting < mark && _gathering.TryAppend(frame))
            {
                _waiting += size;
                Lease?.Add(size);
                StartSending();
                return true;
            }
        }

        metrics.RefusedWrite();
        return false;
    }

    /// <summary>Takes no more frames; sends those taken, and then tells the peer that this was all.</summary>
    public void Complete()
    {
        lock (_gate)
        {
            if (_completed) return;
            _completed = true;
            StartSending();
        }
    }

    /// <summary>Takes and sends no more frames.</summary>
    public void Abort()
    {
        lock (_gate)
        {
            _completed = true;
            _broken = true;
        }
        Lease?.Dispose();
    }

    void IThreadPoolWorkItem.Execute() => _ = Send();

    private void StartSending()
    {
        if (_running) return;
        // Queueing may run out of memory. The flag comes after it, so that the next write then tries again.
        Burst.Later(this);
        _running = true;
    }

    private async Task Send()
    {
        try
        {
            while (Take()) await SendTaken();
            if (MayFinish()) wire.FinishSending();
        }
        catch (Exception e)
        {
            // The pieces are left to the garbage collector: an aborted operation might still read them.
            Abort();
            failed(e);
        }
    }

    private bool Take()
    {
        lock (_gate)
        {
            if (_gathering.IsEmpty || _broken)
            {
                _running = _completed;
                return false;
            }

            (_gathering, _sending) = (_sending, _gathering);
            return true;
        }
    }

    private async Task SendTaken()
    {
        var sends = 0;
        var bytes = 0L;
        InFlightBudget.PeerWait? peerWait = null;
        foreach (var piece in _sending.Sealed())
        {
            var sending = wire.Send(piece.Bytes);
            if (!sending.IsCompleted) peerWait ??= Lease?.AwaitPeer(wire.Dispose);
            await sending;
            sends++;
            bytes += piece.Bytes.Length;
            piece.Return();
            lock (_gate) _waiting -= piece.Bytes.Length;
            Lease?.Release(piece.Bytes.Length);
            Lease?.Progressed(piece.Bytes.Length);
        }

        peerWait?.Dispose();
        metrics.Sent(_sending.Frames, bytes, sends);
        _sending.Clear();
    }

    private bool MayFinish()
    {
        lock (_gate) return _completed && !_broken;
    }
}
