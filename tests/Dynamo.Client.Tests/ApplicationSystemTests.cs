using Akka.Actor;
using Akka.Configuration;
using Akka.Remote;
using Akka.Serialization;
using Dynamo.Client.Admin;
using Dynamo.Protocol;
using Dynamo.Tests.Support;

namespace Dynamo.Client.Tests;

public sealed class ApplicationSystemTests(Peers peers) : ClientTest(peers)
{
    private const string Clustered = """
        akka.actor.provider = cluster
        akka.coordinated-shutdown.run-by-actor-system-terminate = off
        """;

    [Fact]
    public async Task An_Akka_cluster_forms_keeps_its_settings_and_finds_a_contact_by_another_name()
    {
        using ActorSystem a = Start(Clustered), b = Start(Clustered);
        var cluster = Akka.Cluster.Cluster.Get(a);
        await cluster.JoinAsync(cluster.SelfAddress).WaitAsync(Given.Long);
        Akka.Cluster.Cluster.Get(b).Join(cluster.SelfAddress);
        AwaitCondition(() => cluster.State.Members.Count == 2, Given.Long, Given.Often);

        Assert.StartsWith("Akka.Remote.", RemotingOf(a).Transports.Single().TransportClass, StringComparison.Ordinal);
        Assert.IsType<NewtonSoftJsonSerializer>(a.Serialization.FindSerializerForType(typeof(Uri)));
        var options = OptionsOfContact();
        await using var dynamo =
            DynamoClient.In(a, options with { Contacts = [new("localhost", options.Contacts[0].Port)] });
        Assert.True((await dynamo.GetAsync("cart")).IsFound);
    }

    [Fact]
    public async Task A_system_without_its_own_remoting_gets_the_transport_and_the_guards()
    {
        using var system = Start("akka.remote.retry-gate-closed-for = 3s");
        await using var dynamo = DynamoClient.In(system, OptionsOfContact());
        Assert.True((await dynamo.GetAsync("cart")).IsFound);

        var remoting = RemotingOf(system);
        Assert.True(remoting.UntrustedMode);
        Assert.Equal(TimeSpan.FromSeconds(3), remoting.RetryGateClosedFor);
        Assert.StartsWith("Dynamo.", remoting.Transports.Single().TransportClass, StringComparison.Ordinal);
        Assert.IsType<RefusingSerializer>(system.Serialization.FindSerializerForType(typeof(Uri)));
        Assert.IsType<GuardedMiscSerializer>(system.Serialization.FindSerializerFor(Kill.Instance));
    }

    [Theory]
    [InlineData("local", "has no remoting")]
    [InlineData("remote", "has no serializer")]
    public void A_missing_piece_is_named(string provider, string problem)
    {
        using var system = Start($"akka.actor.provider = {provider}", Config.Empty);
        var refused = Assert.Throws<ArgumentException>(() => DynamoClient.In(system, OptionsOfContact()));
        Assert.Matches($"{problem}.*ActorSystemConfig", refused.Message);
        Assert.Equal(refused.Message, Assert.Throws<ArgumentException>(() => DynamoAdmin.In(system)).Message);
    }

    private static RemoteSettings RemotingOf(ActorSystem system) =>
        ((IRemoteActorRefProvider)((ExtendedActorSystem)system).Provider).RemoteSettings;

    private static ActorSystem Start(Config own, Config? fallback = null) => ActorSystem.Create("shop", own
        .WithFallback("akka { loglevel = OFF, remote.dot-netty.tcp { hostname = 127.0.0.1, port = 0 } }")
        .WithFallback(fallback ?? DynamoClient.ActorSystemConfig));
}
