using System.Diagnostics;
using Akka.Actor;
using Akka.Configuration;
using Akka.Remote.Transport;
using Dynamo.Remoting.Tests.Support;

namespace Dynamo.Remoting.Tests;

/// <summary>Systems that have dialled each other. Without passive connections they always do; nodes do when they start together.</summary>
public sealed class TwoConnectionsTests : TransportTest
{
    // The order of these names settles which system leads.
    private const string Leader = "127.0.0.1", Follower = "localhost";

    [Fact]
    public async Task One_of_the_systems_writes_to_the_connection_of_the_other()
    {
        using var leader = Direct(Leader);
        using var follower = Direct(Follower);
        await TalkAsync(leader, follower);
        Assert.NotNull(ConnectionOf(follower, to: leader).Instead);
        Assert.Null(ConnectionOf(leader, to: follower).Instead);
    }

    [Fact]
    public async Task The_systems_find_together_again_when_the_connection_has_ended()
    {
        using var leader = Direct(Leader);
        using var follower = Direct(Follower);
        await TalkAsync(leader, follower);
        var first = ConnectionOf(follower, to: leader).Instead!;
        await ProviderOf(leader).Transport.ManagementCommand(new ForceDisassociate(Given.AddressOf(follower)));
        await first.Closed.WaitAsync(Given.Long);
        var clock = Stopwatch.StartNew();
        while (!await Echo.AnswersAsync(EchoOf(follower, seenFrom: leader)) || ProviderOf(follower).Connections.To(Given.AddressOf(leader))?.Instead is not { IsOpen: true })
            Assert.True(clock.Elapsed < Given.Long, "they have no common connection");
    }

    [Fact]
    public async Task Nothing_is_written_to_the_connection_that_DotNetty_has_made()
    {
        using var leader = Stock(Leader);
        using var follower = Direct(Follower);
        await TalkAsync(leader, follower);
        Assert.Null(ConnectionOf(follower, to: leader).Instead);
    }

    [Fact]
    public async Task DotNetty_ignores_the_invitation()
    {
        using var leader = Direct(Leader);
        using var follower = Stock(Follower);
        await TalkAsync(leader, follower);
    }

    [Fact]
    public async Task A_connection_is_written_to_in_place_of_another_until_it_ends()
    {
        var (here, there) = (await Start(), await Start());
        var (own, other) = (await here.TalkTo(there), await there.TalkTo(here));
        var (connection, instead) = ((SocketAssociationHandle)own.Here, (SocketAssociationHandle)other.There);
        connection.Instead = instead;
        Assert.True(connection.TryWrite(OutgoingFrame.Of(Numbered(1, 8).Memory)));
        Assert.Equal(1, NumberOf(await other.HereInbox.Next()));
        instead.Leave();
        Assert.True(connection.TryWrite(OutgoingFrame.Of(Numbered(2, 8).Memory)));
        Assert.Equal(2, NumberOf(await own.ThereInbox.Next()));
    }

    private static ActorSystem Direct(string name) =>
        SystemOf(ConfigurationFactory.ParseString("akka.actor.provider = \"Dynamo.Remoting.DirectRefProvider, Dynamo.Remoting\"")
            .WithFallback(Given.Ours($"public-hostname = \"{name}\"\ndial-only = [twins]")));

    private static ActorSystem Stock(string name) => SystemOf(Given.Stock($"public-hostname = \"{name}\""));

    private static ActorSystem SystemOf(Config config)
    {
        var system = Given.System("twins", config.WithFallback(TextSerializer.Hocon).WithFallback("akka.remote { use-passive-connections = off, retry-gate-closed-for = 50ms }"));
        system.ActorOf(Props.Create<Echo>(), "echo");
        return system;
    }

    private static DirectRefProvider ProviderOf(ActorSystem system) => (DirectRefProvider)((ExtendedActorSystem)system).Provider;

    private static SocketAssociationHandle ConnectionOf(ActorSystem system, ActorSystem to) => ProviderOf(system).Connections.To(Given.AddressOf(to))!;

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
