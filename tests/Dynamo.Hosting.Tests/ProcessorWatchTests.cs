namespace Dynamo.Hosting.Tests;

public sealed class ProcessorWatchTests
{
    private static readonly ProcessorWatch.Reading Before = new(Seconds: 100, OwnSeconds: 7, IdleSeconds: 5000);

    [Theory]
    [InlineData(1, 3.0, 1.5)] // Other programs use the rest.
    [InlineData(7, 100.0, 0.5)] // A container may use four processors of many.
    [InlineData(2, null, 3)] // The system does not tell.
    [InlineData(9, 100.0, 0)]
    public void Idle_is_what_both_the_machine_and_the_process_leave(double ownSeconds, double? idleSeconds, double idle)
    {
        var now = new ProcessorWatch.Reading(Before.Seconds + 2, Before.OwnSeconds + ownSeconds, Before.IdleSeconds + idleSeconds);
        Assert.Equal(new(idle, All: 4), now.Since(Before, all: 4));
    }

    [Fact]
    public void Linux_tells_its_idle_time() => Assert.Equal(OperatingSystem.IsLinux(), ProcessorWatch.Read().IdleSeconds > 0);
}
