using Akka.Actor;
using Akka.Configuration;

namespace Dynamo.Http.Tests;

/// <summary>An Akka.NET program of a stranger that reaches the node's port, without TLS.</summary>
[Trait("Level", "Gate")]
public sealed class HostileSystemTests(HttpNode node) : IClassFixture<HttpNode>
{
    private static readonly Config Plain = """
        akka {
          loglevel = OFF
          stdout-loglevel = OFF
          actor.provider = remote
          remote.dot-netty.tcp { hostname = "127.0.0.1", port = 0 }
        }
        """;

    [Theory]
    [InlineData("/user/dynamo", "json")]
    [InlineData("/user/dynamo", "poison")]
    [InlineData("/user/dynamo", "kill")]
    [InlineData("/user/dynamo", "selection")]
    [InlineData("/user/dynamo/coordinator", "poison")]
    [InlineData("/user/dynamo", "stop")]
    [InlineData("/user/dynamo/gossiper", "stop")]
    [InlineData("/user/dynamo/gossiper", "suspend")]
    [InlineData("/remote", "json")]
    public async Task It_stops_no_actor_and_makes_no_object_of_a_type_that_it_names(string path, string message)
    {
        var file = Path.Combine(Path.GetTempPath(), $"{Guid.NewGuid():n}");
        using var hostile = ActorSystem.Create("hostile", Plain);
        var address = (await node.GetAsync("/admin/status")).Json.GetProperty("nodes")[0].GetProperty("address").GetString();
        var actor = ((ExtendedActorSystem)hostile).Provider.ResolveActorRef($"akka.tcp://dynamo@{address}{path}");
        if (message == "selection") hostile.ActorSelection(actor.Path.ToString()).Tell(PoisonPill.Instance);
        else if (message == "stop") ((IInternalActorRef)actor).Stop();
        else if (message == "suspend") ((IInternalActorRef)actor).Suspend();
        else actor.Tell(message switch { "json" => new FileMaker(file), "poison" => PoisonPill.Instance, _ => Kill.Instance });
        // It comes after the other on the same connection, and is not answered either.
        await Assert.ThrowsAsync<AskTimeoutException>(() => hostile.ActorSelection(actor.Path.ToString()).Ask<ActorIdentity>(new Identify(1), TimeSpan.FromSeconds(1)));
        Assert.False(File.Exists(file));
        Assert.Equal(200, (await node.PutAsync("/buckets/b/keys/k", "v")).Status);
    }

    /// <summary>A property that does something when an object is made from JSON.</summary>
    public sealed class FileMaker
    {
        private readonly bool _isSender;

        public FileMaker()
        {
        }

        public FileMaker(string file) => (_isSender, File) = (true, file);

        public string File
        {
            get;
            set
            {
                field = value;
                if (_isSender) return;
                System.IO.File.WriteAllText(value, "");
            }
        } = "";
    }
}
