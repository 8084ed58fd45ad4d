using System.IO.Pipes;
using Dynamo.Cli.Output;

namespace Dynamo.Cli.Tests;

public sealed class StandardOutputTests
{
    [Fact]
    public void A_write_that_nobody_reads_fails_as_a_broken_pipe()
    {
        using var pipe = new AnonymousPipeServerStream(PipeDirection.Out);
        pipe.DisposeLocalCopyOfClientHandle();
        using var output = StandardOutput.StreamOf(pipe.SafePipeHandle.DangerousGetHandle());
        Assert.True(StandardOutput.IsBrokenPipe(Assert.Throws<IOException>(() => output.Write(new byte[1 << 20]))));
    }
}
