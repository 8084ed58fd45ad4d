using System.Collections;
using Akka.Remote.Transport;
using Dynamo.Remoting.Tests.Support;
using Google.Protobuf;

namespace Dynamo.Remoting.Tests;

public class BackPressureTests() : TransportTest(flushWait: "2s")
{
    private const int HighWaterMark = 256 * 1024;
    private const string Small = "write-buffer-high-water-mark = 256KiB\nsend-buffer-size = 64KiB\nreceive-buffer-size = 64KiB";

    [Theory]
    [InlineData(1_000)]
    [InlineData(100_000)]
    public async Task A_peer_that_does_not_read_is_written_to_up_to_the_mark_and_later_gets_it_all(int size)
    {
        var (a, b) = (await Start(Small), await Start(Small));
        var (here, there) = await a.ConnectTo(b);
        var taken = Fill(here, size);
        Assert.True(Counted("writes.refused") > 0);
        // Without its heartbeats, the peer would take the connection for dead.
        var control = ByteString.CopyFrom(Handshake.ShuttingDown());
        Assert.True(here.Write(control));

        var inbox = Node.Listen(there);
        for (var i = 0; i < taken; i++) AssertNumbered(i, size, await inbox.Next());
        Assert.Equal(control, await inbox.Next());
        Until(() => ((SocketAssociationHandle)here).Waiting == 0);
        Assert.True(here.Write(Numbered(taken, size)));
        AssertNumbered(taken, size, await inbox.Next());
        Assert.True(inbox.IsEmpty, "what was refused must not arrive");
    }

    [Fact]
    public async Task A_peer_that_never_reads_does_not_delay_a_leaving_node_beyond_its_flush_wait()
    {
        var a = await Start(Small);
        var (peer, handle, inbox) = await a.RawPeer();
        Fill(handle, 1_000);
        handle.Disassociate("the test is done with it", Log);
        await inbox.Ended;
        Assert.False(handle.Write(Numbered(0, 100)));
        peer.Dispose();
    }

    [Fact]
    public async Task A_frame_for_which_memory_runs_out_at_any_step_leaves_nothing_in_the_stream()
    {
        var (a, b) = (await Start(), await Start());
        var (here, there) = await a.ConnectTo(b);
        var inbox = Node.Listen(there);
        var handle = (SocketAssociationHandle)here;
        var attempts = 0;

        // Within one burst nothing is sent, so the frames share their buffers.
        Burst.Run(() =>
        {
            do Assert.True(handle.Write(Numbered(attempts, 100)));
            while (!TryWrite(handle, new ScarceValues(reads: attempts++)));
        });

        for (var i = 0; i < attempts; i++) AssertNumbered(i, 100, await inbox.Next());
        Assert.Equal([1, 0, 0, 2, 3], (await inbox.Next()).ToByteArray());
        Until(() => handle.Waiting == 0);
    }

    private static bool TryWrite(SocketAssociationHandle handle, ScarceValues values)
    {
        try
        {
            return handle.TryWrite(new OutgoingFrame([1], new DirectBytes([2], values), [3]));
        }
        catch (OutOfMemoryException)
        {
            return false;
        }
    }

    /// <summary>Writes until no frame is accepted and no send progresses; the waiting bytes stay within the limit meanwhile.</summary>
    /// <returns>The number of accepted frames.</returns>
    private int Fill(AssociationHandle handle, int size)
    {
        var taken = 0;
        AwaitCondition(() =>
        {
            var before = taken;
            while (handle.Write(Numbered(taken, size))) taken++;
            Assert.InRange(((SocketAssociationHandle)handle).Waiting, 0, HighWaterMark + size + FrameFormat.HeaderSize);
            return taken == before;
        }, Given.Long, TimeSpan.FromMilliseconds(100));
        return taken;
    }

    /// <summary>Two values of a message, which ask for an impossibly large array after so many reads.</summary>
    private sealed class ScarceValues(int reads) : IReadOnlyList<(int, ReadOnlyMemory<byte>)>
    {
        private int _readsLeft = reads;

        public int Count => 2;

        public (int, ReadOnlyMemory<byte>) this[int index] => (0, new byte[_readsLeft-- > 0 ? 1 : int.MaxValue]);

        public IEnumerator<(int, ReadOnlyMemory<byte>)> GetEnumerator() =>
            Enumerable.Range(0, Count).Select(index => this[index]).GetEnumerator();

        IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();
    }
}
