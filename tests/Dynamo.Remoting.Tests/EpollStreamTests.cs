using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using Dynamo.Remoting.Tests.Support;
using Dynamo.Tests.Support;

namespace Dynamo.Remoting.Tests;

/// <summary>Sockets that one thread waits for.</summary>
public sealed class EpollStreamTests : IDisposable
{
    private static readonly EpollLoop Others = new(polls: true);
    private readonly ConcurrentQueue<string> _seen = new();
    private readonly List<IDisposable> _open = [];

    [LinuxFact]
    public async Task All_that_has_come_is_read_before_what_it_causes_runs()
    {
        var ((first, toFirst), (second, toSecond), (third, toThird)) = (Pair(), Pair(), Pair());
        using var began = new SemaphoreSlim(0);
        using var goesOn = new ManualResetEventSlim();
        var reading = new[] { Read(second, "second"), Read(third, "third") };
        var holding = Hold();
        toFirst.Send([1]);
        Assert.True(await began.WaitAsync(Given.Long));
        // Both come while the thread is busy.
        toSecond.Send([1]);
        toThird.Send([1]);
        goesOn.Set();
        await holding;
        await Task.WhenAll(reading).WaitAsync(Given.Long);
        Assert.Equal(["second", "third", "after second", "after third"], _seen);

        async Task Hold()
        {
            await first.ReadExactlyAsync(new byte[1]).ConfigureAwait(false);
            began.Release();
            goesOn.Wait(Given.Long);
        }
    }

    [LinuxFact]
    public async Task More_than_the_peer_has_room_for_arrives_while_it_reads()
    {
        var (stream, peer) = Pair();
        var sent = new byte[20_000_000];
        new Random(1).NextBytes(sent);
        var writing = stream.WriteAsync(sent).AsTask();
        Assert.False(writing.IsCompleted);
        var received = new byte[sent.Length];
        await new NetworkStream(peer).ReadExactlyAsync(received).AsTask().WaitAsync(Given.Long);
        await writing.WaitAsync(Given.Long);
        Assert.True(sent.AsSpan().SequenceEqual(received));
    }

    [LinuxFact]
    public async Task A_read_without_a_buffer_ends_when_something_has_come()
    {
        var (stream, peer) = Pair();
        var waiting = stream.ReadAsync(Memory<byte>.Empty).AsTask();
        Assert.False(waiting.IsCompleted);
        peer.Send([7]);
        Assert.Equal(0, await waiting.WaitAsync(Given.Long));
        var buffer = new byte[2];
        Assert.Equal(1, await stream.ReadAsync(buffer).AsTask().WaitAsync(Given.Long));
        Assert.Equal(7, buffer[0]);
    }

    [LinuxFact]
    public async Task A_read_and_a_write_that_wait_end_with_their_stream()
    {
        var (stream, _) = Pair();
        var reading = stream.ReadAsync(new byte[1]).AsTask();
        var writing = stream.WriteAsync(new byte[20_000_000]).AsTask();
        await stream.DisposeAsync();
        await Assert.ThrowsAsync<ObjectDisposedException>(() => reading.WaitAsync(Given.Long));
        await Assert.ThrowsAsync<ObjectDisposedException>(() => writing.WaitAsync(Given.Long));
        await Assert.ThrowsAsync<ObjectDisposedException>(async () => await stream.ReadExactlyAsync(new byte[1]));
    }

    [LinuxFact]
    public async Task A_cancelled_read_takes_nothing_from_the_next()
    {
        var (stream, peer) = Pair();
        using var cancelling = new CancellationTokenSource();
        var reading = stream.ReadAsync(new byte[1], cancelling.Token).AsTask();
        await cancelling.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => reading.WaitAsync(Given.Long));
        peer.Send([7]);
        var next = new byte[1];
        await stream.ReadExactlyAsync(next).AsTask().WaitAsync(Given.Long);
        Assert.Equal(7, next[0]);
    }

    [LinuxFact]
    public async Task A_read_that_is_cancelled_already_ends()
    {
        var (stream, _) = Pair();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => stream.ReadAsync(new byte[1], new CancellationToken(canceled: true)).AsTask().WaitAsync(Given.Long));
    }

    [LinuxFact]
    public async Task What_the_peer_had_no_room_for_never_arrives_once_the_stream_is_closed()
    {
        var (stream, peer) = Pair();
        var writing = stream.WriteAsync(new byte[20_000_000]).AsTask();
        await stream.DisposeAsync();
        await Assert.ThrowsAsync<ObjectDisposedException>(() => writing.WaitAsync(Given.Long));
        await Assert.ThrowsAnyAsync<IOException>(() => new NetworkStream(peer).CopyToAsync(Stream.Null).WaitAsync(Given.Long));
    }

    [LinuxFact]
    public async Task A_port_where_nobody_listens_refuses()
    {
        using var bound = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        bound.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        await using var stream = new EpollStream(socket, Others);
        var refused = await Assert.ThrowsAsync<SocketException>(() => stream.ConnectAsync((IPEndPoint)bound.LocalEndPoint!, CancellationToken.None).WaitAsync(Given.Long));
        Assert.Equal(SocketError.ConnectionRefused, refused.SocketErrorCode);
    }

    public void Dispose() => _open.ForEach(o => o.Dispose());

    // Without the context of the test, the code after a read runs where its bytes came.
    private async Task Read(EpollStream stream, string name)
    {
        await stream.ReadExactlyAsync(new byte[1]).ConfigureAwait(false);
        _seen.Enqueue(name);
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Burst.Later(new Item(() =>
        {
            _seen.Enqueue($"after {name}");
            done.SetResult();
        }));
        await done.Task;
    }

    private (EpollStream Stream, Socket Peer) Pair()
    {
        using var listener = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        listener.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        listener.Listen(1);
        var peer = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        peer.Connect(listener.LocalEndPoint!);
        var stream = new EpollStream(listener.Accept(), Others);
        _open.AddRange([stream, peer]);
        return (stream, peer);
    }

    private sealed class Item(Action run) : IThreadPoolWorkItem
    {
        public void Execute() => run();
    }
}
