using Akka.Actor;
using Dynamo.Fuzzing.Searching;
using Dynamo.Fuzzing.Targets;

namespace Dynamo.Fuzzing;

/// <summary>The judge finds what the decoders must not do.</summary>
public sealed class JudgeTests
{
    [Fact]
    public void Memory_is_measured_by_the_size_of_the_input()
    {
        var trusting = new Target("trusting", input => new byte[input[0] << 20].Length > 0 ? () => { } : null, () => []);
        Assert.Null(Judge.FaultOf(trusting, [0]));
        Assert.Contains("bytes were allocated for an input of 1", Judge.FaultOf(trusting, [2]), StringComparison.Ordinal);
    }

    [Fact]
    public void Time_is_measured()
    {
        var slow = new Target("slow", _ =>
        {
            // The judge needs both CPU time and elapsed time. On a busy machine the first lags behind the second.
            var (start, cpu) = (Environment.TickCount64, Environment.CpuUsage.TotalTime);
            while (Environment.TickCount64 - start < 300 || (Environment.CpuUsage.TotalTime - cpu).TotalMilliseconds < 300)
                Thread.SpinWait(1000);
            return null;
        }, () => []);
        Assert.Contains("an input of 1 bytes took", Judge.FaultOf(slow, [1]), StringComparison.Ordinal);
    }

    [Fact]
    public void An_exception_is_a_fault()
    {
        var broken = new Target("broken", input => input.Length > 1 ? () => Target.Demand(false, "it is another one") : throw new FormatException("not caught"), () => []);
        Assert.Contains("not caught", Judge.FaultOf(broken, [1]), StringComparison.Ordinal);
        Assert.Contains("it is another one", Judge.FaultOf(broken, [1, 2]), StringComparison.Ordinal);
    }

    [Fact]
    public void An_actor_that_fails_is_noticed() => Assert.NotNull(new LiveNode().Take(Kill.Instance));

    [Fact]
    public void Notes_keep_all_bytes()
    {
        byte[] all = [.. Enumerable.Range(0, 256).Select(i => (byte)i), (byte)' ', (byte)'#'];
        Assert.Equal(all, ByteNotes.Read(ByteNotes.Of(all)));
        Assert.Equal(@"\x23 a\n\\", ByteNotes.Of("# a\n\\"u8));
    }
}
