using System.Diagnostics.Metrics;

namespace Dynamo.Remoting;

/// <summary>
/// A transport's counters, under the meter <c>Dynamo.Remoting</c>, whose tag <c>system</c> is the actor system's name. They are read when somebody looks: to tell a listener of each message
/// takes longer than to count it.
/// </summary>
internal sealed class RemotingMetrics : IDisposable
{
    // Bounds the series of a node with many clients.
    private const int MaxClients = 50;
    private readonly Meter _meter;
    private long _framesSent;
    private long _bytesSent;
    private long _sends;
    private long _framesReceived;
    private long _bytesReceived;
    private long _receives;
    private long _writesRefused;
    private long _framesRefused;
    private long _connections;

    /// <param name="certificates">Null: TLS is off.</param>
    public RemotingMetrics(string system, CertificatesInUse? certificates = null)
    {
        _meter = new Meter(new MeterOptions("Dynamo.Remoting") { Tags = [new("system", system)] });
        Count("frames.sent", () => Volatile.Read(ref _framesSent), "{frame}", "Frames handed to the operating system.");
        Count("bytes.sent", () => Volatile.Read(ref _bytesSent), "By", "Bytes handed to the operating system, frame lengths included.");
        Count("sends", () => Volatile.Read(ref _sends), "{send}", "Send operations.");
        Count("frames.received", () => Volatile.Read(ref _framesReceived), "{frame}", "Whole frames received.");
        Count("bytes.received", () => Volatile.Read(ref _bytesReceived), "By", "Bytes received, frame lengths included.");
        Count("receives", () => Volatile.Read(ref _receives), "{receive}", "Receive operations.");
        Count("writes.refused", () => Volatile.Read(ref _writesRefused), "{write}", "Writes dropped because the send buffer was full.");
        Count("frames.refused", () => Volatile.Read(ref _framesRefused), "{frame}",
            "Frames of an invalid length: another protocol, or a larger maximum-frame-size.");
        _meter.CreateObservableUpDownCounter("dynamo.remoting.connections", () => Interlocked.Read(ref _connections), "{connection}",
            "Open connections of nodes and clients.");
        Expiry("certificate.left", "Time until this side's certificate, or an intermediate, expires.", all =>
            [new(CertificateWatch.LeftOf(all.Tls.Chain()).TotalSeconds)]);
        Expiry("client.certificate.left",
            "Time until a connected client's certificate expires, for the 50 that expire first. Labels: issuer, name.", all =>
            all.OfClients().Take(MaxClients).Select(client => new Measurement<double>(
                CertificateWatch.LeftOf(client.First).TotalSeconds, new("issuer", client.Holder.Issuer), new("name", client.Holder.Name))));
        Expiry("authority.left", "Time until the certificate of a root CA that is in use expires. Labels: name.", all =>
            all.Roots().Select(known => new Measurement<double>(
                CertificateWatch.LeftOf(known.Root).TotalSeconds, new KeyValuePair<string, object?>("name", known.Name))));

        void Expiry(string name, string description, Func<CertificatesInUse, IEnumerable<Measurement<double>>> read) =>
            _meter.CreateObservableGauge($"dynamo.remoting.{name}", () => certificates is null ? [] : read(certificates), "s", description);
    }

    public void Sent(int frames, long bytes, int sends)
    {
        Interlocked.Add(ref _bytesSent, bytes);
        Interlocked.Add(ref _sends, sends);
        Interlocked.Add(ref _framesSent, frames);
    }

    /// <summary>One receive.</summary>
    public void Received(int bytes)
    {
        Interlocked.Add(ref _bytesReceived, bytes);
        Interlocked.Increment(ref _receives);
    }

    /// <summary>Whole frames have come.</summary>
    public void Delivered(int frames) => Interlocked.Add(ref _framesReceived, frames);

    public void RefusedWrite() => Interlocked.Increment(ref _writesRefused);

    public void RefusedFrame() => Interlocked.Increment(ref _framesRefused);

    public void Opened() => Interlocked.Increment(ref _connections);

    public void Closed() => Interlocked.Decrement(ref _connections);

    public void Dispose() => _meter.Dispose();

    private void Count(string name, Func<long> read, string unit, string description) => _meter.CreateObservableCounter($"dynamo.remoting.{name}", read, unit, description);
}
