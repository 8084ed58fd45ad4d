using Akka.Actor;
using Akka.Hosting;
using Dynamo.Client;
using Dynamo.Client.Hosting;
using Dynamo.Client.Messages;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Dynamo.Hosting.Tests;

public sealed class AkkaHostingTests
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(30);

    private static readonly NodeConfig Node = NodeConfig.Parse("""
        dynamo { node.name = n1, storage.engine = memory, bucket { n = 1, r = 1, w = 1 } }
        akka.remote.dot-netty.tcp.port = 0
        """);

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_node_runs_beside_the_program_s_own_system(bool isNodeFirst)
    {
        using var host = await StartAsync(services =>
        {
            if (isNodeFirst) services.AddDynamoNode(Node);
            services.AddAkka("shop", akka => akka.WithActors((system, all) => all.Register<Uri>(system.DeadLetters)));
            if (!isNodeFirst) services.AddDynamoNode(Node);
        });

        var own = host.Services.GetRequiredService<ActorSystem>();
        var registry = host.Services.GetRequiredService<ActorRegistry>();
        Assert.Equal(("shop", own.DeadLetters), (own.Name, registry.Get<Uri>()));
        Assert.Equal("akka://dynamo/user/dynamo", registry.Get<DynamoNodeKey>().Path.ToString());
        await using (var dynamo = DynamoClient.Create(OptionsOf(host.Services)))
            Assert.False((await dynamo.GetAsync("cart")).IsFound);

        await host.StopAsync();
        await own.WhenTerminated.WaitAsync(Limit);
        await host.Services.GetRequiredKeyedService<ActorSystem>("dynamo").WhenTerminated.WaitAsync(Limit);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task The_proxy_is_in_the_registry_of_a_system_without_remoting(bool isFromServices)
    {
        using var node = await StartAsync(services => services.AddDynamoNode(Node));
        var options = OptionsOf(node.Services);
        using var host = await StartAsync(services => _ = isFromServices
            ? services.AddDynamoClient(options).AddAkka("shop", akka => akka.WithDynamoClient())
            : services.AddAkka("shop", akka => akka.WithDynamoClient(options)));

        var proxy = await host.Services.GetRequiredService<IRequiredActor<DynamoProxyKey>>().GetAsync();
        await proxy.Ask<DynamoProxy.Stored>(new DynamoProxy.Put("cart", "tea"u8.ToArray(), DynamoContext.None), Limit);
        var got = await proxy.Ask<DynamoProxy.Got>(new DynamoProxy.Get("cart"), Limit);

        Assert.Equal("tea"u8, got.Result.Values.Single().Span);
        var system = (ExtendedActorSystem)host.Services.GetRequiredService<ActorSystem>();
        Assert.True(system.Provider.DefaultAddress.HasLocalScope);
        await host.StopAsync();
    }

    private static DynamoClientOptions OptionsOf(IServiceProvider node) =>
        new() { Contacts = [node.GetRequiredService<RunningNode>().Address!.Value], Timeout = Limit };

    private static async Task<IHost> StartAsync(Action<IServiceCollection> add)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        add(builder.Services);
        var host = builder.Build();
        await host.StartAsync();
        return host;
    }
}
