using Dynamo.Host;

namespace Dynamo.Cli.Tests;

public sealed class StopPipeTests
{
    [Fact]
    public async Task Only_a_listening_process_takes_the_signal()
    {
        Assert.False(StopPipe.TrySignal(Environment.ProcessId));
        var stopped = new TaskCompletionSource();
        using var listening = StopPipe.Listen(stopped.SetResult);
        Assert.False(stopped.Task.IsCompleted);
        Assert.True(StopPipe.TrySignal(Environment.ProcessId));
        await stopped.Task.WaitAsync(TimeSpan.FromSeconds(30));
    }
}
