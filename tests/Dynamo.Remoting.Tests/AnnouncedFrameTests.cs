using Dynamo.Remoting.Tests.Support;
using Dynamo.Tests.Support;

namespace Dynamo.Remoting.Tests;

[Collection(nameof(Alone))]
public sealed class AnnouncedFrameTests : TransportTest
{
    [Fact]
    public async Task Nothing_is_allocated_for_a_frame_that_is_refused()
    {
        var node = await Start();
        var before = GC.GetTotalAllocatedBytes();
        for (var i = 0; i < 20; i++)
        {
            var (peer, _, inbox) = await node.RawPeer();
            await Send(peer, Header(int.MaxValue));
            await inbox.Ended;
            peer.Dispose();
        }

        Assert.InRange(GC.GetTotalAllocatedBytes() - before, 0, int.MaxValue);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_stranger_may_announce_no_more_than_a_handshake(bool isAfterEmptyFrame)
    {
        var node = await Start("dial-only = [dynamo]");
        var (peer, _, inbox) = await node.RawPeer();
        await EventFilter.Warning(contains: "it announced a handshake of 100000 bytes").ExpectOneAsync(Given.Long, async () =>
        {
            if (isAfterEmptyFrame) await Send(peer, Header(0));
            await Send(peer, Header(100_000));
            await inbox.Ended;
        });
    }

    [Fact]
    public async Task A_frame_that_is_only_announced_takes_little_memory()
    {
        const int length = 100_000_000;
        var node = await Start($"maximum-frame-size = {length}b");
        var before = GC.GetTotalAllocatedBytes();
        for (var i = 0; i < 20; i++)
        {
            var (peer, _, inbox) = await node.RawPeer();
            await Send(peer, [.. Header(length), .. new byte[70_000]]);
            peer.Dispose();
            await inbox.Ended;
        }

        Assert.InRange(GC.GetTotalAllocatedBytes() - before, 0, length);
    }
}
