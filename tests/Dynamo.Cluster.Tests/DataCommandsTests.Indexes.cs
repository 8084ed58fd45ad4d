using Dynamo.Client.Indexes;
using Dynamo.Client.Typed;
using Dynamo.Core.Indexes;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Dynamo.Cluster.Tests;

/// <summary>The hosted service of docs/use/indexes.md, on the shared cluster.</summary>
public sealed partial class DataCommandsTests
{
    [Fact]
    public async Task A_hosted_service_keeps_an_index_by_a_function_current()
    {
        var feed = await nodes.Cli.RunAsync("admin", "bucket", "words", "--feed", "1h", "--timeout", "30s");
        Assert.True(feed.Status == 0, feed.Errors);
        await using var client = await Cli.ConnectAsync(await nodes.Cli.AddressesAsync());
        var words = client.Bucket("words", DynamoCodec.Text);
        await using var services = new ServiceCollection().AddSingleton(words)
            .AddDynamoIndex<string>("initial", word => [word[..1]]).BuildServiceProvider();
        var index = services.GetRequiredKeyedService<DynamoIndex<string>>("initial");
        var service = services.GetRequiredService<IHostedService>();

        await service.StartAsync(CancellationToken.None);
        await words.OverwriteAsync("w1", "tea");

        var limit = TimeSpan.FromMinutes(1);
        await Waiting.UntilAsync(async () => (await index.StatusAsync()).State == IndexState.Current, limit);
        await Waiting.UntilAsync(async () => await index.FindAsync("t").AnyAsync(match => match.Key == "w1"), limit);
        await service.StopAsync(CancellationToken.None);
    }
}
