using Akka.Actor;
using Akka.Configuration;
using Akka.Remote.Transport;
using Dynamo.Remoting.Tests.Support;

namespace Dynamo.Remoting.Tests;

/// <summary>Systems that have dialled each other. Without passive connections they always do; nodes do when they start together.</summary>
public sealed class TwoConnectionsTests : TransportTest
{
    private static readonly TimeSpan Often = TimeSpan.FromMilliseconds(20);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Each_system_writes_to_the_connection_that_it_dialled(bool otherIsStock)
    {
        using var one = Direct();
        using var other = otherIsStock ? Stock() : Direct();
        await TalkAsync(one, other);
        Assert.Equal(Given.AddressOf(other).Port, ConnectionOf(one, to: other).RemoteAddress.Port);
    }

    [Fact]
    public async Task A_closed_connection_is_replaced()
    {
        using var one = Direct();
        using var other = Direct();
        await TalkAsync(one, other);
        var first = ConnectionOf(one, to: other);
        await ProviderOf(one).Transport.ManagementCommand(new ForceDisassociate(Given.AddressOf(other)));
        await first.Closed.WaitAsync(Given.Long);
        await AwaitConditionAsync(() => Echo.AnswersAsync(EchoOf(other, seenFrom: one)), Given.Long, Often);
        Assert.True(ConnectionOf(one, to: other).IsOpen);
    }

    [Fact]
    public async Task The_empty_frame_of_an_older_node_is_ignored()
    {
        var (peer, _, inbox) = await (await Start()).RawPeer();
        await Send(peer, [.. Header(0), .. Header(8), .. Numbered(1, 8)]);
        AssertNumbered(1, 8, await inbox.Next());
    }

    private static ActorSystem Direct() =>
        SystemOf(ConfigurationFactory.ParseString("akka.actor.provider = \"Dynamo.Remoting.DirectRefProvider, Dynamo.Remoting\"")
            .WithFallback(Given.Ours("dial-only = [twins]")));

    private static ActorSystem Stock() => SystemOf(Given.Stock());

    private static ActorSystem SystemOf(Config config)
    {
        var system = Given.System("twins", config.WithFallback(TextSerializer.Hocon).WithFallback("akka.remote { use-passive-connections = off, retry-gate-closed-for = 50ms }"));
        system.ActorOf(Props.Create<Echo>(), "echo");
        return system;
    }

    private static DirectRefProvider ProviderOf(ActorSystem system) => (DirectRefProvider)((ExtendedActorSystem)system).Provider;

    private static SocketAssociationHandle ConnectionOf(ActorSystem system, ActorSystem to) =>
        (SocketAssociationHandle)ProviderOf(system).ConnectionTo(Given.AddressOf(to))!;

    private static IActorRef EchoOf(ActorSystem system, ActorSystem seenFrom) =>
        ((ExtendedActorSystem)seenFrom).Provider.ResolveActorRef($"{Given.AddressOf(system)}/user/echo");

    private static async Task TalkAsync(ActorSystem one, ActorSystem other)
    {
        for (var i = 0; i < 10; i++)
        {
            Assert.Equal(i, await EchoOf(other, seenFrom: one).Ask<int>(i, Given.Long));
            Assert.Equal(i, await EchoOf(one, seenFrom: other).Ask<int>(i, Given.Long));
        }
    }
}
