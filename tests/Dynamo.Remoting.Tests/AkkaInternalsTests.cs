using Akka.Actor;
using Akka.Configuration;
using Akka.Remote;
using Akka.Remote.Transport;
using Akka.TestKit.Xunit2;
using Dynamo.Remoting.Tests.Support;
using static System.Text.Encoding;

namespace Dynamo.Remoting.Tests;

/// <summary>Pins each assumption about Akka.NET's internal types, so that an upgrade fails here first.</summary>
public sealed class AkkaInternalsTests : TestKit
{
    private const string Throttled = "applied-adapters = [trttl]";
    private static readonly TimeSpan Often = TimeSpan.FromMilliseconds(20);

    [Fact]
    public void An_actor_sees_whether_its_mailbox_is_empty()
    {
        Sys.ActorOf(Props.Create<Countdown>()).Tell(1, TestActor);
        Assert.Equal([true, false], ReceiveN(2, Given.Long).Cast<bool>());
    }

    [Fact]
    public async Task A_request_gets_a_remote_response_and_releases_its_reply_address()
    {
        using ActorSystem a = Start(), b = Start();
        var (echo, replyTo) = (EchoOf(b, a), ActorInternals.TempRoot(a) / "1f");
        Assert.Equal((false, true), (echo.IsLocal(), EchoOf(a, a).IsLocal()));
        Assert.Same(a, ActorInternals.SystemOf(echo));

        var response = new TaskCompletionSource<int>(TaskCreationOptions.RunContinuationsAsynchronously);
        ActorInternals.Request(echo, 7, replyTo, response);

        Assert.Equal(7, await response.Task.WaitAsync(Given.Long));
        AwaitCondition(() => ProviderOf(a).TempContainer.GetChild(["1f"]).IsNobody(), Given.Long, Often);
    }

    [Fact]
    public async Task The_cache_finds_the_successor_of_a_stopped_actor()
    {
        var cache = new ActorRefCache((ExtendedActorSystem)Sys);
        var first = Sys.ActorOf(Props.Create<Echo>(), "echo");
        var path = UTF8.GetBytes(first.Path.ToString());
        Assert.Equal(first, cache.Resolve(path));

        await first.GracefulStop(Given.Long);
        IActorRef? second = null;
        await AwaitAssertAsync(() => { second = Sys.ActorOf(Props.Create<Echo>(), "echo"); }, Given.Long, Often);

        Assert.Equal(second, cache.Resolve(path));
    }

    [Fact]
    public async Task The_fast_path_needs_no_endpoint_actor_on_either_side()
    {
        using ActorSystem a = Start(), b = Start();
        Assert.Equal(1, await EchoOf(b, a).Ask<int>(1, Given.Long));
        var managers = new[] { a, b }.Select(s => (IInternalActorRef)Resolve(s, s, "system/endpointManager")).ToList();

        managers.ForEach(manager => manager.Suspend());
        Assert.Equal(2, await EchoOf(b, a).Ask<int>(2, Given.Long));
        managers.ForEach(manager => manager.Resume(null));
    }

    [Theory]
    [InlineData(false, ThrottleTransportAdapter.Direction.Send)]
    [InlineData(false, ThrottleTransportAdapter.Direction.Receive)]
    [InlineData(true, ThrottleTransportAdapter.Direction.Both)]
    public async Task A_blackhole_cuts_traffic(bool isStock, ThrottleTransportAdapter.Direction direction)
    {
        using ActorSystem a = Start(isStock, Throttled), b = Start(isStock, Throttled);
        var (echo, transport) = (EchoOf(b, a), ProviderOf(a).Transport);
        Assert.Equal(1, await echo.Ask<int>(1, Given.Long));

        await transport.ManagementCommand(new SetThrottle(Given.AddressOf(b), direction, Blackhole.Instance));
        Assert.False(await Echo.AnswersAsync(echo));

        await transport.ManagementCommand(new SetThrottle(Given.AddressOf(b), direction, Unthrottled.Instance));
        Assert.Equal(2, await echo.Ask<int>(2, Given.Long));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Transport_commands_work_on_either_transport(bool isStock)
    {
        using ActorSystem a = Start(isStock, name: "client"), b = Start(isStock, "dial-only = [node]");
        var (echo, node) = (EchoOf(b, a), Given.AddressOf(b));
        Assert.Equal(1, await echo.Ask<int>(1, Given.Long));

        Assert.True(await ResultOf<bool>(done => TransportCommands.CheckDial(a, node, done)));
        Assert.False(await ResultOf<bool>(done => TransportCommands.CheckDial(a, node.WithHost("localhost"), done)));
        Assert.Equal(
            isStock ? null : "anyone at 127.0.0.1",
            await ResultOf<string?>(done => TransportCommands.Identify(b, Given.AddressOf(a), done)));

        a.EventStream.Subscribe(TestActor, typeof(DisassociatedEvent));
        TransportCommands.Reconnect(a, node);
        await ExpectMsgAsync<DisassociatedEvent>(Given.Long);
        await AwaitConditionAsync(() => Echo.AnswersAsync(echo), Given.Long, Often);
    }

    private static Task<T> ResultOf<T>(Action<Action<T>> start)
    {
        var result = new TaskCompletionSource<T>(TaskCreationOptions.RunContinuationsAsynchronously);
        start(result.SetResult);
        return result.Task.WaitAsync(Given.Long);
    }

    private static ActorSystem Start(bool isStock = false, string tcp = "", string name = "node")
    {
        Config direct = "akka.actor.provider = \"Dynamo.Remoting.DirectRefProvider, Dynamo.Remoting\"";
        var system = Given.System(name, (isStock ? Given.Stock(tcp) : direct.WithFallback(Given.Ours(tcp)))
            .WithFallback(TextSerializer.Hocon)
            .WithFallback("akka.remote { retry-gate-closed-for = 50ms, flush-wait-on-shutdown = 100ms }"));
        system.ActorOf(Props.Create<Echo>(), "echo");
        return system;
    }

    private static IRemoteActorRefProvider ProviderOf(ActorSystem system) =>
        (IRemoteActorRefProvider)((ExtendedActorSystem)system).Provider;

    private static IActorRef EchoOf(ActorSystem system, ActorSystem seenFrom) => Resolve(system, seenFrom, "user/echo");

    private static IActorRef Resolve(ActorSystem system, ActorSystem seenFrom, string path) =>
        ProviderOf(seenFrom).ResolveActorRef($"{Given.AddressOf(system)}/{path}");

    private sealed class Countdown : UntypedActor
    {
        protected override void OnReceive(object message)
        {
            if (message is int left and > 0) Self.Forward(left - 1);
            Sender.Tell(Context.HasMessages());
        }
    }
}
