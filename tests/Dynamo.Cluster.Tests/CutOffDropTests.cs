using System.Text.Json;
using Dynamo.Client;
using Dynamo.Client.Admin;
using Dynamo.Client.Indexes;
using Dynamo.Cluster.Tests.Faults;

namespace Dynamo.Cluster.Tests;

/// <summary>A drop of all index entries through a node that is cut off from the nodes that serve the lookups.</summary>
[Collection(Crowd.Clusters)]
public sealed class CutOffDropTests : IDisposable
{
    private const int Records = 20;
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(2);
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false });
    private readonly WiredCluster _cluster = new(
        3, "dynamo { bucket { n = 3, r = 2, w = 2 }, ring.partitions = 16 }",
        new Machine { Cpus = 32, HasSmallDisk = false, HasOwnClock = false });

    private WiredNode Contact => _cluster.Nodes[0];

    private WiredNode Server => _cluster.Nodes[1];

    [Fact]
    public async Task No_lookup_misses_a_record_and_the_index_is_rebuilt()
    {
        await StartWithOldServerAsync();
        await using var admin = DynamoAdmin.Open(new());
        await Waiting.UntilAsync(() => Settling.IsWholeAsync(_cluster, admin), Limit);
        await using var client = await Cli.ConnectAsync(new DynamoClientOptions { Contacts = [Server.Address], Timeout = Timeout });
        await FillAsync(admin, client);
        foreach (var lane in _cluster.From(Contact).Concat(_cluster.To(Contact))) lane.Cut();
        await Waiting.UntilAsync(async () => (await admin.StatusAsync(Contact.Address, Timeout)).Unreachable.Count == 2, Limit);

        var dropping = admin.DropBucketAsync(Contact.Address, client, "indexes.dynamo", Timeout);
        var refusals = 0;
        while (!dropping.IsCompleted) refusals += await IsServedAsync() ? 0 : 1;

        await dropping;
        Assert.NotEqual(0, refusals);
        await Waiting.UntilAsync(IsServedAsync, Limit, "the rebuild of the index");
    }

    public void Dispose()
    {
        _cluster.Dispose();
        _http.Dispose();
    }

    // Founders of two releases cannot create a cluster together.
    private async Task StartWithOldServerAsync()
    {
        var previous = OldProgramsFactAttribute.Folder is { } folder ? Path.Combine(folder, "host", "dynamo-host") : Programs.Host;
        foreach (var node in _cluster.Nodes) node.Program = previous;
        await _cluster.StartAsync();
        await using var admin = DynamoAdmin.Open(new());
        await Waiting.UntilAsync(() => Settling.IsWholeAsync(_cluster, admin), Limit);
        foreach (var node in _cluster.Nodes.Where(node => node != Server && node.Program != Programs.Host))
        {
            await node.StopAsync();
            node.Program = Programs.Host;
            await node.StartAsync();
        }
    }

    private async Task FillAsync(DynamoAdmin admin, DynamoClient client)
    {
        for (var key = 0; key < Records; key++)
            await client.OverwriteAsync(new($"{key}", "customers"), """{"city":"Oslo"}"""u8.ToArray());
        await admin.DeclareIndexAsync(Contact.Address, "customers", "city", new("city"), Timeout);
        await client.DeclaredIndex("customers", "city").FindPageAsync(new IndexQuery("Oslo") { CatchUp = true, Timeout = Limit });
        await Waiting.UntilAsync(IsServedAsync, Limit, "the first build of the index");
    }

    /// <summary>Fails if a complete response lacks a record.</summary>
    private async Task<bool> IsServedAsync()
    {
        using var response = await _http.GetAsync(
            $"http://127.0.0.1:{Server.HttpPort}/buckets/customers/indexes/city?term=Oslo&timeout=300ms");
        using var page = JsonDocument.Parse(await response.Content.ReadAsStringAsync());
        if (!response.IsSuccessStatusCode) return false;
        // A page ends early when its time runs out.
        var isLast = !page.RootElement.TryGetProperty("next", out var next) || next.ValueKind == JsonValueKind.Null;
        if (isLast) Assert.Equal(Records, page.RootElement.GetProperty("items").GetArrayLength());
        return isLast;
    }
}
