using System.Runtime.CompilerServices;
using Akka.Actor;
using Dynamo.Client.Startup;
using Dynamo.Core.Buckets;
using Dynamo.Core.Membership;
using Dynamo.Protocol;
using Dynamo.Tests.Support;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Dynamo.Client.Tests;

/// <summary>What a client takes from its creator, its first connection, and the loss of its proxy.</summary>
public sealed class ClientLifeTests(Peers peers) : ClientTest(peers)
{
    private static readonly AsyncLocal<object> RequestState = new();

    [Fact]
    public async Task A_client_does_not_keep_the_state_of_the_request_that_created_it()
    {
        var options = OptionsOfContact();
        var (created, state) = await Task.Run(() => CreateInRequest(options));
        await using var dynamo = created;
        await dynamo.GetAsync("cart");

        GC.Collect();

        Assert.False(state.IsAlive);
    }

    [Fact]
    public async Task A_client_can_be_created_while_the_flow_of_the_context_is_suppressed()
    {
        DynamoClient created;
        using (ExecutionContext.SuppressFlow()) created = DynamoClient.Create(OptionsOfContact());

        await using var dynamo = created;
        Assert.True((await dynamo.GetAsync("cart")).IsFound);
    }

    [Fact]
    public async Task A_client_inside_a_starting_node_asks_again_before_its_next_refresh()
    {
        Play(Contact, NodePaths.Gossiper, TestActor);
        var options = OptionsOfContact() with { RefreshInterval = TimeSpan.FromDays(1) };
        await using var dynamo = DynamoClient.In(SystemOf(Contact), options);
        await ExpectMsgAsync<DirectoryRequest>(Given.Long);

        Play(Contact, NodePaths.Gossiper, DirectoryOf(Contact));

        Assert.True((await dynamo.GetAsync("cart")).IsFound);
    }

    [Fact]
    public async Task A_write_that_has_waited_for_the_first_connection_gets_its_whole_timeout()
    {
        using var system = NewSystem();
        State = State.With(new ClusterHeader(FeatureLevel.V060));
        foreach (var node in Walk) Play(node, NodePaths.Coordinator, TestActor);
        foreach (var node in Walk) Play(node, NodePaths.Gossiper, Nobody.Instance);
        await using var dynamo = DynamoClient.In(system, OptionsOfContact());
        var timeout = TimeSpan.FromMinutes(10);
        _ = dynamo.TryPutAsync("cart", default, default, new(Timeout: timeout) { WaitFor = DatacenterWait.One });

        SkippingClock.Skip(system, 0.9 * timeout);
        dynamo.Offer(new("dynamo", Contact, State, StateHash, [], BucketOptions.Default, new(1024, 1 << 20)));

        var put = Assert.Single(ExpectMsg<ClientBatch>(Given.Long).Requests);
        Assert.InRange(TimeSpan.FromMilliseconds(put.TimeoutMs), timeout / 2, timeout);
    }

    [Fact]
    public async Task A_client_whose_proxy_has_stopped_starts_another_and_stops_that_when_it_is_disposed()
    {
        using var system = NewSystem();
        var dynamo = DynamoClient.In(system, OptionsOfContact());
        await dynamo.GetAsync("cart");
        await (await ProxyInAsync(system)).GracefulStop(Given.Long, Kill.Instance);

        Assert.True((await dynamo.GetAsync("cart").WaitAsync(Given.Long)).IsFound);

        var terminated = (await ProxyInAsync(system)).WatchAsync();
        await dynamo.DisposeAsync();
        await terminated.WaitAsync(Given.Long);
    }

    [Fact]
    public async Task A_client_whose_actor_system_has_terminated_fails_its_health_check()
    {
        await using var dynamo = await ConnectAloneAsync();
        await dynamo.Actors.Terminate();
        var check = new DynamoHealthCheck(dynamo);

        var health = await check.CheckHealthAsync(new() { Registration = new("dynamo", check, null, null) });

        Assert.Equal((HealthStatus.Unhealthy, "the client has been stopped"), (health.Status, health.Description));
    }

    private static Task<IActorRef> ProxyInAsync(ActorSystem system) => system.ActorSelection("/user/*").ResolveOne(Given.Long);

    [MethodImpl(MethodImplOptions.NoInlining)]
    private static (DynamoClient Client, WeakReference State) CreateInRequest(DynamoClientOptions options)
    {
        RequestState.Value = new();
        var created = (DynamoClient.Create(options), new WeakReference(RequestState.Value));
        RequestState.Value = null!;
        return created;
    }
}
