using System.Buffers.Binary;
using System.Diagnostics.Metrics;
using System.Globalization;
using System.Net.Sockets;
using Akka.Actor;
using Akka.Remote.Transport;
using Akka.TestKit.Xunit2;
using Google.Protobuf;

namespace Dynamo.Remoting.Tests.Support;

/// <summary>Transports of one actor system, which also takes their log. Their counters are summed by name.</summary>
public abstract class TransportTest : TestKit
{
    private static int _systems;

    private readonly List<Node> _nodes = [];

    /// <param name="flushWait">Long, because a busy machine is no fault; shorter in tests that wait for its end.</param>
    protected TransportTest(string flushWait = "30s")
        : base($"akka {{ loglevel = DEBUG, stdout-loglevel = OFF, remote.flush-wait-on-shutdown = {flushWait} }}", "transport" + Interlocked.Increment(ref _systems).ToString(CultureInfo.InvariantCulture))
    {
    }

    protected virtual bool UsesEpoll => true;

    /// <summary>A counter of all transports together.</summary>
    protected long Counted(string name)
    {
        var sum = 0L;
        using var reader = new MeterListener();
        reader.InstrumentPublished = (instrument, listener) =>
        {
            if (IsOwn(instrument) && instrument.Name == $"dynamo.remoting.{name}") listener.EnableMeasurementEvents(instrument);
        };
        reader.SetMeasurementEventCallback<long>((_, count, _, _) => sum += count);
        reader.Start();
        reader.RecordObservableInstruments();
        return sum;
    }

    /// <summary>Of all transports, both ends.</summary>
    protected long OpenConnections() => Counted("connections");

    private protected async Task<Node> Start(string tcp = "", bool accepting = true)
    {
        var node = await Node.Start(Sys, UsesEpoll ? tcp : $"epoll = off\n{tcp}", accepting);
        _nodes.Add(node);
        return node;
    }

    protected void Until(Func<bool> condition) => AwaitCondition(condition, Given.Long, TimeSpan.FromMilliseconds(10));

    /// <summary>A payload that starts with its number in the stream, and so with a zero, as no message of Akka.Remote does; the rest follows from the number.</summary>
    protected static ByteString Numbered(long number, int size)
    {
        var bytes = new byte[Math.Max(size, sizeof(long))];
        bytes.AsSpan(sizeof(long)).Fill((byte)number);
        BinaryPrimitives.WriteInt64BigEndian(bytes, number);
        return ByteString.CopyFrom(bytes);
    }

    protected static long NumberOf(ByteString payload) => BinaryPrimitives.ReadInt64BigEndian(payload.Span);

    protected static void AssertNumbered(long number, int size, ByteString payload)
    {
        if (!payload.Span.SequenceEqual(Numbered(number, size).Span)) Assert.Fail($"payload {number} is not what was sent: {payload.Length} bytes, number {NumberOf(payload)}");
    }

    /// <summary>Writes as Akka.Remote does: retries refused payloads.</summary>
    protected static async Task Write(AssociationHandle handle, ByteString payload)
    {
        while (!handle.Write(payload)) await Task.Yield();
    }

    protected static byte[] Header(int length)
    {
        var header = new byte[sizeof(int)];
        BinaryPrimitives.WriteInt32LittleEndian(header, length);
        return header;
    }

    protected static async Task Send(Socket peer, params byte[] bytes)
    {
        for (var sent = 0; sent < bytes.Length;) sent += await peer.SendAsync(bytes.AsMemory(sent)).AsTask().WaitAsync(Given.Long);
    }

    /// <summary>Reads until the other end closes, possibly by a reset.</summary>
    protected static async Task<long> ReadToEnd(Socket peer)
    {
        var buffer = new byte[64 * 1024];
        for (var total = 0L; ;)
        {
            try
            {
                var count = await peer.ReceiveAsync(buffer).WaitAsync(Given.Long);
                if (count == 0) return total;
                total += count;
            }
            catch (SocketException)
            {
                return total;
            }
        }
    }

    private bool IsOwn(Instrument instrument) => instrument.Meter.Name == "Dynamo.Remoting" && instrument.Meter.Tags!.Any(tag => Sys.Name.Equals(tag.Value));

    protected override void AfterAll()
    {
        Task.WhenAll(_nodes.Select(node => node.Stop())).WaitAsync(Given.Long).GetAwaiter().GetResult();
        base.AfterAll();
    }
}
