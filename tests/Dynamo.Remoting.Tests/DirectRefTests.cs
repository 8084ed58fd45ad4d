using System.Runtime.CompilerServices;
using Akka.Actor;
using Akka.Configuration;
using Dynamo.Remoting.Tests.Support;

namespace Dynamo.Remoting.Tests;

public sealed class DirectRefTests : TransportTest
{
    // The timer of an ask holds its target until it is due, even if it is cancelled.
    [Fact]
    public async Task A_ref_does_not_keep_the_response_to_its_last_ask_alive()
    {
        using var one = Start();
        using var other = Start();
        var provider = ((ExtendedActorSystem)one).Provider;
        var echo = Assert.IsType<DirectRef>(provider.ResolveActorRef($"{Given.AddressOf(other)}/user/echo"));
        await AwaitConditionAsync(async () => await Echo.AnswersAsync(echo) && echo.Connection is not null, Given.Long);

        var response = await AskAsync(echo);

        await AwaitConditionAsync(() => Task.FromResult(IsCollected(response)), Given.Long);
        GC.KeepAlive(echo);
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private static async Task<WeakReference> AskAsync(IActorRef echo) => new(await echo.Ask<string>("text", Given.Long));

    private static bool IsCollected(WeakReference reference)
    {
        GC.Collect();
        return !reference.IsAlive;
    }

    private static ActorSystem Start()
    {
        Config direct = "akka.actor.provider = \"Dynamo.Remoting.DirectRefProvider, Dynamo.Remoting\"";
        var system = Given.System("node", direct.WithFallback(Given.Ours()).WithFallback(TextSerializer.Hocon));
        system.ActorOf(Props.Create<Echo>(), "echo");
        return system;
    }
}
