using Akka.Actor;

namespace Dynamo.Protocol.Tests;

public sealed class AskingShutdownTests
{
    private static readonly TimeSpan Never = TimeSpan.FromDays(1);

    [Theory]
    [InlineData(true, typeof(TaskCanceledException))]
    [InlineData(false, typeof(ObjectDisposedException))]
    public async Task An_ask_or_pause_that_loses_the_race_with_shutdown_ends_as_cancelled_or_disposed(
        bool isCancelled, Type expected)
    {
        var system = ActorSystem.Create("closed");
        var (target, cancellation) = (system.ActorOf(Props.Empty), new CancellationToken(isCancelled));
        await system.Terminate();

        await Assert.ThrowsAsync(expected, () => system.AskFromOutside<object>(target, "late", Never, cancellation));
        await Assert.ThrowsAsync(expected, () => system.Pause(Never, cancellation));
    }
}
