using System.Text;
using System.Text.Json;
using Dynamo.Client;
using Dynamo.Client.Admin;
using Dynamo.Client.DataTypes;
using Dynamo.Client.Indexes;
using Dynamo.Client.Typed;
using Dynamo.Core.Feeds;
using Dynamo.Tests.Support;

namespace Dynamo.Hosting.Tests;

/// <summary>A node of today starts on the store that a node of a released version left, and serves every key in it.</summary>
[Trait("Level", "Gate")]
public sealed partial class OldStoreTests : OldStoreTest
{
    private const string Keys = "keys.txt";

    public static IEnumerable<object[]> Kept =>
        Versions.Stores.SelectMany(store => new[] { "off", "on" }, (store, hold) => new object[] { store, hold });

    [Theory]
    [MemberData(nameof(Kept))]
    public async Task A_node_starts_on_the_store_of_a_former_version_and_serves_every_key(string store, string hold)
    {
        Versions.Unpack(store, _folder.At("n1/store.db"));
        using var node = await StartAsync(
            "n1", $"""founders = [n1, n2], seeds = ["127.0.0.1:1"], hold-feature-level = {hold}""");
        await using var dynamo = await ConnectAsync(node);
        var lines = await File.ReadAllLinesAsync(Versions.At(Path.GetDirectoryName(store)!, Keys));
        Assert.Equal(lines, await Task.WhenAll(lines.Select(line => LineAsync(dynamo, KeyOf(line.Split(' ')[0])))));

        // The saved options of the bucket keep only the last write.
        await dynamo.PutAsync(KeyOf("last/0"), "newest"u8.ToArray(), DynamoContext.None);
        Assert.Equal("last/0 = newest", await LineAsync(dynamo, KeyOf("last/0")));
        await node.StopAsync();
    }

    [Theory]
    [InlineData("b9e9239e/feed", "stopped")]
    [InlineData("b9e9239e/feed", "killed")]
    [InlineData("2eb76d04/feed", "stopped")]
    [InlineData("2eb76d04/feed", "killed")]
    [InlineData("dab1e58a/feed", "stopped")]
    [InlineData("dab1e58a/feed", "killed")]
    [InlineData("19284a6c/feed", "stopped")]
    [InlineData("19284a6c/feed", "killed")]
    [InlineData("a6fdea25/feed", "stopped")]
    [InlineData("a6fdea25/feed", "killed")]
    [InlineData("51d395b8/feed", "stopped")]
    [InlineData("51d395b8/feed", "killed")]
    public async Task Items_and_a_feed_of_a_former_version_are_served_and_its_cursor_resumes(string kept, string store)
    {
        Versions.Unpack($"{kept}/{store}.tar.gz", _folder.At("n1/store.db"));
        using var node = await StartAsync("n1", "");
        await using var dynamo = await ConnectAsync(node);
        var items = await dynamo.QueryAsync(new(KeyOf("orders/u17"))).ToListAsync();
        Assert.Equal([Order("2"), Order("3")], items.Select(item => item.Key));

        // The kept cursor is older than its feed's retention.
        var cursor = FeedCursor.Parse((await File.ReadAllTextAsync(Versions.At(kept, "cursor.txt"))).Trim())!;
        cursor = cursor with { DeadlineMs = DateTimeOffset.UtcNow.AddHours(1).ToUnixTimeMilliseconds() };
        var pages = await dynamo.WatchAsync(new("orders") { From = cursor.ToText(), UntilCaughtUp = true }).ToListAsync();
        Assert.Equal(
            [(Order("3"), false), (Order("1"), true)],
            pages.SelectMany(page => page.Changes).Select(change => (change.Key, change.IsGone)).OrderBy(c => c.IsGone));
        await node.StopAsync();

        static DynamoKey Order(string sort) => KeyOf("orders/u17") with { Sort = sort };
    }

    [Theory]
    [InlineData("5a4d7f9f/links")]
    [InlineData("b9e9239e/links")]
    [InlineData("2eb76d04/links")]
    [InlineData("dab1e58a/links")]
    [InlineData("19284a6c/links")]
    [InlineData("a6fdea25/links")]
    [InlineData("51d395b8/links")]
    public async Task Linked_data_centres_of_a_former_version_stay_linked_and_send_what_was_pending(string kept)
    {
        foreach (var site in (string[])["east", "west"]) Versions.Unpack($"{kept}/{site}.tar.gz", _folder.At($"{site}/store.db"));
        // East's store has the address at which tests/Versions/write-links ran west.
        using var west = await StartAsync("west", "name = west, secret = shared", port: 9762);
        using var east = await StartAsync("east", "name = east, secret = shared");
        await using var admin = DynamoAdmin.Open();
        await using var atEast = await ConnectAsync(east);
        await using var atWest = await ConnectAsync(west);
        await admin.SyncAsync(AddressOf(east), "west", Limit);

        var lines = await File.ReadAllLinesAsync(Versions.At(kept, Keys));
        foreach (var dynamo in (DynamoClient[])[atEast, atWest])
            Assert.Equal(lines, await Task.WhenAll(lines.Select(line => LineAsync(dynamo, KeyOf(line.Split(' ')[0])))));
        Assert.Equal("local/only-east = plum", await LineAsync(atEast, KeyOf("local/only-east")));
        await Assert.ThrowsAsync<DynamoBadRequestException>(() => atWest.GetAsync(KeyOf("local/only-east")));
        await Task.WhenAll(east.StopAsync(), west.StopAsync());
    }

    [Theory]
    [InlineData("2eb76d04/index")]
    [InlineData("dab1e58a/index")]
    [InlineData("19284a6c/index")]
    [InlineData("a6fdea25/index")]
    [InlineData("51d395b8/index")]
    public async Task An_index_of_a_former_version_serves_at_once_and_catches_up(string kept)
    {
        Versions.Unpack($"{kept}/stopped.tar.gz", _folder.At("n1/store.db"));
        using var node = await StartAsync("n1", "");
        await using var dynamo = await ConnectAsync(node);
        var index = dynamo.Bucket("people", DynamoCodec.Text).Index("city", city => [city], new() { AllowStale = true });

        Assert.Equal(["ada"], await FindAsync("Oslo"));
        Assert.Empty(await FindAsync("Lima"));
        await index.CatchUpAsync();
        Assert.Equal(["late"], await FindAsync("Lima"));
        await node.StopAsync();

        ValueTask<List<string>> FindAsync(string city) => index.FindAsync(city).Select(match => match.Key).ToListAsync();
    }

    /// <summary>A key and what it holds: plain values, then those of data types.</summary>
    private static async Task<string> LineAsync(DynamoClient dynamo, DynamoKey key)
    {
        var got = await dynamo.GetAsync(key);
        var values = got.Values.Select(v => Encoding.UTF8.GetString(v.Span)).Order(StringComparer.Ordinal).Concat(got.Data.Select(d => $"{d.TypeName} {Json(d)}"));
        return $"{key.Bucket}/{Encoding.UTF8.GetString(key.Bytes.Span)} = {string.Join(" | ", values)}";
    }

    private static string Json(DynamoData data)
    {
        using var bytes = new MemoryStream();
        using (var json = new Utf8JsonWriter(bytes)) DynamoJson.WriteValue(json, data);
        return Encoding.UTF8.GetString(bytes.ToArray());
    }

    private static DynamoKey KeyOf(string text) => text.Split('/') is var parts ? new DynamoKey(parts[1], parts[0]) : default;
}
