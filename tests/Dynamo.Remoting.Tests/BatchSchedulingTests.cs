using Dynamo.Tests.Support;

namespace Dynamo.Remoting.Tests;

public sealed class BatchSchedulingTests
{
    [LinuxFact]
    public void Linux_takes_the_policy()
    {
        var policy = "";
        // On a thread of its own: the others keep theirs.
        var thread = new Thread(() =>
        {
            Assert.True(BatchScheduling.Enable());
            policy = Policy();
        });
        thread.Start();
        thread.Join();
        Assert.Equal("3", policy);
    }

    // The 41st field of the kernel's line, 38 after the name in parentheses (proc(5)).
    private static string Policy() => File.ReadAllText("/proc/thread-self/stat").Split(") ")[^1].Split(' ')[38];
}
