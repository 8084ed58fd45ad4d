using Akka.Actor;

namespace Dynamo.Remoting.Tests.Support;

/// <summary>Sends back every message.</summary>
internal sealed class Echo : ReceiveActor
{
    public Echo() => ReceiveAny(message => Sender.Tell(message));

    /// <summary>Asks once, and waits only briefly: for loops that wait until a connection is back.</summary>
    public static async Task<bool> AnswersAsync(IActorRef echo)
    {
        try
        {
            return await echo.Ask<int>(7, TimeSpan.FromMilliseconds(500)) == 7;
        }
        catch (AskTimeoutException)
        {
            return false;
        }
    }
}
