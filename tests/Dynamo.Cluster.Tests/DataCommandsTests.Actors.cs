using System.Text;
using Akka.Actor;
using Dynamo.Client;
using Dynamo.Client.Messages;

namespace Dynamo.Cluster.Tests;

/// <summary>The actor of docs/use/akka.md, on the shared cluster.</summary>
public sealed partial class DataCommandsTests
{
    [Fact]
    public async Task The_manual_shows_the_actor_that_is_tested()
    {
        var root = TutorialTests.RootOf();
        var page = await File.ReadAllTextAsync($"{root}/docs/use/akka.md");
        var source = await File.ReadAllTextAsync($"{root}/tests/Dynamo.Cluster.Tests/NoteActor.cs");

        var withoutNamespace = source.Replace("namespace Dynamo.Cluster.Tests;\n\n", "", StringComparison.Ordinal);
        Assert.Contains(withoutNamespace, TutorialTests.Blocks(page, "csharp"));
    }

    [Fact]
    public async Task The_actor_of_the_manual_stores_its_notes_in_order_and_reports_a_failed_put()
    {
        await using var client = await Cli.ConnectAsync(await nodes.Cli.AddressesAsync());
        using var system = ActorSystem.Create("notes");
        var key = new DynamoKey("note", "notes_of_actor");
        var proxy = system.ActorOf(DynamoProxy.PropsFor(client));
        var actor = system.ActorOf(Props.Create(() => new NoteActor(proxy, key)));

        var first = SaveAsync("tea");
        var oversized = SaveAsync(new string('x', 2 << 20));
        var last = SaveAsync("jam");

        Assert.Equal("tea", Assert.IsType<Status.Success>(await first).Status);
        var failure = Assert.IsType<Status.Failure>(await oversized);
        Assert.Equal("value-too-large", Assert.IsType<DynamoBadRequestException>(failure.Cause).Code);
        Assert.Equal("jam", Assert.IsType<Status.Success>(await last).Status);
        var stored = Assert.Single((await client.GetAsync(key)).Values);
        Assert.Equal("jam", Encoding.UTF8.GetString(stored.Span));

        Task<Status> SaveAsync(string note) => actor.Ask<Status>(note, TimeSpan.FromMinutes(1));
    }
}
